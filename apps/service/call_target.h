// SPDX-License-Identifier: Apache-2.0
//
// An object or a DApp as a client calls it: turns the client's words into a Call, and the
// CallResult into a reply. It serves objects that take Redis commands, objects and DApps with
// parse_client_call, and plugins that only have parse_method. Pure.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "apps/service/data_commands.h"
#include "core/api/call.h"
#include "core/base/plugin_watch.h"

namespace parley::resp {

class CallTarget {
 public:
  struct Method {
    Bytes bytes{};        ///< Without a timestamp.
    std::string error{};  ///< If it is not empty, it says what is wrong, and there is no method.
    bool reads = false;
    /// An upper bound on the reply, if the method is a Redis command.
    std::optional<std::size_t> reply_bytes_max{};
  };

  /// `replicated` is one of Tables::objects, and outlives the target.
  static CallTarget of_object(const Object& replicated);
  /// `syntax` outlives the target.
  static CallTarget of_dapp(const CallSyntax& syntax);

  /// Null for a DApp.
  const Object* replicated() const { return replicated_; }
  /// The object without data or sessions, at the highest cluster version. Null for a DApp.
  const Object* empty_object() const { return object_.get(); }
  /// Whether the replicated object keeps sessions, and so takes its methods wrapped.
  bool has_sessions() const { return has_sessions_; }
  /// Null unless methods are Redis commands, which carry a timestamp.
  const DataCommands* commands() const { return commands_.get(); }
  /// Whether methods are encoded Commands, to which the node gives a timestamp.
  bool takes_stamps() const { return commands_ != nullptr || ticks_by_command_; }

  /// `words`: the method's name and its arguments, or one text such as `set("k", "v")`.
  Method parse(std::span<const std::string> words, std::string_view caller) const;
  Call call_of(const Method& method, Duration timeout, std::optional<ClientCallId> id = {}) const;
  /// The method as port_invoke takes it. Precondition: the target is an object.
  Bytes invoked_method(ByteView method) const;

  /// The reply to a method that was applied with this result.
  CommandReply value_reply(ByteView result) const;
  /// The reply to a call; a failure starts with its code. nullopt: the call timed out.
  CommandReply reply_of(const std::optional<CallResult>& result, bool reads, bool has_id) const;

 private:
  explicit CallTarget(const CallSyntax& syntax) : syntax_(&syntax) {}

  CallSyntax::ParsedCall parse_words(std::span<const std::string> words,
                                     std::string_view caller) const;
  CallSyntax::ParsedCall parse_joined(std::span<const std::string> words) const;

  const CallSyntax* syntax_;
  const Object* replicated_ = nullptr;
  std::shared_ptr<const Object> object_{};          ///< Empty, and without the sessions around it.
  std::shared_ptr<const DataCommands> commands_{};  ///< Refers to object_.
  bool has_sessions_ = false;
  bool ticks_by_command_ = false;
  PluginWatch watch_{};
};

}  // namespace parley::resp
