// SPDX-License-Identifier: Apache-2.0
//
// Lets the process report a crash before it dies. The handler that was installed before still runs
// afterwards, so core dumps, sanitizers and an application's own crash reporter keep working.
#pragma once

#include <string_view>

namespace parley {

/// Runs in the signal handler, on the thread that caused the signal or that this process sent it
/// to. `name` is that of the signal. If it returns false, the signal is ignored.
using FatalSignalReporter = bool (*)(const char* name);

/// Only the first call has an effect, which lasts until the process ends.
void report_fatal_signals(FatalSignalReporter reporter);

/// Lets the calling thread take SIGABRT, and run the handler after a stack overflow.
void prepare_thread_for_fatal_signals();

/// Like log_error, but safe in a signal handler. It writes to standard error, unless that is
/// blocked.
void log_fatal(std::string_view who, std::string_view message);

}  // namespace parley
