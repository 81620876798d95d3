// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/settings.h"

#include <algorithm>
#include <array>

#include "plugins/object/kv/commands.h"

namespace parley::kv {
namespace {

/// The index is stored, so a new policy goes at the end.
constexpr std::array eviction_policies = std::to_array<EvictionPolicy>({
    {"noeviction", EvictionOrder::Random, false},
    {"allkeys-lru", EvictionOrder::Recency, false},
    {"allkeys-lfu", EvictionOrder::Frequency, false},
    {"allkeys-random", EvictionOrder::Random, false},
    {"volatile-lru", EvictionOrder::Recency, true},
    {"volatile-lfu", EvictionOrder::Frequency, true},
    {"volatile-random", EvictionOrder::Random, true},
    {"volatile-ttl", EvictionOrder::Deadline, true},
});

struct SettingSpec {
  std::string_view name;
  std::uint64_t initial;
  std::uint64_t min;
  std::uint64_t max;
  bool is_size = false;
  std::uint32_t since = 1;  ///< Under an earlier cluster version the setting is unknown.

  /// The default of a size is 0, which derives it from the quota.
  bool allows(std::uint64_t value) const {
    return value == initial || (value >= min && value <= max);
  }
};

/// Indexed by Setting. Changing a row needs a new cluster version.
constexpr std::array setting_specs = std::to_array<SettingSpec>({
    {"notify-keyspace-events", 0, 0, 2 * bit_of(EventClass::Keyevent) - 1},
    {"script-max-effects", 0, 64 << 10, 64 << 20, true},
    {"script-max-instructions", 1'000'000'000, 100'000, 1'000'000'000'000},
    {"script-max-memory", 0, 1 << 20, std::uint64_t{4} << 30, true},
    {"script-max-milliseconds", 3'000, 10, 60'000},
    {"maxmemory-databases", 0, 0, (1U << databases_count) - 1, false, version_with_eviction},
    {"maxmemory-policy", 0, 0, eviction_policies.size() - 1, false, version_with_eviction},
});

const SettingSpec& spec_of_setting(Setting setting) {
  return setting_specs[static_cast<std::size_t>(setting)];
}

std::optional<Setting> setting_named(std::string_view name, std::uint32_t cluster_version) {
  for (std::size_t i = 0; i < setting_specs.size(); ++i) {
    if (is_word(name, setting_specs[i].name) && setting_specs[i].since <= cluster_version)
      return static_cast<Setting>(i);
  }
  return std::nullopt;
}

/// Reads a list such as `1,2`.
std::optional<std::uint64_t> parse_database_list(std::string_view list) {
  std::uint64_t bits = 0;
  for (std::size_t begin = 0; !list.empty() && begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    const auto number =
        static_cast<std::size_t>(parse_integer(list.substr(begin, end - begin)).value_or(-1));
    if (number >= databases_count) return std::nullopt;
    bits |= std::uint64_t{1} << number;
    begin = end + 1;
  }
  return bits;
}

std::optional<std::uint64_t> parse_eviction_policy(std::string_view word) {
  for (std::size_t i = 0; i < eviction_policies.size(); ++i) {
    if (is_word(word, eviction_policies[i].name)) return i;
  }
  return std::nullopt;
}

std::string print_setting(Setting setting, std::uint64_t value) {
  if (setting == Setting::KeyspaceEvents) return print_event_classes(value);
  if (setting == Setting::CachePolicy) return std::string{eviction_policies[value].name};
  if (setting != Setting::CacheDatabases) return std::to_string(value);
  std::string list;
  for (std::size_t number = 0; number < databases_count; ++number) {
    if ((value >> number & 1U) != 0) list += (list.empty() ? "" : ",") + std::to_string(number);
  }
  return list;
}

std::string expected_values_of(Setting setting) {
  if (setting == Setting::KeyspaceEvents) return "letters of 'Ag$lshzxetdnKE'";
  if (setting == Setting::CacheDatabases) return "numbers from 0 to 15, separated by commas";
  const SettingSpec& spec = spec_of_setting(setting);
  if (setting != Setting::CachePolicy)
    return std::to_string(spec.min) + ".." + std::to_string(spec.max);
  std::string names;
  for (const EvictionPolicy& policy : eviction_policies)
    names.append(names.empty() ? "one of " : ", ").append(policy.name);
  return names;
}

/// Redis applies a policy to all databases, which here would put durable data at risk.
bool has_policy_without_databases(const Settings& settings) {
  return settings.get(Setting::CachePolicy) != 0 && !settings.has_caches();
}

std::optional<std::uint64_t> parse_setting(Setting setting, std::string_view word) {
  if (setting == Setting::KeyspaceEvents) return parse_event_classes(word);
  if (setting == Setting::CacheDatabases) return parse_database_list(word);
  if (setting == Setting::CachePolicy) return parse_eviction_policy(word);
  const SettingSpec& spec = spec_of_setting(setting);
  const std::string_view unit = spec.is_size && word.size() > 2 ? word.substr(word.size() - 2) : "";
  const int shift = is_word(unit, "kb")   ? 10
                    : is_word(unit, "mb") ? 20
                    : is_word(unit, "gb") ? 30
                                          : 0;
  if (shift > 0) word.remove_suffix(unit.size());
  const auto number = static_cast<std::uint64_t>(parse_integer(word).value_or(-1));
  if (number > spec.max || !spec.allows(number << shift)) return std::nullopt;
  return number << shift;
}

CommandReply invalid_setting(Setting setting, const std::string& why) {
  return error("CONFIG SET failed (possibly related to argument '" +
               std::string{spec_of_setting(setting).name} + "') - " + why);
}

}  // namespace

std::uint64_t Settings::get(Setting setting) const {
  const SettingSpec& spec = spec_of_setting(setting);
  const Entry* const entry = entries_.find(0, spec.name);
  return entry == nullptr ? spec.initial : entry->version();
}

void Settings::set(Setting setting, std::uint64_t value) {
  const SettingSpec& spec = spec_of_setting(setting);
  entries_.erase(0, spec.name);
  if (value != spec.initial) entries_.put(0, EntryPointer::make(spec.name, {}, value));
  event_classes_ = get(Setting::KeyspaceEvents);
  policy_ = static_cast<std::uint32_t>(get(Setting::CachePolicy));
  caches_ = policy_ == 0 ? 0 : static_cast<std::uint32_t>(get(Setting::CacheDatabases));
}

const EvictionPolicy& Settings::eviction_policy() const {
  return eviction_policies[policy_];
}

Settings Settings::with_caches_of(const Settings& other) const {
  Settings copy = *this;
  for (const Setting setting : {Setting::CacheDatabases, Setting::CachePolicy})
    copy.set(setting, other.get(setting));
  return copy;
}

bool Settings::append(std::string_view name, std::uint64_t value, std::uint32_t cluster_version) {
  const std::optional<Setting> setting = setting_named(name, cluster_version);
  if (!setting || entries_.lower_bound(0, name)) return false;
  const SettingSpec& spec = spec_of_setting(*setting);
  if (name != spec.name || value == spec.initial || !spec.allows(value)) return false;
  set(*setting, value);
  return !has_policy_without_databases(*this);
}

CommandReply run_parley_settings(Call& call) {
  CommandReply::Map all;
  for (std::size_t i = 0; i < setting_specs.size(); ++i) {
    if (setting_specs[i].since > call.state.cluster_version) continue;
    const auto setting = static_cast<Setting>(i);
    const std::string text = print_setting(setting, call.state.settings.get(setting));
    if (!call.take_room(setting_specs[i].name.size() + text.size(), 4)) return call.no_room();
    all.emplace_back(text_reply(setting_specs[i].name), text_reply(text));
  }
  return {std::move(all)};
}

CommandReply run_parley_configure(Call& call) {
  if (call.words.size() % 2 == 0) return syntax_error();
  Settings changed = call.state.settings;
  for (Words rest = call.words.subspan(1); !rest.empty(); rest = rest.subspan(2)) {
    const std::optional<Setting> setting = setting_named(rest[0], call.state.cluster_version);
    if (!setting)
      return error("Unknown option or number of arguments for CONFIG SET - '" + printable(rest[0]) +
                   "'");
    const std::optional<std::uint64_t> value = parse_setting(*setting, rest[1]);
    if (!value) {
      return invalid_setting(*setting, "expected " + expected_values_of(*setting) + ", found '" +
                                           printable(rest[1]) + "'");
    }
    changed.set(*setting, *value);
  }
  if (has_policy_without_databases(changed)) {
    return invalid_setting(Setting::CachePolicy,
                           "a policy other than noeviction needs the databases that are caches, as "
                           "in CONFIG SET maxmemory-databases 1 maxmemory-policy allkeys-lru");
  }
  call.state.settings = std::move(changed);
  return ok_reply();
}

}  // namespace parley::kv
