// SPDX-License-Identifier: Apache-2.0
#include "core/pool/log_items.h"

#include "core/base/limits.h"

namespace parley {
namespace {

enum class Kind : std::uint8_t {
  Heard = 1,
  Seconded = 2,
  VolatileState = 3,
  Fired = 4,
  Endorsed = 5,
  FiredWithResults = 6
};

constexpr auto issuers_max = static_cast<std::uint32_t>(limits::principals_count_max);

void write(Writer& out, Kind kind) {
  out.u8(static_cast<std::uint8_t>(kind));
}

PrincipalId read_principal(Reader& in) {
  const std::uint64_t id = in.varint();
  if (id >= issuers_max) in.fail();
  return PrincipalId{static_cast<std::uint32_t>(id)};
}

std::uint16_t read_u16(Reader& in) {
  const std::uint64_t number = in.varint();
  if (number > 0xFFFF) in.fail();
  return static_cast<std::uint16_t>(number);
}

void write(Writer& out, const std::vector<LoggedMatch>& matches) {
  out.varint(matches.size());
  for (const LoggedMatch& match : matches) {
    out.varint(match.number);
    out.principals(match.issuers);
  }
}

/// Calls `read` as often as the count before it says, as long as all is well.
template <class Value, class Read>
std::vector<Value> read_list(Reader& in, Read&& read) {
  std::vector<Value> list;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) list.push_back(read());
  return list;
}

std::vector<LoggedMatch> read_matches(Reader& in) {
  return read_list<LoggedMatch>(in, [&] {
    const std::uint64_t number = in.varint();
    return LoggedMatch{number, in.principals(issuers_max)};
  });
}

Fired read_fired(Reader& in, bool has_results) {
  Fired item;
  item.transition = read_u16(in);
  item.arguments = in.bytes();
  item.matches = read_matches(in);
  item.choices = read_list<std::uint64_t>(in, [&] { return in.varint(); });
  item.lookups = read_list<std::vector<LoggedMatch>>(in, [&] { return read_matches(in); });
  if (has_results) item.results = read_list<Bytes>(in, [&] { return to_bytes(in.bytes()); });
  return item;
}

}  // namespace

void write(Writer& out, const Heard& item) {
  write(out, Kind::Heard);
  out.varint(item.type.value);
  out.varint(item.issuer.value);
  out.bytes(item.record);
}

void write(Writer& out, const Seconded& item) {
  write(out, Kind::Seconded);
  out.varint(item.number);
  out.varint(item.issuer.value);
}

void write(Writer& out, const VolatileState& item) {
  write(out, Kind::VolatileState);
  out.bytes(item.variables);
}

void write(Writer& out, const Fired& item) {
  write(out, item.results.empty() ? Kind::Fired : Kind::FiredWithResults);
  out.varint(item.transition);
  out.bytes(item.arguments);
  write(out, item.matches);
  out.varint(item.choices.size());
  for (const std::uint64_t choice : item.choices) out.varint(choice);
  out.varint(item.lookups.size());
  for (const std::vector<LoggedMatch>& lookup : item.lookups) write(out, lookup);
  if (!item.results.empty()) out.varint(item.results.size());
  for (const Bytes& result : item.results) out.bytes(result);
}

void write(Writer& out, const Endorsed& item) {
  write(out, Kind::Endorsed);
  out.varint(item.type.value);
  out.bytes(item.record);
  out.varint(item.issuer.value);
  out.bytes(item.evidence);
  out.principals(item.audience);
  out.varint(item.offset);
  out.varint(item.size);
}

LogItem read_log_item(Reader& in) {
  switch (static_cast<Kind>(in.u8())) {
    case Kind::Heard: {
      const StatementType type{read_u16(in)};
      const PrincipalId issuer = read_principal(in);
      return Heard{type, issuer, in.bytes()};
    }
    case Kind::Seconded: {
      const std::uint64_t number = in.varint();
      return Seconded{number, read_principal(in)};
    }
    case Kind::VolatileState:
      return VolatileState{in.bytes()};
    case Kind::Fired:
      return read_fired(in, false);
    case Kind::FiredWithResults:
      return read_fired(in, true);
    case Kind::Endorsed:
      return Endorsed{StatementType{read_u16(in)}, in.bytes(),  read_principal(in), in.bytes(),
                      in.principals(issuers_max),  in.varint(), in.varint()};
  }
  in.fail();
  return VolatileState{};
}

}  // namespace parley
