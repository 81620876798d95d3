// SPDX-License-Identifier: Apache-2.0
//
// The branch of one connection. PARLEY.USE chooses its object, and PARLEY.PULL, INVOKE and PUSH are
// that object's own three calls. BranchRoute decides on which node the branch lives. Pure.
#pragma once

#include "apps/kv/branch_route.h"
#include "apps/kv/session/named_calls.h"

namespace parley::resp {

class BranchCommands {
 public:
  /// The arguments outlive it.
  BranchCommands(CommandContext& context, ClientAccess& access, NamedCalls& named)
      : context_(context), access_(access), named_(named) {}

  /// The name of the object in use.
  const std::string& object_name() const {
    return used_ == nullptr ? context_.facts.object_name : used_->name;
  }
  /// The reply to PARLEY.STATUS, which describes that object.
  CommandReply status() const;

  void use(const std::string& name);
  /// PARLEY.PULL [STATE] [FOR command word ...]: a branch, and with STATE what the object held
  /// there. FOR names the method to come, for a backend that keeps the parts of an object apart.
  void pull(const Words& words);
  void invoke(Words words);
  void push();
  /// Applies RESET.
  void reset();

  void on_answer(AwaitedCall::Pulling asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Invoking asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Pushing asked, std::optional<ByteView> value);

 private:
  bool has_object();
  bool has_branch();
  bool was_refused(const std::optional<Outcome>& outcome);
  const Object& object() const;
  std::optional<Bytes> used_method(std::span<const std::string> words);
  Bytes store_method(Words words);
  std::optional<CommandReply> decode_reply(ByteView result) const;

  CommandContext& context_;
  ClientAccess& access_;
  NamedCalls& named_;
  std::shared_ptr<const Served> used_;  ///< Null: the port's own object.
  Branch branch_ = 0;
  /// Null until the first pull, which most clients never make.
  std::unique_ptr<BranchRoute> route_;
};

}  // namespace parley::resp
