// SPDX-License-Identifier: Apache-2.0
#include <bit>
#include <cmath>
#include <limits>

#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/list/list.h"
#include "plugins/object/kv/numbers.h"
#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv::rdb {
namespace {

/// The elements of a plain encoding: a count, then strings and scores. PackedInput has the same
/// functions for the packed ones.
class PlainInput {
 public:
  PlainInput(Input& in, std::uint64_t count) : in_(in), left_(count) {}

  bool has_more() { return left_-- > 0; }
  std::string_view text() { return in_.string(buffer_, large_value_size_max, "an element"); }

 private:
  Input& in_;
  std::uint64_t left_;
  std::string buffer_;
};

class CollectionReader {
 public:
  CollectionReader(Input& in, Encoding encoding, ChargeLimit charge_max)
      : in_(in), encoding_(encoding), charge_max_(charge_max) {}

  template <class T>
  Value plain() {
    PlainInput elements{in_, in_.length()};
    return filled<T>(elements);
  }

  template <class T>
  Value packed(Packing packing) {
    PackedInput elements{in_, packing};
    return filled<T>(elements);
  }

  Value list_of_nodes(Packing packing) {
    auto list = std::make_unique<List>();
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      const std::uint64_t node = packing == Packing::Listpack ? in_.length() : node_is_packed;
      if (node == node_is_one_element) {
        PlainInput element{in_, 1};
        fill(*list, element);
      } else if (node == node_is_packed) {
        PackedInput elements{in_, packing};
        fill(*list, elements);
      } else {
        in_.damaged("a list has a node of an unknown kind");
      }
    }
    return {.collection = std::move(list)};
  }

  Value hash_with_deadlines(bool is_valkey) {
    auto hash = std::make_unique<Hash>();
    // Redis counts from the earliest deadline, starting at 1, because 0 stands for none.
    const std::uint64_t origin =
        encoding_ == Encoding::HashWithDeadlines ? in_.little_endian(8) - 1 : 0;
    for (PlainInput elements{in_, in_.length()};
         within_charge(in_, *hash, charge_max_) && elements.has_more();) {
      const std::uint64_t offset = is_valkey ? 0 : in_.length();
      first_ = next(elements);
      const std::string_view value = next(elements);
      const std::uint64_t of_redis = offset == 0 ? UINT64_MAX : origin + offset;
      add_field(*hash, value,
                static_cast<std::int64_t>(is_valkey ? in_.little_endian(8) : of_redis));
    }
    return {.collection = std::move(hash)};
  }

  Value packed_hash_with_deadlines() {
    auto hash = std::make_unique<Hash>();
    if (encoding_ == Encoding::HashListpackWithDeadlines) in_.raw(8);  // The earliest deadline.
    for (PackedInput elements{in_, Packing::Listpack};
         within_charge(in_, *hash, charge_max_) && elements.has_more();) {
      first_ = next(elements);
      const std::string_view value = next(elements);
      const std::int64_t deadline_ms = elements.integer();
      add_field(*hash, value, deadline_ms == 0 ? -1 : deadline_ms);
    }
    return {.collection = std::move(hash)};
  }

 private:
  /// The deadline is -1 if there is none.
  void add_field(Hash& hash, std::string_view value, std::int64_t deadline_ms) {
    if (deadline_ms < -1) in_.damaged("the deadline of a field is negative");
    if (!hash.put(first_, value,
                  deadline_ms < 0 ? no_deadline : std::max<std::int64_t>(deadline_ms, 1)))
      in_.damaged("an element occurs twice");
  }

  template <class T, class Elements>
  Value filled(Elements& elements) {
    auto collection = std::make_unique<T>();
    fill(*collection, elements);
    return {.collection = std::move(collection)};
  }

  template <class T, class Elements>
  void fill(T& collection, Elements& elements) {
    while (within_charge(in_, collection, charge_max_) && elements.has_more()) {
      if (!add(collection, elements)) in_.damaged("an element occurs twice");
    }
  }

  template <class Elements>
  std::string_view next(Elements& elements) {
    const std::string_view text = elements.text();
    return in_.fits(text.size(), large_value_size_max, "an element") ? text : std::string_view{};
  }

  template <class Elements>
  bool add(List& list, Elements& elements) {
    list.push_back(next(elements));
    return true;
  }

  template <class Elements>
  bool add(Set& set, Elements& elements) {
    return set.add(next(elements));
  }

  template <class Elements>
  bool add(Hash& hash, Elements& elements) {
    first_ = next(elements);
    return hash.put(first_, next(elements));
  }

  template <class Elements>
  bool add(SortedSet& set, Elements& elements) {
    first_ = next(elements);
    const double score = score_from(elements);
    if (std::isnan(score)) in_.damaged("a score is not a number");
    return !in_.ok() || set.put(first_, score);
  }

