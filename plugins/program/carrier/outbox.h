// SPDX-License-Identifier: Apache-2.0
//
// The log of a member's own messages. A message is durable before it leaves the node, so a sender
// that restarts continues its numbering and sends again what was not cleaned up.
//
//   record = 1:u8 sequence:varint content:rest          a message
//          | 2:u8 sequence:varint [generation:varint]   all messages up to this one are cleaned up
//
// The chunks of a snapshot are such records, too. Release 0.4.0 writes no generation, and ignores
// one.
#pragma once

#include "core/api/input.h"
#include "plugins/program/carrier/streams.h"

namespace parley::carrier {

class Outbox {
 public:
  /// Puts the stored messages into the member's own stream, without accepting them.
  void recover(const Recovered& recovered, PrincipalId self, Stream& own);
  void add(std::uint64_t sequence, ByteView content, Effects& effects);
  /// Records how far the stream is cleaned up, and compacts the log if it has grown large.
  void trim(const Stream& own, Effects& effects);

  /// Records the generation of the hierarchy that the application's state belongs to.
  void set_generation(std::uint64_t generation, Effects& effects);

  /// As last set, also before a restart. It is 0 if none was ever set.
  std::uint64_t generation() const { return generation_; }
  /// The greatest sequence number that the log accounts for.
  std::uint64_t last() const { return last_; }
  bool is_trimmed(const Stream& own) const { return cleaned_ == own.cleaned(); }
  void encode(StateWriter& out) const;

 private:
  void read(ByteView record, PrincipalId self, Stream& own);
  SharedBytes cleaned_record() const;
  void append(SharedBytes record, Effects& effects);

  LogIndex index_{};
  std::uint64_t last_ = 0;
  std::uint64_t cleaned_ = 0;
  std::uint64_t generation_ = 0;
  std::size_t appended_bytes_ = 0;  ///< Since the last snapshot.
};

}  // namespace parley::carrier
