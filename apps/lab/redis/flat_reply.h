// SPDX-License-Identifier: Apache-2.0
//
// The client's side of RESP2, as far as checks need it: it encodes pipelines, and reads replies
// without their nesting.
#pragma once

#include <optional>

#include "apps/service/command_values.h"

namespace parley::resp {

/// A reply without its nesting.
struct FlatReply {
  char type = 0;  ///< Its first byte in RESP, or '_' for nil. 0: no reply came.
  Words texts{};  ///< Of the reply itself, or of all its items. Nil has none.

  std::string_view text() const { return texts.empty() ? std::string_view{} : texts.front(); }
  bool is_error(std::string_view code = {}) const {
    return type == '-' && text().starts_with(code);
  }
  bool succeeded() const { return type != 0 && type != '-'; }
  bool is_unknown() const { return type == 0 || is_error("UNKNOWN"); }
  /// The command failed for a reason that Redis does not have.
  bool is_cluster_failure() const {
    return is_unknown() || is_error("CLUSTERDOWN") || is_error("TRYAGAIN");
  }
};

std::string encode_pipeline(const std::vector<Words>& commands);
/// Takes one reply from the front of `bytes`. Takes nothing if the reply is incomplete.
std::optional<FlatReply> take_flat_reply(std::string_view& bytes);

}  // namespace parley::resp
