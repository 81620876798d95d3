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

#include "apps/kv/data_commands.h"
#include "core/api/call.h"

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
  /// Whether methods are Redis commands, which carry a timestamp.
  bool takes_commands() const { return commands_.has_value(); }

  /// `words`: the method's name and its arguments, or one text such as `set("k", "v")`.
  Method parse(std::span<const std::string> words, std::string_view caller) const;
  /// `stamp_ms` counts only for a command. `ticks`: an earlier reply was one that wants_tick.
  Call call_of(const Method& method, Duration timeout, std::uint64_t stamp_ms,
               std::optional<ClientCallId> id = {}, bool ticks = false) const;
  /// The method as port_invoke takes it. Precondition: the target is an object.
  Bytes invoked_method(const Method& method, std::uint64_t stamp_ms) const;

  /// The reply to a method that was applied with this result.
  CommandReply value_reply(ByteView result) const;
  /// The reply to a call; a failure starts with its code. nullopt: the call timed out.
  CommandReply reply_of(const std::optional<CallResult>& result, bool reads, bool has_id) const;

 private:
  explicit CallTarget(const CallSyntax& syntax) : syntax_(&syntax) {}

  CallSyntax::ParsedCall parse_words(std::span<const std::string> words,
                                     std::string_view caller) const;
  CallSyntax::ParsedCall parse_joined(std::span<const std::string> words) const;
  Bytes stamped(const Method& method, std::uint64_t stamp_ms, bool ticks) const;

  const CallSyntax* syntax_;
  const Object* replicated_ = nullptr;
  std::shared_ptr<const Object> object_{};  ///< Empty, and without the sessions around it.
  std::optional<DataCommands> commands_{};  ///< Refers to object_.
};

/// An empty object that offers the commands of that cluster version.
std::unique_ptr<Object> commands_object(const Object& replicated, std::uint32_t version);

}  // namespace parley::resp
