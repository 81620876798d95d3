// SPDX-License-Identifier: Apache-2.0
//
// Serves the dashboard's page: the files of page/ and Chart.js, which the build embeds. They are
// the same on every node and contain no data; the page reads `/status`. All references are
// relative, so the page also works under a path prefix of a proxy.
#pragma once

#include <optional>
#include <string_view>

#include "apps/host/http/http_message.h"

namespace parley::dashboard {

/// The response to a GET of `/`, `/dashboard` or a file below it; nullopt for any other path.
std::optional<HttpResponse> page_file(std::string_view path);

/// By the ending of the file's name.
const char* content_type_of(std::string_view name);

}  // namespace parley::dashboard
