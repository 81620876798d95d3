// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/failure.h"

#include <fmt/format.h>

#include "apps/host/os/log.h"
#include "apps/text/diagnostics.h"

namespace parley {

int fail(int code, std::string_view message, bool json) {
  if (json) {
    Diagnostic diagnostic;
    diagnostic.message = message;
    fmt::print("{}", diagnostics_json({&diagnostic, 1}, {}));
  } else if (logs_json()) {
    log_error("parley", std::string{message});
  } else {
    fmt::print(stderr, "parley: {}\n", message);
  }
  return code;
}

}  // namespace parley
