// SPDX-License-Identifier: Apache-2.0
//
// The download of an RDB file by `redis-cli --rdb`, which asks for it as a replica does. No changes
// follow the file, so a client gets it only if it has said that it expects none.
//
// A linearizable read returns the store's revision. Once this node's replica has reached that
// revision, the file is written from a copy of it, one part in each turn of the event loop. A node
// without a replica passes on the parts of a RemoteFile. Pure.
#pragma once

#include "apps/kv/session/command_context.h"
#include "core/api/convertible_object.h"

namespace parley::resp {

class RdbDownload {
 public:
  explicit RdbDownload(CommandContext& context) : context_(context) {}

  void replconf(const Words& words);
  void sync(bool is_subscriber);
  void on_answer(AwaitedCall::Syncing asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Downloading asked, std::optional<ByteView> value);

  /// The connection sends nothing but the file from now on.
  bool is_active() const { return transfer_ != nullptr; }
  /// The file is being written into the output.
  bool is_writing() const { return is_active() && (transfer_->writer || transfer_->has_begun); }
  /// Writes the next part, or returns the call that fetches it. Precondition: it is active.
  std::optional<Ask> continue_file();
  void end();

 private:
  struct Transfer {
    std::unique_ptr<ForeignFileWriter> writer{};
    std::shared_ptr<RemoteFile> remote{};  ///< In place of the writer.
    std::string end_mark;
    std::shared_ptr<void> token;  ///< SessionHost::download_token.
    bool has_begun = false;
  };

  void ask_revision(AwaitedCall::Syncing syncing);
  Ask ask_remote_part() const;
  void send_part(std::string_view part, bool has_more);

  CommandContext& context_;
  std::unique_ptr<Transfer> transfer_;
  bool takes_end_mark_ = false;   ///< REPLCONF capa eof.
  bool wants_only_file_ = false;  ///< REPLCONF rdb-only 1.
};

}  // namespace parley::resp
