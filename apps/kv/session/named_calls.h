// SPDX-License-Identifier: Apache-2.0
//
// The commands of one connection that name an object, a DApp or a program of [resp] serve.
// PARLEY.CALL makes one whole call or submits an input, and PARLEY.READ reads a program's outputs.
// Pure.
#pragma once

#include "apps/kv/session/client_access.h"

namespace parley::resp {

class NamedCalls {
 public:
  /// Both outlive it.
  NamedCalls(CommandContext& context, ClientAccess& access) : context_(context), access_(access) {}

  /// PARLEY.CALL [ID client sequence] NAME METHOD [ARGUMENT...]
  void call(const Words& words);
  void read_outputs(ProgramRead read);

  void on_answer(const AwaitedCall::Calling& asked, std::optional<ByteView> value);
  void on_answer(const AwaitedCall::Submitting& asked, std::optional<ByteView> value);
  void on_answer(ProgramRead& asked, std::optional<ByteView> value);

  /// The object or DApp with that name. Null after an error reply.
  std::shared_ptr<const Served> find_served(const std::string& name);
  /// The CALLER that a method sees. With an id it is the same on every node, so that a retry
  /// continues what the first attempt began.
  std::string caller_of(const std::optional<ClientCallId>& id) const;

 private:
  void call_served(std::span<const std::string> words, std::optional<ClientCallId> id);
  void add_caller(AwaitedCall::Calling& calling);
  void submit_input(const std::string& program, Words input);
  void refuse_unlisted(const std::string& name);

  CommandContext& context_;
  ClientAccess& access_;
  std::uint64_t stopped_procedures_ = 0;
  std::size_t last_result_size_ = 0;  ///< It predicts the next one.
};

}  // namespace parley::resp