  static double parse_score(std::string_view text) {
    return parse_double(text).value_or(std::numeric_limits<double>::quiet_NaN());
  }

  static double score_from(PackedInput& elements) { return parse_score(elements.text()); }

  double score_from(PlainInput& /*elements*/) {
    if (encoding_ == Encoding::SortedSet) return std::bit_cast<double>(in_.little_endian(8));
    // The last three sizes stand for NaN and the infinities.
    const std::uint8_t size = in_.byte();
    return parse_score(size < 253    ? in_.raw(size)
                       : size == 253 ? ""
                       : size == 254 ? "inf"
                                     : "-inf");
  }

  Input& in_;
  Encoding encoding_;
  ChargeLimit charge_max_;
  std::string first_;  ///< The field or member of a pair.
};

void refuse_encoding(Input& in, Encoding encoding) {
  const auto number = static_cast<unsigned>(encoding);
  const char* cause = nullptr;
  if (encoding == Encoding::Module || encoding == Encoding::EarlyModule) {
    cause = "its type belongs to a Redis module";
  } else if (encoding == Encoding::HashZipmap) {
    cause = "it is a zipmap of Redis 2.4; load the file into a later Redis and save it again";
  } else if (encoding >= Encoding::EarlyHashWithDeadlines &&
             encoding <= Encoding::HashListpackWithDeadlines) {
    cause = "it is a hash whose fields expire; remove their deadlines with HPERSIST";
  }
  in.fail(Fault::Kind::Unsupported,
          cause != nullptr ? cause : "its type " + std::to_string(number) + " is unknown");
}

/// Reads the encodings that cluster version 5 has added.
Value read_later_value(Input& in, Encoding encoding, ChargeLimit charge_max,
                       const ValueRules& rules) {
  CollectionReader reader{in, encoding, charge_max};
  const bool is_known =
      rules.has_all_encodings && (!rules.is_valkey || encoding <= Encoding::EarlyHashWithDeadlines);
  switch (is_known ? encoding : Encoding::Module) {
    case Encoding::HashZipmap:
      return reader.packed<Hash>(Packing::Zipmap);
    case Encoding::EarlyHashWithDeadlines:
    case Encoding::HashWithDeadlines:
      if (rules.has_field_deadlines) return reader.hash_with_deadlines(rules.is_valkey);
      break;
    case Encoding::EarlyHashListpackWithDeadlines:
    case Encoding::HashListpackWithDeadlines:
      if (rules.has_field_deadlines) return reader.packed_hash_with_deadlines();
      break;
    case Encoding::Stream4:
    case Encoding::Stream5:
      return read_stream(in, encoding, charge_max, rules);
    case Encoding::Array:
      in.fail(Fault::Kind::Unsupported, "it is an array of Redis 8.8, a type that Parley lacks");
      break;
    default:
      break;
  }
  refuse_encoding(in, encoding);
  return {};
}

}  // namespace

bool within_charge(Input& in, const Collection& collection, ChargeLimit charge_max) {
  if (charge_max.is_exceeded_by(collection)) in.fail(Fault::Kind::TooLarge, {});
  return in.charge(cost::lookup);
}

Value read_value(Input& in, Encoding encoding, ChargeLimit charge_max, const ValueRules& rules) {
  CollectionReader reader{in, encoding, charge_max};
  switch (encoding) {
    case Encoding::String: {
      std::string buffer;
      return {.text = std::string{in.string(buffer, large_value_size_max, "its value")}};
    }
    case Encoding::List:
      return reader.plain<List>();
    case Encoding::ListZiplist:
      return reader.packed<List>(Packing::Ziplist);
    case Encoding::ListOfZiplists:
      return reader.list_of_nodes(Packing::Ziplist);
    case Encoding::ListOfListpacks:
      return reader.list_of_nodes(Packing::Listpack);
    case Encoding::Set:
      return reader.plain<Set>();
    case Encoding::SetIntset:
      return reader.packed<Set>(Packing::Intset);
    case Encoding::SetListpack:
      return reader.packed<Set>(Packing::Listpack);
    case Encoding::SortedSet:
    case Encoding::SortedSetWithTextScores:
      return reader.plain<SortedSet>();
    case Encoding::SortedSetZiplist:
      return reader.packed<SortedSet>(Packing::Ziplist);
    case Encoding::SortedSetListpack:
      return reader.packed<SortedSet>(Packing::Listpack);
    case Encoding::Hash:
      return reader.plain<Hash>();
    case Encoding::HashZiplist:
      return reader.packed<Hash>(Packing::Ziplist);
    case Encoding::HashListpack:
      return reader.packed<Hash>(Packing::Listpack);
    case Encoding::Stream1:
    case Encoding::Stream2:
    case Encoding::Stream3:
      return read_stream(in, encoding, charge_max, rules);
    default:
      return read_later_value(in, encoding, charge_max, rules);
  }
}

}  // namespace parley::kv::rdb
