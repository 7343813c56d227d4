#include "rafthttp/delivery/strand_pool.h"

#include <pthread.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <random>
#include <thread>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "rafthttp/base/patience.h"

namespace rafthttp {
namespace {

using Strand = StrandPool::Strand;

void Await(const std::function<bool()>& predicate) {
  AwaitTrue("another thread", predicate);
}

// Calls a function when it is destroyed. Can be moved.
class OnDestroyed {
 public:
  explicit OnDestroyed(std::function<void()> run) : run_(std::move(run)) {}
  OnDestroyed(OnDestroyed&& other) noexcept
      : run_(std::exchange(other.run_, nullptr)) {}
  OnDestroyed& operator=(OnDestroyed&&) = delete;
  ~OnDestroyed() {
    if (run_) run_();
  }

 private:
  std::function<void()> run_;
};

// Blocks a strand until Release.
class Gate {
 public:
  void Block(Strand& strand) {
    strand.Run([state = state_] {
      state->reached.release();
      state->released.acquire();
    });
    state_->reached.acquire();
  }
  void Release() { state_->released.release(); }

 private:
  // Shared, because the strand may still use it after the test.
  struct State {
    TestSemaphore reached;
    TestSemaphore released;
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

void RunAndWait(Strand& strand) {
  TestLatch ran(1);
  strand.Run([&ran] { ran.count_down(); });
  ran.wait();
}

TEST(StrandPoolTest, RunsOnePieceAtATimeInOrder) {
  constexpr int kStrands = 8;
  constexpr int kPieces = 2000;
  StrandPool pool({.threads_max = 4});
  struct OrderCheck {
    std::unique_ptr<Strand> strand;
    std::atomic<bool> is_running = false;
    int next = 0;  // lets TSan check that the strand guards it
  };
  std::array<OrderCheck, kStrands> checks;
  TestLatch all(kStrands * kPieces);
  std::vector<std::thread> callers;
  for (OrderCheck& check : checks) {
    check.strand = pool.NewStrand();
    callers.emplace_back([&check, &all] {
      for (int i = 0; i < kPieces; ++i) {
        check.strand->Run([&check, &all, i] {
          EXPECT_FALSE(check.is_running.exchange(true));
          EXPECT_EQ(check.next++, i);
          check.is_running = false;
          all.count_down();
        });
      }
    });
  }
  for (std::thread& caller : callers) caller.join();
  all.wait();
  EXPECT_LE(pool.threads(), 4u);
}

TEST(StrandPoolTest, GrowsForStrandsThatBlock) {
  StrandPool pool({.threads_max = 4});
  std::array<std::unique_ptr<Strand>, 4> strands;
  std::array<Gate, 3> gates;
  for (auto& strand : strands) strand = pool.NewStrand();
  EXPECT_EQ(pool.threads(), 0u);
  for (size_t i = 0; i < gates.size(); ++i) {
    gates[i].Block(*strands[i]);
    EXPECT_EQ(pool.threads(), i + 1);
  }
  RunAndWait(*strands[3]);
  RunAndWait(*strands[3]);
  EXPECT_EQ(pool.threads(), 4u);
  for (Gate& gate : gates) gate.Release();
}

TEST(StrandPoolTest, StrandsMayWaitForEachOther) {
  // Often the second strand is ready before a thread has taken the first. That
  // thread must then call another one.
  for (int i = 0; i < 100; ++i) {
    TestLatch both(2);  // outlives the threads
    StrandPool pool({});
    const auto first = pool.NewStrand();
    const auto second = pool.NewStrand();
    first->Run([&both] { both.arrive_and_wait(); });
    second->Run([&both] { both.arrive_and_wait(); });
    both.wait();
  }
}

TEST(StrandPoolTest, WhatThereIsNoThreadForWaits) {
  StrandPool pool({.threads_max = 2});
  std::array<std::unique_ptr<Strand>, 6> strands;
  for (auto& strand : strands) strand = pool.NewStrand();
  std::array<Gate, 2> gates;
  gates[0].Block(*strands[0]);
  gates[1].Block(*strands[1]);
  TestLatch ran(4);
  std::atomic<bool> is_released = false;
  for (size_t i = 2; i < strands.size(); ++i) {
    strands[i]->Run([&] {
      EXPECT_TRUE(is_released);
      ran.count_down();
    });
  }
  EXPECT_EQ(pool.threads(), 2u);
  is_released = true;
  gates[0].Release();
  ran.wait();  // one thread runs them while the other is blocked
  gates[1].Release();
}

// No thread can start here, because its stack would not fit into memory.
TEST(StrandPoolTest, WorkWaitsWhileTheSystemHasNoThread) {
  pthread_attr_t usual;
  pthread_attr_t impossible;
  ASSERT_EQ(pthread_getattr_default_np(&usual), 0);
  ASSERT_EQ(pthread_attr_init(&impossible), 0);
  ASSERT_EQ(pthread_attr_setstacksize(&impossible, size_t{1} << 50), 0);
  StrandPool pool({});
  const auto strand = pool.NewStrand();
  std::vector<int> ran;
  ASSERT_EQ(pthread_setattr_default_np(&impossible), 0);
  strand->Run([&ran] { ran.push_back(1); });
  EXPECT_EQ(pool.threads(), 0u);
  ASSERT_EQ(pthread_setattr_default_np(&usual), 0);
  strand->Run([&ran] { ran.push_back(2); });
  RunAndWait(*strand);
  EXPECT_EQ(ran, std::vector<int>({1, 2}));
  pthread_attr_destroy(&usual);
  pthread_attr_destroy(&impossible);
}

TEST(StrandPoolTest, AStrandWithMuchToDoLetsOthersIn) {
  StrandPool pool({.threads_max = 1});
  const auto busy = pool.NewStrand();
  const auto other = pool.NewStrand();
  Gate gate;
  gate.Block(*busy);
  int ran_before = 0;
  TestLatch all(11);
  for (int i = 0; i < 10; ++i) {
    busy->Run([&] {
      ++ran_before;
      all.count_down();
    });
  }
  int seen = -1;
  other->Run([&] {
    seen = ran_before;
    all.count_down();
  });
  gate.Release();
  all.wait();
  EXPECT_LE(seen, 1);
}

TEST(StrandPoolTest, IdleThreadsEndAndOthersTakeTheirPlace) {
  StrandPool pool({.threads_max = 2, .idle_timeout = absl::ZeroDuration()});
  const auto strand = pool.NewStrand();
  for (int i = 0; i < 100; ++i) {
    RunAndWait(*strand);
    if (i % 2 == 0) Await([&] { return pool.threads() == 0; });
  }
  Await([&] { return pool.threads() == 0; });
}

TEST(StrandPoolTest, IdleThreadsAreUsedAgain) {
  StrandPool pool({.idle_timeout = absl::InfiniteDuration()});
  const auto strand = pool.NewStrand();
  // A second thread can start if the first has run its work but is not yet
  // idle.
  for (int i = 0; i < 100; ++i) RunAndWait(*strand);
  EXPECT_LE(pool.threads(), 2u);
}

TEST(StrandPoolTest, KnowsItsThreads) {
  StrandPool pool({});
  StrandPool other({});
  const auto strand = pool.NewStrand();
  EXPECT_FALSE(pool.IsPoolThread());
  bool is_ours = false;
  bool is_others = true;
  TestLatch ran(1);
  strand->Run([&] {
    is_ours = pool.IsPoolThread();
    is_others = other.IsPoolThread();
    ran.count_down();
  });
  ran.wait();
  EXPECT_TRUE(is_ours);
  EXPECT_FALSE(is_others);
}

TEST(StrandPoolTest, ADestroyedStrandDropsWhatHasNotBegun) {
  StrandPool pool({});
  auto strand = pool.NewStrand();
  Gate gate;
  gate.Block(*strand);
  int destroyed = 0;
  for (int i = 0; i < 3; ++i) {
    strand->Run([guard = OnDestroyed([&] { ++destroyed; })] { FAIL(); });
  }
  strand.reset();  // does not wait for running work
  EXPECT_EQ(destroyed, 3);
  gate.Release();
}

TEST(StrandPoolTest, AStrandThatWaitsForAThreadMayBeDestroyed) {
  StrandPool pool({.threads_max = 1});
  const auto blocked = pool.NewStrand();
  Gate gate;
  gate.Block(*blocked);
  auto strand = pool.NewStrand();
  strand->Run([] { FAIL(); });
  strand.reset();
  const auto next = pool.NewStrand();
  gate.Release();
  RunAndWait(*next);
}

TEST(StrandPoolTest, AStrandMayBeDestroyedInsideItsOwnWork) {
  StrandPool pool({});
  auto strand = pool.NewStrand();
  TestLatch destroyed(1);
  TestLatch queued(1);
  strand->Run([&] {
    queued.wait();
    strand.reset();
    destroyed.count_down();
  });
  strand->Run([] { FAIL(); });
  queued.count_down();
  destroyed.wait();
}

TEST(StrandPoolTest, DestroyedWorkMayUseThePool) {
  StrandPool pool({});
  auto strand = pool.NewStrand();
  const auto other = pool.NewStrand();
  Gate gate;
  gate.Block(*strand);
  TestLatch ran(1);
  strand->Run([guard = OnDestroyed(
                   [&] { other->Run([&ran] { ran.count_down(); }); })] {});
  strand.reset();
  ran.wait();
  gate.Release();
}

TEST(StrandPoolTest, AnIdlePoolShutsDownAtOnce) {
  for (const bool had_work : {false, true}) {
    StrandPool pool({});
    const auto strand = pool.NewStrand();
    if (had_work) {
      RunAndWait(*strand);
      // The last work has run, but its thread may not be idle yet.
      Gate gate;
      gate.Block(*strand);
      gate.Release();
    }
    TestLatch idle(1);
    pool.Shutdown([&idle] { idle.count_down(); });
    EXPECT_TRUE(had_work || idle.try_wait());
    idle.wait();
    bool is_destroyed = false;
    strand->Run(
        [guard = OnDestroyed([&] { is_destroyed = true; })] { FAIL(); });
    EXPECT_TRUE(is_destroyed);
    Await([&] { return pool.threads() == 0; });
  }
}

TEST(StrandPoolTest, ShutdownWaitsForWhatRunsAndDropsTheRest) {
  StrandPool pool({.threads_max = 2});
  std::array<std::unique_ptr<Strand>, 3> strands;
  for (auto& strand : strands) strand = pool.NewStrand();
  std::array<Gate, 2> gates;
  gates[0].Block(*strands[0]);
  gates[1].Block(*strands[1]);
  int destroyed = 0;
  for (auto& strand : strands) {
    strand->Run([guard = OnDestroyed([&] { ++destroyed; })] { FAIL(); });
  }
  std::atomic<bool> is_idle = false;
  bool is_pool_thread = false;
  TestLatch idle(1);
  pool.Shutdown([&] {
    is_pool_thread = pool.IsPoolThread();
    is_idle = true;
    idle.count_down();
  });
  EXPECT_EQ(destroyed, 3);
  EXPECT_FALSE(is_idle);
  gates[1].Release();
  Await([&] { return pool.threads() == 1; });
  EXPECT_FALSE(is_idle);
  gates[0].Release();
  idle.wait();
  EXPECT_TRUE(is_pool_thread);
}

TEST(StrandPoolTest, ShutsDownInsideItsOwnWork) {
  StrandPool pool({});
  const auto strand = pool.NewStrand();
  TestLatch idle(1);
  std::atomic<bool> is_over = false;
  strand->Run([&] {
    pool.Shutdown([&] {
      EXPECT_TRUE(is_over);
      idle.count_down();
    });
    is_over = true;
  });
  idle.wait();
}

TEST(StrandPoolTest, MayBeDestroyedOnceItIsIdle) {
  auto pool = std::make_unique<StrandPool>(StrandPool::Options{});
  auto strand = pool->NewStrand();
  Gate gate;
  gate.Block(*strand);
  TestLatch destroyed(1);
  pool->Shutdown([&] {
    strand.reset();
    pool.reset();
    destroyed.count_down();
  });
  gate.Release();
  destroyed.wait();
}

TEST(StrandPoolTest, ItsDestructorWaitsForWhatRuns) {
  bool is_over = false;
  std::unique_ptr<Strand> strand;
  {
    StrandPool pool({});
    strand = pool.NewStrand();
    TestLatch begun(1);
    strand->Run([&] {
      begun.count_down();
      for (int i = 0; i < 100; ++i) std::this_thread::yield();
      is_over = true;
    });
    begun.wait();
  }
  EXPECT_TRUE(is_over);
  strand->Run([] { FAIL(); });
}

// Several threads use and destroy strands at random. When the pool is idle, all
// work that started must have ended, in order.
TEST(StrandPoolTest, Stress) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    constexpr int kThreads = 3;
    StrandPool pool({.threads_max = 1 + seed % 4,
                     .idle_timeout = seed % 2 == 0 ? absl::ZeroDuration()
                                                   : absl::Seconds(1)});
    std::atomic<int> began = 0;
    std::atomic<int> ended = 0;
    std::atomic<int> alive = 0;
    std::vector<std::thread> callers;
    for (int t = 0; t < kThreads; ++t) {
      callers.emplace_back([&, random = std::mt19937_64(
                                   seed * kThreads +
                                   static_cast<uint64_t>(t))]() mutable {
        std::unique_ptr<Strand> strand;
        auto next = std::make_shared<int>(0);
        int queued = 0;
        for (int step = 0; step < 500; ++step) {
          if (strand == nullptr || random() % 50 == 0) {
            strand = pool.NewStrand();
            next = std::make_shared<int>(0);
            queued = 0;
          }
          ++alive;
          strand->Run([&, next, number = queued++, yields = random() % 4 == 0,
                       guard = OnDestroyed([&alive] { --alive; })] {
            ++began;
            EXPECT_EQ((*next)++, number);
            if (yields) std::this_thread::yield();
            ++ended;
          });
          if (random() % 8 == 0) std::this_thread::yield();
        }
      });
    }
    if (seed % 3 != 0) {
      for (std::thread& caller : callers) caller.join();
    }
    TestLatch idle(1);
    pool.Shutdown([&] {
      EXPECT_EQ(began, ended);
      idle.count_down();
    });
    idle.wait();
    for (std::thread& caller : callers) {
      if (caller.joinable()) caller.join();
    }
    EXPECT_EQ(alive, 0);
  }
}

}  // namespace
}  // namespace rafthttp
