// SPDX-License-Identifier: Apache-2.0
//
// The client's side of a frontend's protocol, as far as tests need it: storing and reading one key.
// A FrontendFactory derives from it too. `parley plugins validate` and `parley simulate` know no
// client protocol, so they talk to the frontend through it. Each request has its own connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::kit {

class ExampleClient {
 public:
  struct Reply {
    bool succeeded = false;
    std::optional<std::string> value{};  ///< What a read has found.
  };

  virtual ~ExampleClient() = default;
  /// Keys and values consist of letters and digits.
  virtual std::string write_request(std::string_view key, std::string_view value) const = 0;
  virtual std::string read_request(std::string_view key) const = 0;
  /// `received` is all that the frontend has sent so far. nullopt: the reply is incomplete.
  virtual std::optional<Reply> parse_reply(std::string_view received) const = 0;
};

}  // namespace parley::kit
