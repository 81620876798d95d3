// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/client_access.h"

#include <algorithm>
#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/client_list.h"

namespace parley::resp {
namespace {

/// A client that has not authenticated may send only small requests.
constexpr std::size_t unauthenticated_bulk_max = std::size_t{16} << 10;
constexpr std::size_t unauthenticated_words_max = 16;

/// The passwords that a command gives for the default user, in the order of their use.
std::vector<std::string_view> default_passwords_in(OwnCommandId command, const Words& words) {
  std::vector<std::string_view> passwords;
  if (command == OwnCommandId::Auth && words.size() <= 3 && user_named_by(words) == default_user)
    passwords.emplace_back(words.back());
  for (std::size_t i = 2; command == OwnCommandId::Hello && i + 2 < words.size();) {
    const bool logs_in = equal_words(words[i], "AUTH");
    if (logs_in && words[i + 1] == default_user) passwords.emplace_back(words[i + 2]);
    i += logs_in ? 3 : 2;
  }
  return passwords;
}

}  // namespace

ClientAccess::ClientAccess(CommandContext& context, RequestParser& parser,
                           const ClientTracking& tracking)
    : context_(context),
      parser_(parser),
      tracking_(tracking),
      login_(context.facts.commands),
      audit_(context.facts, context.host, context.client.address(), caller_) {
  set_authenticated(context.facts.password.empty());
}

void ClientAccess::set_authenticated(bool is_authenticated) {
  is_authenticated_ = is_authenticated;
  RequestLimits limits = context_.facts.limits;
  limits.joins_quoted = context_.facts.like_valkey;
  if (!is_authenticated) {
    limits.bulk_max = std::min(limits.bulk_max, unauthenticated_bulk_max);
    limits.words_max = std::min(limits.words_max, unauthenticated_words_max);
  }
  parser_.set_limits(limits);
}

std::optional<Ask> ClientAccess::ask_password_hash(Consultation& asked) {
  const Password& password = context_.facts.password;
  const std::string& address = context_.client.address();
  for (const std::string_view given : default_passwords_in(asked.command->id, asked.words)) {
    if (password.matches(given)) continue;
    if (!password.needs_hash(given)) break;
    LoginAttempt attempt{std::string{given}, address.substr(0, address.rfind(':')),
                         password_hashes_++};
    asked.stage = Consultation::Stage::Password;
    return Ask::of_node([&host = context_.host, client = context_.client.id(),
                         hashed = std::move(attempt)](Ask::Done done) {
      host.hash_password(client, hashed, [answer = std::move(done)] {
        answer(encode_result({CallResultKind::Ok, encode_command_reply(ok_reply())}));
      });
    });
  }
  return std::nullopt;
}

void ClientAccess::authenticate(const Consultation& asked) {
  ReplyQueue& replies = context_.replies;
  const Words& words = asked.words;
  if (words.size() > 3) return replies.refuse(ErrorKind::Command, "ERR syntax error");
  if (words.size() == 2 && context_.facts.password.empty()) {
    return replies.refuse(ErrorKind::Authentication,
                          "ERR AUTH <password> called without any password configured for the "
                          "default user. Are you sure your configuration is correct?");
  }
  const std::string_view user = words.size() == 3 ? std::string_view{words[1]} : "default";
  if (log_in(user, words.back(), asked)) replies.add(ok_reply());
}

bool ClientAccess::log_in(std::string_view user, std::string_view password,
                          const Consultation& asked) {
  const PortFacts& facts = context_.facts;
  SessionHost& host = context_.host;
  Login next{facts.commands};
  // HELLO may name a second user, whose record was not read.
  const bool is_right = user == default_user
                            ? facts.password.empty() || facts.password.matches(password)
                            : asked.stored && user == user_named_by(asked.words) &&
                                  next.enter(user, password, *asked.stored);
  if (!is_right) {
    log_denial({"auth", "AUTH"}, user);
    context_.replies.refuse(ErrorKind::Authentication,
                            "WRONGPASS invalid username-password pair or user is disabled.");
    return false;
  }
  if (!next.is_default()) host.watch_replica();
  login_ = std::move(next);
  host.named_clients.erase(context_.client.id());
  if (!login_.is_default() && !context_.replies.is_closing())
    host.named_clients.insert(context_.client.id());
  set_authenticated(true);
  update_caller();
  return true;
}

void ClientAccess::log_out() {
  login_ = Login{context_.facts.commands};
  update_caller();
  set_authenticated(context_.facts.password.empty());
}

std::optional<Login::Denial> ClientAccess::denial_of(const OwnCommand* own, WordViews words,
                                                     std::uint32_t database,
                                                     std::string_view used) const {
  const Words checked =
      own == nullptr ? Words{} : words_for_rules(context_.facts, *own, words, used);
  if (checked.empty()) return login_.check(words, database);
  return login_.check(std::vector<std::string_view>{checked.begin(), checked.end()}, database);
}

void ClientAccess::log_denial(const Login::Denial& denial, std::string_view user) {
  constexpr std::size_t user_size_max = 256;
  SessionHost& host = context_.host;
  const ClientInfo client = host.with_socket_info(context_.describe());
  std::string line = client_lines(std::vector(1, client), context_.facts);
  line.pop_back();
  host.denials.add({denial.reason, client.queued ? "multi" : "toplevel", denial.object,
                    std::string{user.substr(0, user_size_max)}, std::move(line),
                    host.steady_time()});
}

bool ClientAccess::on_user_changed(std::string_view user, std::string_view record,
                                   std::uint64_t revision) {
  return user != login_.name() ||
         (login_.update(record, revision) &&
          login_.may_keep(context_.host.subscriptions, context_.client.id()));
}

void ClientAccess::update_caller() {
  const std::string origin = tracking_.mode() == nullptr ? "" : tracking_.mode()->own_origin;
  caller_.clear();
  if (!login_.is_default() || !origin.empty()) caller_ = {"PARLEY.AS", login_.token(), origin};
  audit_.set_user(login_.name());
}

Words ClientAccess::with_caller(Words words) {
  const Words& prefix = audit_.prefix_for(context_.facts.commands.find(words.front()));
  words.insert(words.begin(), prefix.begin(), prefix.end());
  return words;
}

}  // namespace parley::resp
