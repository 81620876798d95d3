// SPDX-License-Identifier: Apache-2.0
//
// Authenticates one connection, and checks commands against the rules of its user. The store checks
// each data command again when it applies it, so this class also makes the prefix that names the
// sender to the store. Pure.
#pragma once

#include "apps/kv/access/login.h"
#include "apps/kv/session/command_context.h"
#include "apps/kv/session_audit.h"
#include "apps/kv/tracking/client_tracking.h"

namespace parley::resp {

class ClientAccess {
 public:
  /// The arguments outlive it. It keeps the parser's limits low until the client has authenticated.
  ClientAccess(CommandContext& context, RequestParser& parser, const ClientTracking& tracking);

  bool is_authenticated() const { return is_authenticated_; }
  const Login& login() const { return login_; }
  SessionAudit& audit() { return audit_; }

  /// The hash that AUTH or HELLO has to wait for, if there is one. The caller asks again after the
  /// hash, since a reload may have changed the password.
  std::optional<Ask> ask_password_hash(Consultation& asked);
  /// Runs AUTH.
  void authenticate(const Consultation& asked);
  /// Returns false after an error reply.
  bool log_in(std::string_view user, std::string_view password, const Consultation& asked);
  /// Applies RESET.
  void log_out();

  /// `own` is null for a command of the object. `used` names the object of the connection's branch.
  std::optional<Login::Denial> denial_of(const OwnCommand* own, WordViews words,
                                         std::uint32_t database, std::string_view used) const;
  /// Adds an entry to ACL LOG.
  void log_denial(const Login::Denial& denial, std::string_view user);
  /// Takes the reply to Login::query. Returns false if the user has been deleted.
  bool refresh_user(const CommandReply& stored) { return login_.refresh(stored); }
  /// As Session::on_user_changed.
  bool on_user_changed(std::string_view user, std::string_view record, std::uint64_t revision);

  /// To be called after the mode of tracking has changed, because the prefix names its origin.
  void update_caller();
  /// The command with the prefix that it needs.
  Words with_caller(Words words);
  /// A queued command as the client sent it.
  std::span<const std::string> words_of(const Transaction::Item& item) const {
    return std::span{item.words}.subspan(item.own ? 0 : audit_.prefix_size(item.words));
  }

 private:
  void set_authenticated(bool is_authenticated);

  CommandContext& context_;
  RequestParser& parser_;
  const ClientTracking& tracking_;
  bool is_authenticated_ = false;
  std::uint64_t password_hashes_ = 0;
  Login login_;
  Words caller_;  ///< PARLEY.AS with its arguments, if the store must know who sends a command.
  SessionAudit audit_;
};

}  // namespace parley::resp
