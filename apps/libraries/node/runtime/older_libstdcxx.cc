// SPDX-License-Identifier: Apache-2.0
//
// What the code of GCC 16 calls, and the libstdc++ of GCC 12 lacks. An application loads its own
// libstdc++ before Parley's, so the libraries and what they load carry hidden copies of this.
// tests/packaging/debian.sh fails if a function is missing here.
#include <cxxabi.h>

#include <exception>
#include <string>

template void std::string::_M_replace_cold(char*, size_type, const char*, size_type, size_type);

/// Called when an exception leaves a noexcept function.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" [[noreturn]] void __cxa_call_terminate(void* exception) noexcept {
  if (exception != nullptr) abi::__cxa_begin_catch(exception);
  std::terminate();
}

/// <iostream> names it to require a libstdc++ that opens the standard streams by itself. Nothing
/// calls it, and only the commands use those streams.
void open_standard_streams() __asm__("_ZSt21ios_base_library_initv");
void open_standard_streams() {}
