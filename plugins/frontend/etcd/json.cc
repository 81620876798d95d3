// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/json.h"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "plugins/object/mvcc/wire/message.h"

namespace parley::etcd {
namespace {

using Json = nlohmann::json;

constexpr Text base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/// A nested transaction takes three levels, and etcd's limit of operations allows 128 of them.
constexpr std::size_t json_depth_max = 400;

Error bad_json(const std::string& message) {
  return {ErrorCode::BadSource, message};
}

/// The size of the JSON object at the start of the text. 0: it does not end, or is nested too
/// deeply.
std::size_t object_size(Text text) {
  std::size_t depth = 0;
  bool is_quoted = false;
  for (std::size_t at = 0; at < text.size() && depth <= json_depth_max; ++at) {
    if (text[at] == '"') is_quoted = !is_quoted;
    if (is_quoted) {
      at += text[at] == '\\' ? 1 : 0;
    } else if (text[at] == '{' || text[at] == '[') {
      ++depth;
    } else if ((text[at] == '}' || text[at] == ']') && --depth == 0) {
      return at + 1;
    }
  }
  return 0;
}

bool is_name_of(Text given, Text name) {
  if (given == name) return true;
  std::string camel;
  for (std::size_t at = 0; at < name.size(); ++at)
    camel += name[at] == '_' ? static_cast<char>(name[++at] - 'a' + 'A') : name[at];
  return given == camel;
}

/// The name of an enum's value. Empty: it has none.
Text word_of(const FieldSpec& field, std::int64_t value) {
  Text words = field.words;
  for (; value > 0 && !words.empty(); --value) words.remove_prefix(words.find(' ') + 1);
  return words.substr(0, words.find(' '));
}

std::optional<std::int64_t> number_of_json(const Json& value, const FieldSpec& field) {
  if (field.type == Type::Bool)
    return value.is_boolean() ? std::optional<std::int64_t>{value.get<bool>()} : std::nullopt;
  if (!value.is_number_integer() && !value.is_string()) return std::nullopt;
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  for (std::int64_t number = 0; !word_of(field, number).empty(); ++number) {
    if (word_of(field, number) == text) return number;
  }
  std::int64_t number = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result parsed = std::from_chars(text.data(), end, number);
  return parsed.ec == std::errc{} && parsed.ptr == end ? std::optional{number} : std::nullopt;
}

Result<std::string> message_of_object(const Json& object, Type type);

Status add_json_value(mvcc::MessageWriter& out, const FieldSpec& field, const Json& value) {
  const auto expected = [&](const char* what) {
    return bad_json(std::string{field.name} + ": expected " + what);
  };
  if (is_message(field.type)) {
    if (!value.is_object()) return expected("an object");
    const Result<std::string> inner = message_of_object(value, field.type);
    if (!inner) return inner.error();
    out.add_message(field.tag, *inner);
  } else if (field.type == Type::Bytes) {
    const auto* const text = value.get_ptr<const std::string*>();
    const std::optional<std::string> bytes = text == nullptr ? std::nullopt : from_base64(*text);
    if (!bytes) return expected("a string in base64");
    out.add_bytes(field.tag, *bytes);
  } else if (const std::optional<std::int64_t> number = number_of_json(value, field)) {
    out.add_int64(field.tag, *number);
  } else {
    return expected(field.type == Type::Bool   ? "true or false"
                    : field.type == Type::Enum ? "one of its names in upper case"
                                               : "an integer of 64 bits");
  }
  return {};
}

Result<std::string> message_of_object(const Json& object, Type type) {
  std::string message;
  mvcc::MessageWriter out{message};
  const std::span<const FieldSpec> fields = fields_of(type);
  for (auto item = object.begin(); item != object.end(); ++item) {
    const auto field = std::ranges::find_if(
        fields, [&](const FieldSpec& each) { return is_name_of(item.key(), each.name); });
    if (field == fields.end() || item->is_null()) continue;
    if (field->is_repeated && !item->is_array())
      return bad_json(std::string{field->name} + ": expected an array");
    for (std::size_t i = 0; i < (field->is_repeated ? item->size() : 1); ++i) {
      const Status added = add_json_value(out, *field, field->is_repeated ? item->at(i) : *item);
      if (!added) return added.error();
    }
  }
  return message;
}

void append_json_value(std::string& out, const FieldSpec& spec, const mvcc::Field& field) {
  const auto quote = [&](Text text) { out.append("\"").append(text).append("\""); };
  switch (spec.type) {
    case Type::Bool:
      out += "true";
      return;
    case Type::Int:
      return quote(std::to_string(field.number));
    case Type::Unsigned:
      return quote(std::to_string(static_cast<std::uint64_t>(field.number)));
    case Type::Enum:
      return quote(word_of(spec, field.number));
    case Type::Bytes:
      return quote(to_base64(field.text));
    case Type::String:
      return append_json_string(out, field.text);
    default:
      return append_json(out, field.text, spec.type);
  }
}

}  // namespace

Result<std::vector<std::string>> messages_of_json(Text body, Type type) {
  std::vector<std::string> messages;
  while (true) {
    body.remove_prefix(std::min(body.size(), body.find_first_not_of(" \t\r\n")));
    if (body.empty()) break;
    const std::size_t size = body.front() == '{' ? object_size(body) : 0;
    const Json object = Json::parse(body.substr(0, size), nullptr, false);
    if (!object.is_object()) return bad_json("expected a JSON object as the body of the request");
    Result<std::string> message = message_of_object(object, type);
    if (!message) return message.error();
    messages.push_back(std::move(*message));
    body.remove_prefix(size);
  }
  if (messages.empty()) messages.emplace_back();
  return messages;
}

void append_json(std::string& out, Text message, Type type) {
  out += '{';
  const std::size_t start = out.size();
  for (const FieldSpec& spec : fields_of(type)) {
    bool is_present = false;
    mvcc::visit_fields(message, [&](const mvcc::Field& field) {
      if (field.tag != spec.tag) return;
      if (out.size() > start) out += ',';
      if (!std::exchange(is_present, true))
        out.append("\"").append(spec.name).append(spec.is_repeated ? "\":[" : "\":");
      append_json_value(out, spec, field);
    });
    if (is_present && spec.is_repeated) out += ']';
  }
  out += '}';
}

void append_json_string(std::string& out, Text text) {
  out += Json(text).dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string to_base64(Text bytes) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  std::uint32_t bits = 0;
  int count = 0;
  for (const char byte : bytes) {
    bits = bits << 8 | static_cast<unsigned char>(byte);
    for (count += 8; count >= 6; count -= 6) text += base64_digits[bits >> (count - 6) & 63];
  }
  if (count > 0) text += base64_digits[bits << (6 - count) & 63];
  return text.append((4 - text.size() % 4) % 4, '=');
}

std::optional<std::string> from_base64(Text text) {
  text = text.substr(0, text.find_last_not_of("=\r\n") + 1);
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char digit : text) {
    // The program `base64` breaks its lines.
    if (digit == '\n' || digit == '\r') continue;
    const std::size_t value = digit == '-' ? 62 : digit == '_' ? 63 : base64_digits.find(digit);
    if (value == Text::npos) return std::nullopt;
    bits = bits << 6 | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  return count == 6 ? std::nullopt : std::optional{std::move(bytes)};
}

}  // namespace parley::etcd
