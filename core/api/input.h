// SPDX-License-Identifier: Apache-2.0
//
// Everything that can happen to a Machine. Views are valid during the step
// only; a machine copies what it keeps.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <variant>
#include <vector>

#include "core/api/certificate.h"
#include "core/api/membership.h"
#include "core/base/bytes.h"
#include "core/base/ids.h"

namespace parley {

/// The records of a log, read one at a time so that they need not be in memory together.
class RecordStream {
 public:
  struct Record {
    LogIndex index;
    ByteView bytes;  ///< Valid until the next call of the cursor.
  };
  class Cursor {
   public:
    virtual ~Cursor() = default;
    /// The next record; nullopt after the last one.
    virtual std::optional<Record> next() = 0;
  };

  virtual ~RecordStream() = default;
  /// Starts at the first record. Every cursor yields the same records. Cursors are valid until
  /// the store is next written to.
  virtual std::unique_ptr<Cursor> open() const = 0;
  /// The index of the last record; the snapshot's if there is none.
  virtual LogIndex last() const = 0;
};

/// What a store kept of a machine's earlier life: the latest snapshot, then
/// every record after it that was durable (and possibly some that were being
/// written), in order. Both may be absent.
struct Recovered {
  struct Record {
    LogIndex index;
    Bytes bytes;
  };
  LogIndex snapshot_index{};  ///< 0: no snapshot.
  std::vector<Bytes> snapshot_chunks{};
  std::vector<Record> records{};
  /// If set, the records are here and `records` is empty. Only a backend that declares
  /// PARLEY_GUARANTEE_STREAMS_RECOVERY is given a stream.
  std::shared_ptr<const RecordStream> stream{};
};

/// The first input of every machine, once. The only restart path there is.
struct Start {
  PrincipalId self;
  SharedMembership membership;
  const Recovered& recovered;
  /// Whether the machine may write in the background (WriteMode). If not, every write must block,
  /// as in the replay of a trace that an earlier release recorded.
  bool background_writes = false;
  bool replays_old_trace = false;  ///< One of release 0.2.0 or earlier, whose rules then apply.
};

/// A statement whose evidence convinced this node. May be a duplicate, may be
/// late, may be malformed inside: the issuer is authentic, the record is not trusted.
struct Deliver {
  PrincipalId issuer;
  StatementType type;
  ByteView record;
  /// Endorsement::evidence of this statement. Empty if it would not convince a third party.
  ByteView endorsement{};
  std::span<const Certificate> certificates{};  ///< Their signatures have been verified.
};

/// A request from outside the protocol: an application, or another instance of
/// the same node by a Local effect. Bit 63 of the request tells them apart, which
/// a machine need not know: it replies to either alike.
struct Submit {
  RequestId request;
  PortId port;
  ByteView value;
};

/// The Reply to a Local effect of this instance. Comes once or, should the other
/// instance never reply, not at all.
struct Answered {
  RequestId request;  ///< Of the Local.
  ByteView value;
};

struct TimerFired {
  TimerId timer;
};

/// Answers the Draw of the step before: uniform in [0, bound).
struct Drawn {
  std::uint64_t value;
};

struct MembershipChanged {
  SharedMembership membership;
};

using Input = std::variant<Start, Deliver, Submit, Answered, TimerFired, Drawn, MembershipChanged>;

}  // namespace parley
