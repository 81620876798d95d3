// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/default_config.h"

#include <charconv>

#include "apps/text/units.h"

namespace parley {
namespace {

std::optional<std::int64_t> parse_integer(std::string_view text) {
  std::int64_t number = 0;
  const char* last = text.data() + text.size();
  const auto [end, status] = std::from_chars(text.data(), last, number);
  if (status != std::errc{} || end != last) return std::nullopt;
  return number;
}

std::optional<std::int64_t> parse_number(parley_field_type type, std::string_view text) {
  if (type == PARLEY_FIELD_SIZE) return parse_size(text);
  if (type == PARLEY_FIELD_INT) return parse_integer(text);
  const std::optional<Duration> duration = parse_duration(text);
  return duration ? std::optional{duration->count()} : std::nullopt;
}

PrincipalSet first_three() {
  return {PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
}

ConfigValue number_value(parley_field_type type, std::int64_t number) {
  if (type == PARLEY_FIELD_DURATION) return Duration{number};
  return number;
}

/// What stands in for a required field, which has no default.
ConfigValue placeholder(const parley_field& field) {
  switch (field.type) {
    case PARLEY_FIELD_BOOL:
      return false;
    case PARLEY_FIELD_STRING:
      return std::string{};
    case PARLEY_FIELD_GROUP:
      return first_three();
    case PARLEY_FIELD_INT:
    case PARLEY_FIELD_SIZE:
    case PARLEY_FIELD_DURATION:
      break;
  }
  return number_value(field.type, field.min);
}

}  // namespace

std::optional<ConfigValue> field_value(const parley_field& field, std::string_view text) {
  switch (field.type) {
    case PARLEY_FIELD_BOOL:
      if (text != "true" && text != "false") return std::nullopt;
      return text == "true";
    case PARLEY_FIELD_STRING:
      return std::string{text};
    case PARLEY_FIELD_GROUP:
      // Nobody or everybody: all that a deployment understands without its own groups.
      if (!text.empty() && text != "*") return std::nullopt;
      return first_three();
    case PARLEY_FIELD_INT:
    case PARLEY_FIELD_SIZE:
    case PARLEY_FIELD_DURATION:
      break;
  }
  const auto number = parse_number(field.type, text);
  if (!number) return std::nullopt;
  const bool bounded = field.min != field.max;
  if (bounded && (*number < field.min || *number > field.max)) return std::nullopt;
  return number_value(field.type, *number);
}

Config default_config(const parley_plugin& plugin) {
  std::map<std::string, ConfigValue, std::less<>> values;
  for (std::uint32_t i = 0; i < plugin.fields_count; ++i) {
    const parley_field& field = plugin.fields[i];
    std::optional<ConfigValue> value;
    if (field.required == 0 && field.default_value != nullptr) {
      value = field_value(field, field.default_value);
    }
    values.insert_or_assign(field.name, value ? *value : placeholder(field));
  }
  return Config{std::move(values)};
}

Config config_for_four(const parley_plugin& plugin) {
  auto values = default_config(plugin).values();
  const PrincipalSet last{PrincipalId{3}};
  for (std::uint32_t i = 0; i < plugin.fields_count; ++i) {
    const parley_field& field = plugin.fields[i];
    if (field.type != PARLEY_FIELD_GROUP || field.min == field.max) continue;
    values[field.name] = field.max == 1 ? last : first_three() | last;
  }
  return Config{std::move(values)};
}

}  // namespace parley
