// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/calls.h"

#include <limits>

#include "apps/lang/mommie/words.h"

namespace parley::checks {
namespace {

using mommie::Value;
using Encoded = properties::TypeKind;

Value checked_number(std::uint64_t number, Reader& in) {
  if (number > std::numeric_limits<std::int64_t>::max()) in.fail();
  return Value{static_cast<std::int64_t>(number)};
}

/// `offset` is subtracted from each number, because an addrset holds the addresses plus one.
Value read_members(Reader& in, std::uint64_t offset) {
  const IntegerSet set = IntegerSet::read(in);
  Value::List members;
  if (set.size() > set_members_max) {
    in.fail();
    return Value{members};
  }
  for (const IntegerSet::Range& range : set.ranges()) {
    for (std::uint64_t i = 0; i <= range.last - range.first; ++i) {
      members.push_back(checked_number(range.first + i - offset, in));
    }
  }
  return Value{std::move(members)};
}

Value read_argument(const properties::Type& type, Reader& in) {
  switch (type.kind) {
    case Encoded::Bool:
      return Value::boolean(in.flag());
    case Encoded::String:
      return Value::text(in.text());
    case Encoded::IntSet:
      return read_members(in, 0);
    case Encoded::AddressSet:
      return read_members(in, 1);
    case Encoded::Pair: {
      Value first = read_argument(type.arguments[0], in);
      return Value{Value::List{std::move(first), read_argument(type.arguments[1], in)}};
    }
    default:
      return checked_number(in.varint(), in);
  }
}

void write_argument(const properties::Type& type, const Value& value, Writer& out) {
  if (type.kind == Encoded::Bool) {
    out.flag(value.truth());
  } else if (type.kind == Encoded::String) {
    out.bytes(value.bytes());
  } else if (type.kind == Encoded::Pair) {
    write_argument(type.arguments[0], value.list()[0], out);
    write_argument(type.arguments[1], value.list()[1], out);
  } else if (type.kind == Encoded::IntSet || type.kind == Encoded::AddressSet) {
    const std::uint64_t offset = type.kind == Encoded::AddressSet ? 1 : 0;
    IntegerSet set;
    for (const Value& member : value.list()) {
      set.insert(static_cast<std::uint64_t>(member.number()) + offset);
    }
    set.write(out);
  } else {
    out.varint(static_cast<std::uint64_t>(value.number()));
  }
}

}  // namespace

std::optional<std::vector<Call>> read_calls(const Checks& checks, std::uint32_t component,
                                            std::uint32_t method, bool each, ByteView arguments) {
  Reader in{arguments};
  std::vector<Call> calls;
  if (each) {
    const Value numbers = read_members(in, 0);
    for (const Value& number : numbers.list()) calls.push_back({component, method, {number}});
  } else {
    calls.push_back({component, method});
    for (const properties::Type& type : checks.methods[method].encoded) {
      calls.back().arguments.push_back(read_argument(type, in));
    }
  }
  if (!in.ok()) return std::nullopt;
  return calls;
}

Bytes write_arguments(const Checks& checks, const Call& call) {
  Bytes bytes;
  Writer out{bytes};
  const std::vector<properties::Type>& types = checks.methods[call.method].encoded;
  for (std::size_t i = 0; i < types.size(); ++i) write_argument(types[i], call.arguments[i], out);
  return bytes;
}

Value::List arguments_of(const Method& method, const Value& member) {
  if (method.encoded.empty()) return {};
  return method.encoded.size() == 1 ? Value::List{member} : member.list();
}

std::string call_text(const Checks& checks, const Call& call, std::span<const std::string> names) {
  const Method& method = checks.methods[call.method];
  const mommie::Signature signature{.name = method.name, .parameters = method.parameters};
  return mommie::words_of({checks.program, names}, signature, call.arguments) +
         (call.refused ? " answered false" : "");
}

}  // namespace parley::checks
