// SPDX-License-Identifier: Apache-2.0
//
// The commands that end with `FIELDS count field...`, which read and change the deadlines of
// fields.
#include <algorithm>

#include "plugins/object/kv/expiry_options.h"
#include "plugins/object/kv/hash/commands.h"

namespace parley::kv::hashes {
namespace {

/// What these commands answer for one field.
enum class FieldResult : std::int8_t { Absent = -2, NoDeadline, Refused, Changed, Deleted };

CommandReply field_reply(FieldResult result) {
  return {static_cast<std::int64_t>(result)};
}

struct FieldArguments {
  Words options{};
  Words fields{};  ///< For HSETEX, each is followed by its value.

  /// The options begin at the word `first`.
  Refusal parse(const Call& call, std::size_t first, std::size_t words_per_field = 1) {
    if (CollectionView{call.keys, call.words[1], Type::Hash}.wrong_type()) return wrong_type();
    const Words words = call.words.subspan(first);
    options = {words.begin(), std::ranges::find_if(words, [](std::string_view word) {
                 return is_word(word, "fields");
               })};
    const auto wrong_count = [&](const char* text) {
      return error(
          call.moment.like_valkey
              ? "numfields should be greater than 0 and match the provided number of fields"
              : text);
    };
    if (options.size() + 2 > words.size())
      return wrong_count("Mandatory argument FIELDS is missing or not at the right position");
    const std::optional<std::size_t> count = parse_count(words[options.size() + 1], 1);
    if (!count) return wrong_count("Number of fields must be a positive integer");
    fields = words.subspan(options.size() + 2);
    if (fields.size() != *count * words_per_field)
      return wrong_count("The `numfields` parameter must match the number of arguments");
    return std::nullopt;
  }
};

/// Gives the fields a deadline, which deletes them if it has passed.
struct DeadlineChange {
  std::optional<std::int64_t> deadline_ms{};  ///< nullopt changes nothing.
  ExpiryCondition condition{};
  bool returns_values = false;

  /// A new deadline copies the field, so its size counts as work.
  bool charge(Call& call, Words names) const {
    const CollectionView hash{call.keys, call.words[1], Type::Hash};
    std::size_t bytes = 0;
    for (const std::string_view name : names) {
      const std::optional<Element> field = hash.find_live(name, call.keys.expired_to_ms());
      if (field) bytes += field->value().size();
    }
    return call.meter.spend(cost::of_bytes(bytes) + 2 * cost::insertion * names.size()) &&
           call.take_room(reply_item_charge * names.size() + (returns_values ? bytes : 0),
                          names.size());
  }

  FieldResult apply(Call& call, Edit<Hash>& hash, const std::optional<Element>& field) const {
    if (!field) return FieldResult::Absent;
    if (!deadline_ms || !condition.allows(field->deadline_ms(), *deadline_ms))
      return FieldResult::Refused;
    if (*deadline_ms == no_deadline && !field->expires()) return FieldResult::NoDeadline;
    hash.set_changed(true);
    if (*deadline_ms <= call.keys.expired_to_ms()) {
      hash.erase(field->key());
      const bool expires = call.moment.like_valkey && call.name != "hgetdel";
      if (expires) ++call.state.expired.fields;
      hash.also_notify(expires ? "hexpired" : "hdel");
      return FieldResult::Deleted;
    }
    hash.put(field->key(), field->value(), *deadline_ms);
    hash.also_notify(*deadline_ms == no_deadline ? "hpersist" : "hexpire");
    return FieldResult::Changed;
  }

  CommandReply run(Call& call, Words names) const {
    if (!charge(call, names)) return call.no_room();
    Edit<Hash> hash = call.keys.edit<Hash>(call.words[1]);
    hash.set_changed(false);
    CommandReply::Array replies;
    replies.reserve(names.size());
    for (const std::string_view name : names) {
      const std::optional<Element> field = hash.find(name);
      if (returns_values) replies.push_back(field ? text_reply(field->value()) : CommandReply{});
      const FieldResult result = apply(call, hash, field);
      if (!returns_values) replies.push_back(field_reply(result));
    }
    return {std::move(replies)};
  }
};

CommandReply change_without_options(Call& call, const DeadlineChange& change) {
  FieldArguments arguments;
  if (Refusal refusal = arguments.parse(call, 2)) return *refusal;
  return arguments.options.empty() ? change.run(call, arguments.fields) : syntax_error();
}

struct SetFieldsOptions {
  std::optional<bool> key_exists{};    ///< XX or NX, which only Valkey has.
  std::optional<bool> fields_exist{};  ///< FXX or FNX.
  ExpiryOption expiry{};

