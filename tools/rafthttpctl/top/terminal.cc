#include "tools/rafthttpctl/top/terminal.h"

#include <termios.h>
#include <unistd.h>

#include <array>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

// Defines many short macros, so it comes last.
#include <curses.h>  // NOLINT(build/include_order)

namespace rafthttpctl {
namespace {

// After a crash, only functions that are safe in a signal handler may run. So
// what restores the terminal is prepared before.
constexpr std::array<int, 7> kFatalSignals = {SIGSEGV, SIGBUS, SIGFPE, SIGILL,
                                              SIGABRT, SIGHUP, SIGQUIT};
termios saved_mode;
std::array<char, 256> restoring_text;
size_t restoring_size = 0;

void RestoreAndDie(int signal) {
  const ssize_t written =
      write(STDOUT_FILENO, restoring_text.data(), restoring_size);
  static_cast<void>(written);
  tcsetattr(STDIN_FILENO, TCSANOW, &saved_mode);
  std::signal(signal, SIG_DFL);
  raise(signal);
}

void PrepareForCrashes() {
  std::string text;
  for (const char* const name : {"rmcup", "cnorm", "sgr0"}) {
    const char* const sequence = tigetstr(name);
    if (sequence == nullptr || sequence == reinterpret_cast<char*>(-1))
      continue;
    absl::StrAppend(&text, sequence);
  }
  restoring_size = text.copy(restoring_text.data(), restoring_text.size());
  for (const int signal : kFatalSignals) std::signal(signal, RestoreAndDie);
}

// The pairs of colours.
enum Color : short { kRedPair = 1, kCyanPair };  // NOLINT(runtime/int)

}  // namespace

absl::StatusOr<std::unique_ptr<Terminal>> Terminal::Open(bool uses_color) {
  if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) {
    return absl::InvalidArgumentError(
        "this view needs a terminal; -w json prints the same as text");
  }
  std::setlocale(LC_ALL, "");
  tcgetattr(STDIN_FILENO, &saved_mode);
  SCREEN* const screen = newterm(nullptr, stdout, stdin);
  if (screen == nullptr || tigetstr("cup") == nullptr) {
    if (screen != nullptr) endwin();
    const char* const type = std::getenv("TERM");
    return absl::InvalidArgumentError(
        absl::StrCat("the terminal ", type == nullptr ? "without $TERM" : type,
                     " cannot show this view; try TERM=xterm, or -w json"));
  }
  PrepareForCrashes();
  std::unique_ptr<Terminal> terminal(new Terminal(uses_color && has_colors()));
  cbreak();
  noecho();
  nodelay(stdscr, TRUE);
  keypad(stdscr, TRUE);
  set_escdelay(25);
  curs_set(0);
  if (terminal->uses_color_) {
    start_color();
    use_default_colors();
    init_pair(kRedPair, COLOR_RED, -1);
    init_pair(kCyanPair, COLOR_CYAN, -1);
  }
  return terminal;
}

Terminal::~Terminal() {
  endwin();
  for (const int signal : kFatalSignals) {
    // Others may have replaced our handler: TailSession waits for SIGHUP.
    struct sigaction current = {};
    sigaction(signal, nullptr, &current);
    if (current.sa_handler == RestoreAndDie) std::signal(signal, SIG_DFL);
  }
}

size_t Terminal::width() const { return static_cast<size_t>(COLS); }
size_t Terminal::height() const { return static_cast<size_t>(LINES); }

void Terminal::Draw(const std::vector<TopLine>& lines) {
  erase();
  for (size_t i = 0; i < lines.size(); ++i) {
    attr_t style = A_NORMAL;
    switch (lines[i].style) {
      case TopLine::kPlain:
        break;
      case TopLine::kTitle:
        style = A_BOLD;
        break;
      case TopLine::kChosenTitle:
        style = A_REVERSE;
        break;
      case TopLine::kHeading:
        style = uses_color_ ? COLOR_PAIR(kCyanPair) : A_UNDERLINE;
        break;
      case TopLine::kAlarm:
        style = A_BOLD | (uses_color_ ? COLOR_PAIR(kRedPair) : 0);
        break;
      case TopLine::kStatus:
        style = A_DIM;
        break;
    }
    attrset(static_cast<int>(style));
    mvaddnstr(static_cast<int>(i), 0, lines[i].text.c_str(), -1);
  }
  refresh();
}

std::optional<int> Terminal::ReadKey() {
  const int key = getch();
  switch (key) {
    case ERR:
      return std::nullopt;
    case KEY_UP:
      return kUp;
    case KEY_DOWN:
      return kDown;
    case KEY_RESIZE:
      return kResized;
    case KEY_ENTER:
    case '\r':
      return kEnter;
    case KEY_BACKSPACE:
    case '\b':
      return kBackspace;
    default:
      return key > 0xff ? static_cast<int>(kOther) : key;
  }
}

}  // namespace rafthttpctl
