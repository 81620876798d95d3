// SPDX-License-Identifier: Apache-2.0
//
// One HTTP request to a node, for commands that ask a running deployment. Blocks.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "apps/host/http/http_message.h"
#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley {

struct HttpAnswer {
  int status = 0;
  std::string body;
  /// In place of `body`, if the question asked for it and the status is 200. A part is empty at the
  /// end, and also if the connection is lost or stalls.
  std::shared_ptr<HttpBodyStream> stream{};
};

struct HttpQuestion {
  std::string_view method;
  std::string_view path;
  std::string_view body{};
  std::string authorization{};  ///< The value of that header; empty: none.
  bool wants_stream = false;
};

/// The error, Unavailable, says that nobody listens, or that no whole answer came.
Result<HttpAnswer> ask_http(const std::string& address, std::string_view method,
                            std::string_view path, std::string_view body, Duration patience);
/// The same over a socket that is connected or connecting, which is closed afterwards. Errors name
/// the `address`.
Result<HttpAnswer> ask_http_over(int fd, const std::string& address, const HttpQuestion& question,
                                 Duration patience);

}  // namespace parley
