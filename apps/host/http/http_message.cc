// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_message.h"

#include <arpa/inet.h>

#include <cctype>

namespace parley {
namespace {

std::string lower(std::string_view text) {
  std::string out{text};
  for (char& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

const char* reason(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 302:
      return "Found";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 409:
      return "Conflict";
    case 413:
      return "Content Too Large";
    case 431:
      return "Request Header Fields Too Large";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 507:
      return "Insufficient Storage";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "Error";
  }
}

}  // namespace

bool names_loopback(std::string_view host) {
  if (const std::size_t colon = host.rfind(':');
      colon != std::string_view::npos && host.find(']', colon) == std::string_view::npos) {
    const std::string_view port = host.substr(colon + 1);
    if (port.find_first_not_of("0123456789") != std::string_view::npos) return false;
    host = host.substr(0, colon);
  }
  if (host == "[::1]" || lower(host) == "localhost") return true;
  in_addr v4{};
  return ::inet_pton(AF_INET, std::string{host}.c_str(), &v4) == 1 &&
         (ntohl(v4.s_addr) >> 24) == 127;
}

std::string encode_response(const HttpResponse& response, bool keep_alive) {
  const std::uint64_t size = response.stream ? response.stream->size() : response.body.size();
  std::string out = "HTTP/1.1 " + std::to_string(response.status) + " " + reason(response.status) +
                    "\r\nContent-Type: " + response.content_type +
                    "\r\nContent-Length: " + std::to_string(size);
  if (!response.allow.empty()) out += "\r\nAllow: " + response.allow;
  for (const auto& [name, value] : response.headers) {
    out.append("\r\n").append(name).append(": ").append(value);
  }
  if (response.status == 401) {
    out += "\r\nWWW-Authenticate: Basic realm=\"parley\", Bearer realm=\"parley\"";
  }
  if (!keep_alive) out += "\r\nConnection: close";
  return out + "\r\nX-Content-Type-Options: nosniff\r\n\r\n" + response.body;
}

}  // namespace parley
