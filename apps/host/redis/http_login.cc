// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/http_login.h"

#include "apps/kv/access/login.h"
#include "apps/kv/command_words.h"
#include "apps/kv/data_queue.h"

namespace parley::resp {
namespace {

/// PARLEY.AS as the text of a method. A name may have any characters.
std::string caller_text(const Login& login) {
  std::string text = "PARLEY.AS \"";
  for (const char c : login.token()) text.append("\\x") += to_hex(view_of(std::string_view{&c, 1}));
  return text + R"(" "" )";
}

UserVerdict verdict_on(const PortFacts& facts, const UserRequest& request,
                       const CommandReply& stored) {
  if (items_in(stored).empty()) return {};
  Login login{facts.commands};
  if (!login.enter(request.user, request.password, stored)) return {401};
  if (request.call.empty()) return {403, "only the default user may use this path"};
  const bool is_store = request.object == facts.object_name;
  const std::string command = "parley." + request.call;
  const std::string argument = !is_store            ? key_of_object(request.object)
                               : request.with_state ? "STATE"
                                                    : "";
  const std::string_view words[] = {command, argument};
  if (const auto denial = login.check(words)) return {403, std::string{error_in(denial->error)}};
  return {200, is_store && request.call == "invoke" ? caller_text(login) : ""};
}

}  // namespace

void authorize_request(ObjectService& service, const PortFacts& facts, UserRequest request,
                       ClientPort::Authorized done) {
  if (!facts.has_shared_state()) return done({});
  const Call read = call_of(facts, encode_words(unstamped, Login::query(request.user)), true);
  service.submit(
      {.instance = facts.instance, .value = encode_call(read), .timeout = facts.request_timeout},
      [&facts, asked = std::move(request), report = std::move(done)](const ServiceAnswer& answer) {
        const std::optional<CommandReply> stored = reply_if_applied(answer.view());
        if (stored) return report(verdict_on(facts, asked, *stored));
        report({503, "the user cannot be checked without a quorum; nothing was done"});
      });
}

}  // namespace parley::resp
