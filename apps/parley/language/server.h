// SPDX-License-Identifier: Apache-2.0
//
// A language server for .mommie, .pf and .ado sources (Language Server Protocol 3.17) without
// its streams: one message in, those to send out. Total: whatever an editor sends is answered or
// ignored. Sources are compiled as a whole at every change, which takes less than a keystroke.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "apps/parley/language/document.h"
#include "apps/text/json_writer.h"

namespace parley::language {

inline constexpr std::size_t documents_max = 256;

class Server {
 public:
  using Json = nlohmann::json;

  /// JSON texts, to be sent in this order.
  std::vector<std::string> receive(std::string_view message);
  /// The editor said goodbye; nothing more is to be read.
  bool finished() const { return state_ == State::Finished; }
  /// 0 if it asked for the end before it went, as it should.
  int exit_code() const { return orderly_ ? 0 : 1; }

 private:
  enum class State : std::uint8_t { New, Serving, Ending, Finished };

  void request(const Json& id, const std::string& method, const Json& parameters);
  void notification(const std::string& method, const Json& parameters);
  void refuse(const Json& id, int code, std::string_view message);
  void open(const std::string& uri, const std::string& text);
  void close(const std::string& uri);
  void publish(const std::string& uri, const Document* document);

  State state_ = State::New;
  bool orderly_ = false;
  std::map<std::string, Document> documents_;
  std::vector<std::string> out_;
};

}  // namespace parley::language
