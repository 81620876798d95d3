// SPDX-License-Identifier: Apache-2.0
//
// What a role's machine writes down: one record a step, of items in the order in which they
// happened. Statements have numbers, by which later items refer to them: from 1, one for each
// Heard, and one for each statement that a firing published for its own node too.
//
//   record = { kind:u8 item }
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "core/base/codec.h"
#include "core/base/ids.h"

namespace parley {

/// A statement that nobody will send again, for it was acknowledged.
struct Heard {
  StatementType type{};
  PrincipalId issuer{};
  ByteView record{};
};

/// Somebody else says the same as a statement that has a number.
struct Seconded {
  std::uint64_t number = 0;
  PrincipalId issuer{};
};

/// The VOLATILE variables, before whatever follows reads them.
struct VolatileState {
  ByteView variables{};
};

/// A match: its least record, and who was known to vouch.
struct LoggedMatch {
  std::uint64_t number = 0;
  PrincipalSet issuers{};
};

/// A durable transition, and all that its body was told.
struct Fired {
  std::uint16_t transition = 0;
  ByteView arguments{};                ///< Of an INPUT.
  std::vector<LoggedMatch> matches{};  ///< Without the event.
  std::vector<std::uint64_t> choices{};
  std::vector<std::vector<LoggedMatch>> lookups{};  ///< Of KNOWN, in their order.
  std::vector<Bytes> results{};  ///< Of EXTERNAL functions, unless the log omits them.
};

/// The evidence of a statement that a proof may need (endorsements.h).
struct Endorsed {
  StatementType type{};
  ByteView record{};
  PrincipalId issuer{};
  ByteView evidence{};
  PrincipalSet audience{};
  /// If `size` is not 0, `record` is empty, and is this range of the same log record.
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

using LogItem = std::variant<Heard, Seconded, VolatileState, Fired, Endorsed>;

void write(Writer& out, const Heard& item);
void write(Writer& out, const Seconded& item);
void write(Writer& out, const VolatileState& item);
void write(Writer& out, const Fired& item);
void write(Writer& out, const Endorsed& item);

/// The next item of a record; views point into it. Fails the reader where it is malformed.
LogItem read_log_item(Reader& in);

}  // namespace parley
