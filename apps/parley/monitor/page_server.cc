// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/page_server.h"

#include <csignal>

#include "apps/host/dashboard/page_files.h"
#include "apps/host/http/http_listener.h"

namespace parley {
namespace {

HttpResponse page_response(const std::map<std::string, std::string>& pages,
                           const HttpRequest& request) {
  // Another site could otherwise read the pages through a DNS name that points to this machine.
  if (!names_loopback(request.host))
    return {.status = 403, .body = "expected the host 127.0.0.1 or localhost\n"};
  if (request.method != "GET") return {.status = 405, .body = "expected GET\n", .allow = "GET"};
  const auto page = pages.find(request.path.size() <= 1 ? "index.html" : request.path.substr(1));
  if (page == pages.end()) return {.status = 404, .body = "no such page\n"};
  return {.content_type = dashboard::content_type_of(page->first), .body = page->second};
}

}  // namespace

Status serve_pages(const std::string& address, const std::map<std::string, std::string>& pages,
                   const std::function<void()>& ready) {
  EventLoop loop;
  loop.handle_signals({SIGINT, SIGTERM}, [&](int /*number*/) { loop.stop(); });
  HttpListener listener{
      loop, "monitor",
      [&](const HttpRequest& request, bool /*loopback*/, const HttpListener::Respond& respond) {
        respond(page_response(pages, request));
      }};
  if (Status listens = listener.listen(address); !listens) return listens;
  ready();
  loop.run();
  return {};
}

}  // namespace parley