  bool parse(Words words) {
    while (!words.empty()) {
      std::size_t taken = 1;
      if (!key_exists.has_value() && (is_word(words[0], "xx") || is_word(words[0], "nx"))) {
        key_exists = is_word(words[0], "xx");
      } else if (!fields_exist.has_value() &&
                 (is_word(words[0], "fxx") || is_word(words[0], "fnx"))) {
        fields_exist = is_word(words[0], "fxx");
      } else {
        taken = expiry.take(words, "keepttl");
      }
      if (taken == 0) return false;
      words = words.subspan(taken);
    }
    return true;
  }

  bool allow(const Edit<Hash>& hash, Words pairs) const {
    for (std::size_t i = 0; fields_exist.has_value() && i < pairs.size(); i += 2) {
      if (hash.find(pairs[i]).has_value() != *fields_exist) return false;
    }
    return !key_exists.has_value() || *key_exists == (hash.size() > 0);
  }
};

}  // namespace

CommandReply run_hexpire(Call& call) {
  FieldArguments arguments;
  if (Refusal refusal = arguments.parse(call, 3)) return *refusal;
  const std::string_view absolute = call.name.starts_with("hp") ? "pxat" : "exat";
  const ExpiryOption expiry{call.name.ends_with("at") ? absolute : absolute.substr(0, 2),
                            call.words[2]};
  DeadlineChange change;
  if (Refusal refusal = expiry.resolve(call, change.deadline_ms.emplace(), true)) return *refusal;
  if (Refusal refusal = change.condition.parse(arguments.options)) return *refusal;
  return change.run(call, arguments.fields);
}

CommandReply run_hpersist(Call& call) {
  return change_without_options(call, {.deadline_ms = no_deadline});
}

CommandReply run_hgetdel(Call& call) {
  return change_without_options(call, {.deadline_ms = 0, .returns_values = true});
}

CommandReply run_hgetex(Call& call) {
  FieldArguments arguments;
  if (Refusal refusal = arguments.parse(call, 2)) return *refusal;
  DeadlineChange change{.returns_values = true};
  if (!arguments.options.empty()) {
    ExpiryOption expiry;
    if (expiry.take(arguments.options, "persist") != arguments.options.size())
      return syntax_error();
    if (Refusal refusal = expiry.resolve(call, change.deadline_ms.emplace(no_deadline), true))
      return *refusal;
  }
  return change.run(call, arguments.fields);
}

CommandReply run_hsetex(Call& call) {
  FieldArguments arguments;
  if (Refusal refusal = arguments.parse(call, 2, 2)) return *refusal;
  SetFieldsOptions options;
  if (!options.parse(arguments.options)) return syntax_error();
  std::int64_t deadline_ms = no_deadline;
  if (Refusal refusal = options.expiry.resolve(call, deadline_ms, true)) return *refusal;
  Edit<Hash> hash = call.keys.edit<Hash>(call.words[1], "hset");
  if (!options.allow(hash, arguments.fields)) {
    hash.set_changed(false);
    return number_reply(0);
  }
  const bool deletes = deadline_ms <= call.keys.expired_to_ms();
  for (Words rest = arguments.fields; !rest.empty(); rest = rest.subspan(2)) {
    const auto kept = options.expiry.keeps_deadline() ? hash.find(rest[0]) : std::nullopt;
    if (deletes) {
      hash.erase(rest[0]);
    } else {
      hash.put(rest[0], rest[1], kept ? kept->deadline_ms() : deadline_ms);
    }
  }
  if (deletes && call.moment.like_valkey) {
    call.state.expired.fields += arguments.fields.size() / 2;
    hash.also_notify("hexpire", "hexpired");
  } else if (options.expiry.time) {
    hash.also_notify(deletes ? "hdel" : "hexpire");
  }
  return number_reply(1);
}

CommandReply run_httl(Call& call) {
  FieldArguments arguments;
  if (Refusal refusal = arguments.parse(call, 2)) return *refusal;
  if (!arguments.options.empty()) return syntax_error();
  const std::size_t count = arguments.fields.size();
  if (!call.take_room(reply_item_charge * count, count)) return call.no_room();
  const CollectionView hash{call.keys, call.words[1], Type::Hash};
  const std::int64_t unit_ms = call.name.starts_with("hp") ? 1 : 1000;
  const std::int64_t base_ms = call.name.ends_with("ttl") ? call.keys.now_ms() : 0;
  CommandReply::Array replies;
  replies.reserve(count);
  for (const std::string_view name : arguments.fields) {
    const std::optional<Element> field = hash.find_live(name, call.keys.expired_to_ms());
    if (field && field->expires()) {
      replies.push_back({(field->deadline_ms() - base_ms - 1) / unit_ms + 1});  // Rounded up.
    } else {
      replies.push_back(field_reply(field ? FieldResult::NoDeadline : FieldResult::Absent));
    }
  }
  return {std::move(replies)};
}

}  // namespace parley::kv::hashes
