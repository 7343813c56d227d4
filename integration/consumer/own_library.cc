// Compiles only if rafthttp uses the library that this workspace has declared.
#include "rafthttp/rafthttp.h"

#ifndef LIBUV_OF_THE_CONSUMER
#error "rafthttp was not built with the libuv of this workspace"
#endif
