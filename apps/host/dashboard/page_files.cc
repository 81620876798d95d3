// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/page_files.h"

#include <array>
#include <span>
#include <utility>

// Chart.js is longer than the least that the standard requires of a string literal.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverlength-strings"
#include "parley_chart_library.h"
#pragma GCC diagnostic pop
#include "parley_dashboard_page.h"

namespace parley::dashboard {
namespace {

constexpr const char* content_security_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

constexpr std::array<std::pair<std::string_view, const char*>, 4> content_types = {
    {{".html", "text/html; charset=utf-8"},
     {".css", "text/css; charset=utf-8"},
     {".js", "text/javascript; charset=utf-8"},
     {".svg", "image/svg+xml"}}};

HttpResponse redirect_to(const std::string& location) {
  return {.status = 302, .body = "See " + location + "\n", .headers = {{"Location", location}}};
}

std::optional<HttpResponse> embedded(std::span<const EmbeddedFile> files, std::string_view name) {
  for (const EmbeddedFile& file : files) {
    if (file.path != name) continue;
    return HttpResponse{.content_type = content_type_of(name),
                        .body = std::string{file.text},
                        .headers = {{"Content-Security-Policy", content_security_policy},
                                    {"Cache-Control", "no-cache"},
                                    {"Referrer-Policy", "no-referrer"}}};
  }
  return std::nullopt;
}

}  // namespace

const char* content_type_of(std::string_view name) {
  for (const auto& [ending, type] : content_types) {
    if (name.ends_with(ending)) return type;
  }
  return "text/plain; charset=utf-8";
}

std::optional<HttpResponse> page_file(std::string_view path) {
  constexpr std::string_view folder = "/dashboard/";
  if (path == "/") return redirect_to("dashboard");
  if (path == folder || path == "/dashboard/index.html") return redirect_to("../dashboard");
  if (path == "/dashboard") return embedded(embedded_dashboard_page, "index.html");
  if (!path.starts_with(folder)) return std::nullopt;
  path.remove_prefix(folder.size());
  std::optional<HttpResponse> file = embedded(embedded_dashboard_page, path);
  return file ? std::move(file) : embedded(embedded_chart_library, path);
}

}  // namespace parley::dashboard
