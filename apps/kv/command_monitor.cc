// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/command_monitor.h"

#include "apps/kv/access/secrets.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

/// A longer line ends with an ellipsis.
constexpr std::size_t monitored_size_max = std::size_t{1} << 20;

void append_monitored(std::string& line, std::string_view word) {
  constexpr std::string_view special = "\\\"\n\r\t\a\b";
  constexpr std::string_view letters = "\\\"nrtab";
  line += " \"";
  for (const char c : word.substr(0, monitored_size_max)) {
    if (const std::size_t at = special.find(c); at != std::string_view::npos) {
      line.append("\\") += letters[at];
    } else if (c < ' ' || c > '~') {
      line.append("\\x") += to_hex(view_of(std::string_view{&c, 1}));
    } else {
      line += c;
    }
  }
  line += '"';
}

}  // namespace

void CommandMonitor::show(SessionHost& host, std::uint32_t database, const std::string& address,
                          std::span<const std::string> words) const {
  const std::uint64_t now_ms = host.wall_clock_ms() & ~stamp_provisional_bit;
  std::string line{"+"};
  line += std::to_string(now_ms / 1'000) + '.' + std::to_string(1'000 + now_ms % 1'000).substr(1) +
          "000 [" + std::to_string(database) + ' ' + address + ']';
  const bool is_secret = SlowLog::has_secret(words);
  for (std::size_t i = 0; i < words.size() && line.size() <= monitored_size_max; ++i) {
    append_monitored(line, is_secret && i > 0 ? redacted_word : std::string_view{words[i]});
  }
  line += line.size() > monitored_size_max ? " ...\r\n" : "\r\n";
  for (const std::uint64_t client : std::vector<std::uint64_t>(clients_.begin(), clients_.end())) {
    if (Session* const session = host.find_session(client)) session->send_unasked(line);
  }
}

}  // namespace parley::resp
