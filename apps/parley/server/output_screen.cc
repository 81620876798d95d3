// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/output_screen.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>

namespace parley {

Screen output_screen() {
  const auto variable = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string_view{value == nullptr ? "" : value};
  };
  winsize size{};
  const bool has_size = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
  return screen_of({.is_terminal = ::isatty(STDOUT_FILENO) == 1,
                    .columns = has_size ? size.ws_col : 0U,
                    .term_variable = variable("TERM"),
                    .columns_variable = variable("COLUMNS"),
                    .no_color_variable = variable("NO_COLOR")});
}

}  // namespace parley
