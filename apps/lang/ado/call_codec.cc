// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/call_codec.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley::ado {
namespace {

enum class ResultStatus : std::uint8_t { Ok = 0, Undefined = 1, Malformed = 2 };

constexpr std::string_view call_spaces = " \t\r\n";
constexpr std::string_view malformed_call_text =
    "not applied: the call does not match a method of this object";

std::string_view without_leading_spaces(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(call_spaces), text.size()));
}

/// The identifier at the start of `text`; empty if there is none.
std::string_view leading_name(std::string_view text) {
  const auto end = std::ranges::find_if(
      text, [](char c) { return std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '_'; });
  return text.substr(0, static_cast<std::size_t>(end - text.begin()));
}

/// Splits at spaces, except inside quotes and inside brackets that belong to a value.
std::vector<std::string_view> split_call(std::string_view text) {
  std::vector<std::string_view> words;
  for (text = without_leading_spaces(text); !text.empty(); text = without_leading_spaces(text)) {
    std::size_t end = 0;
    bool is_quoted = false;
    for (int depth = 0; end < text.size(); ++end) {
      const char c = text[end];
      if (c == '"') is_quoted = !is_quoted;
      if (is_quoted) {
        if (c == '\\' && end + 1 < text.size()) ++end;
        continue;
      }
      if (std::string_view{"([{<"}.contains(c)) ++depth;
      const bool is_arrow = c == '>' && end > 0 && text[end - 1] == '-';
      if (std::string_view{")]}>"}.contains(c) && !is_arrow) --depth;
      if (depth <= 0 && call_spaces.contains(c)) break;
    }
    words.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  return words;
}

/// Takes the escape that `rest` begins with, after its backslash. nullopt: there is no such escape.
std::optional<char> take_escape(std::string_view& rest) {
  constexpr std::string_view letters = "\\\"nrt";
  constexpr std::string_view meanings = "\\\"\n\r\t";
  if (rest.empty()) return std::nullopt;
  if (const std::size_t at = letters.find(rest[0]); at != std::string_view::npos) {
    rest.remove_prefix(1);
    return meanings[at];
  }
  if (rest.size() < 3 || rest[0] != 'x') return std::nullopt;
  unsigned char byte = 0;
  const char* const end = rest.data() + 3;
  if (std::from_chars(rest.data() + 1, end, byte, 16).ptr != end) return std::nullopt;
  rest.remove_prefix(3);
  return static_cast<char>(byte);
}

/// Rewrites each string that has an escape as HEX("..."), because the lexer of sources would only
/// drop the backslash. nullopt: an escape is invalid, which is reported.
std::optional<SourceText> without_escapes(std::string_view text, Diagnostics& problems) {
  std::string out;
  for (std::size_t open = 0; (open = text.find('"')) != std::string_view::npos;) {
    std::string_view rest = text.substr(open + 1);
    std::string bytes;
    while (!rest.empty() && rest[0] != '"') {
      std::optional<char> byte = rest[0];
      rest.remove_prefix(1);
      if (byte == '\\') byte = take_escape(rest);
      if (!byte) {
        problems.error("M0191", {}, R"(expected the escape \\, \", \n, \r, \t or \xHH)");
        return std::nullopt;
      }
      bytes += *byte;
    }
    if (rest.empty()) break;  // The lexer reports the missing quote.
    const std::size_t end = text.size() - rest.size() + 1;
    if (end - open == bytes.size() + 2) {
      out += text.substr(0, end);
    } else {
      out.append(text.substr(0, open))
          .append("HEX(\"")
          .append(to_hex(view_of(bytes)))
          .append("\")");
    }
    text.remove_prefix(end);
  }
  return SourceText{"call", out.append(text)};
}

std::string first_problem(const Diagnostics& problems) {
  constexpr std::size_t size_max = 300;
  return printable(problems.sorted().front().message.substr(0, size_max));
}

/// `set(Bytes k, Bytes v)`
std::string declaration_of(const mommie::Program& program, const Signature& signature) {
  std::string text = signature.name + '(';
  for (const mommie::Slot& parameter : signature.parameters) {
    if (text.back() != '(') text += ", ";
    text.append(mommie::type_text(program, parameter.type)).append(" ").append(parameter.name);
  }
  return text + ')';
}

std::string example_call(const mommie::Program& program, const std::string& name,
                         const std::vector<mommie::Slot>& slots);

/// A value of the type, with "{n}" where any number fits.
std::string example_value(const mommie::Program& program, const mommie::Type& type) {
  using mommie::TypeKind;
  const auto argument = [&](std::size_t i) { return example_value(program, type.arguments[i]); };
  switch (type.kind) {
    case TypeKind::Bool:
      return "TRUE";
    case TypeKind::Int:
      if (type.high != mommie::Type{}.high) return std::to_string(type.high);
      return type.low <= 0 ? "{n}" : std::to_string(type.low);
    case TypeKind::Enum:
      return program.enumerations[type.index].members.front();
    case TypeKind::Record:
      return example_call(program, program.records[type.index].name,
                          program.records[type.index].fields);
    case TypeKind::Set:
      return '{' + argument(0) + '}';
    case TypeKind::Seq:
      return "<< " + argument(0) + " >>";
    case TypeKind::Option:
      return "SOME(" + argument(0) + ')';
    case TypeKind::Map:
      return '[' + argument(0) + " -> " + argument(1) + ']';
    default:  // Bytes, because the language has no Principal and no Digest.
      return "\"v{n}\"";
  }
}

std::string example_call(const mommie::Program& program, const std::string& name,
                         const std::vector<mommie::Slot>& slots) {
  std::string text = name + '(';
  for (const mommie::Slot& slot : slots) {
    text.append(text.back() == '(' ? "" : ", ").append(example_value(program, slot.type));
  }
  return text + ')';
}

void append_layout(const mommie::Program& program, const mommie::Type& type, std::string& out) {
  using mommie::TypeKind;
  out += std::to_string(static_cast<int>(type.kind));
  out += '(';
  if (type.kind == TypeKind::Int) {
    if (type.low != mommie::Type{}.low) out += std::to_string(type.low);
    out += "..";
    if (type.high != mommie::Type{}.high) out += std::to_string(type.high);
  } else if (type.kind == TypeKind::Enum) {
    for (const std::string& member : program.enumerations[type.index].members) {
      out.append(member).append(",");
    }
  } else if (type.kind == TypeKind::Record) {
    for (const mommie::Slot& field : program.records[type.index].fields) {
      out.append(field.name).append(":");
      append_layout(program, field.type, out);
    }
  }
  for (const mommie::Type& argument : type.arguments) append_layout(program, argument, out);
  out += ')';
}

}  // namespace

std::string type_layout(const mommie::Program& program, const mommie::Type& type) {
  std::string text;
  append_layout(program, type, text);
  return text;
}

std::uint64_t signature_tag(const mommie::Program& program, const Signature& signature) {
  std::string text = signature.name + ' ';
  for (const mommie::Slot& parameter : signature.parameters) {
    text += type_layout(program, parameter.type);
  }
  if (signature.result) text.append(":").append(type_layout(program, *signature.result));
  return fingerprint(view_of(text));
}

Bytes malformed_call_result() {
  return {static_cast<std::uint8_t>(ResultStatus::Malformed)};
}

Bytes result_bytes(std::uint64_t tag, ByteView value, bool is_undefined) {
  Bytes bytes;
  bytes.reserve(1 + sizeof tag + value.size());
  Writer out{bytes};
  out.u8(static_cast<std::uint8_t>(is_undefined ? ResultStatus::Undefined : ResultStatus::Ok));
  out.u64(tag);
  out.raw(value);
  return bytes;
}

CallCodec::CallCodec(std::shared_ptr<const Module> module, std::vector<Signature> signatures)
    : module_(std::move(module)), signatures_(std::move(signatures)) {
  for (const Signature& signature : signatures_) {
    tags_.push_back(signature_tag(module_->program, signature));
  }
}

std::optional<std::uint32_t> CallCodec::find(std::uint64_t tag) const {
  const auto found = std::ranges::find(tags_, tag);
  if (found == tags_.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - tags_.begin());
}

std::optional<std::uint32_t> CallCodec::find(std::string_view name) const {
  const auto found = std::ranges::find(signatures_, name, &Signature::name);
  if (found == signatures_.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - signatures_.begin());
}

Bytes CallCodec::encode_call(const DecodedCall& call) const {
  Bytes bytes;
  Writer out{bytes};
  out.u64(tags_[call.index]);
  out.bytes(call.values.front().bytes());
  const std::vector<mommie::Slot>& parameters = signatures_[call.index].parameters;
  for (std::size_t i = 0; i < parameters.size(); ++i) {
    mommie::encode(module_->program, parameters[i].type, call.values[i + 1], out);
  }
  return bytes;
}

std::optional<DecodedCall> CallCodec::decode_call(ByteView bytes) const {
  Reader in{bytes};
  const std::optional<std::uint32_t> index = find(in.u64());
  if (!index) return std::nullopt;
  DecodedCall call{.index = *index, .values = {mommie::Value{SharedBytes{in.bytes()}}}};
  for (const mommie::Slot& parameter : signatures_[*index].parameters) {
    if (in.ok()) call.values.push_back(mommie::decode(module_->program, parameter.type, in));
  }
  return in.finished(std::move(call));
}

Bytes CallCodec::encode_result(const DecodedResult& result) const {
  Bytes bytes = result_bytes(tags_[result.index], {}, result.is_undefined);
  Writer out{bytes};
  const std::optional<mommie::Type>& type = signatures_[result.index].result;
  if (type && result.value) mommie::encode(module_->program, *type, *result.value, out);
  return bytes;
}

std::optional<DecodedResult> CallCodec::decode_result(ByteView bytes) const {
  Reader in{bytes};
  const bool is_undefined = in.flag();
  const std::optional<std::uint32_t> index = find(in.u64());
  if (!in.ok() || !index) return std::nullopt;
  DecodedResult result{.index = *index, .is_undefined = is_undefined};
  if (const std::optional<mommie::Type>& type = signatures_[*index].result) {
    result.value = mommie::decode(module_->program, *type, in);
  }
  return in.finished(std::move(result));
}

std::string CallCodec::unknown_name(std::string_view name) const {
  std::vector<std::string> names;
  names.reserve(signatures_.size());
  for (const Signature& signature : signatures_) names.push_back(signature.name);
  return "expected " + listed(names) + ", found '" + printable(name.substr(0, 80)) + '\'';
}

CallSyntax::ParsedCall CallCodec::parse_words(std::span<const std::string_view> words,
                                              std::string_view caller, bool may_quote) const {
  const std::string_view name = words.empty() ? std::string_view{} : words.front();
  const std::optional<std::uint32_t> index = find(name);
  if (!index) return {.error = unknown_name(name)};
  const Signature& signature = signatures_[*index];
  const auto refuse = [&](const std::string& why) {
    return ParsedCall{.error = declaration_of(module_->program, signature) + ": " + why};
  };
  if (words.size() != signature.parameters.size() + 1) {
    return refuse("expected " + quantity(signature.parameters.size(), "argument") + ", found " +
                  std::to_string(words.size() - 1));
  }
  DecodedCall call{.index = *index, .values = {mommie::Value::text(caller)}};
  for (const mommie::Slot& parameter : signature.parameters) {
    const std::string_view word = words[call.values.size()];
    const bool is_quoted = may_quote && (word.starts_with('"') || word.starts_with("HEX(\""));
    if (parameter.type.kind == mommie::TypeKind::Bytes && !is_quoted) {
      call.values.push_back(mommie::Value::text(word));
      continue;
    }
    Diagnostics problems;
    const std::optional<SourceText> text = without_escapes(word, problems);
    std::optional<mommie::Value> value =
        text ? mommie::read_value({module_->program, {}}, parameter.type, *text, problems)
             : std::nullopt;
    if (!value) return refuse(parameter.name + ": " + first_problem(problems));
    call.values.push_back(*std::move(value));
  }
  return {.method = encode_call(call)};
}

CallSyntax::ParsedCall CallCodec::parse_text(std::string_view text) const {
  std::string_view caller = default_caller;
  text = without_leading_spaces(text);
  if (const std::string_view name = leading_name(text);
      !name.empty() && text.substr(name.size()).starts_with(':')) {
    caller = name;
    text = without_leading_spaces(text.substr(name.size() + 1));
  }
  return parse_call(text, caller);
}

CallSyntax::ParsedCall CallCodec::parse_call(std::string_view text, std::string_view caller) const {
  const std::string_view name = leading_name(text);
  if (!without_leading_spaces(text.substr(name.size())).starts_with('(')) {
    return parse_words(split_call(text), caller, true);
  }
  const std::optional<std::uint32_t> index = find(name);
  if (!index) return {.error = unknown_name(name)};
  const Signature& signature = signatures_[*index];
  const mommie::Signature only{.name = signature.name, .parameters = signature.parameters};
  Diagnostics problems;
  const std::optional<SourceText> plain = without_escapes(text, problems);
  std::optional<mommie::Call> read =
      plain ? mommie::read_call({module_->program, {}}, {&only, 1}, *plain, problems)
            : std::nullopt;
  if (!read) {
    return {.error = declaration_of(module_->program, signature) + ": " + first_problem(problems)};
  }
  read->values.insert(read->values.begin(), mommie::Value::text(caller));
  return {.method = encode_call({.index = *index, .values = std::move(read->values)})};
}

std::string CallCodec::describe_call(const DecodedCall& call) const {
  const Signature& signature = signatures_[call.index];
  return mommie::words_of(
      {module_->program, {}},
      mommie::Signature{.name = signature.name, .parameters = signature.parameters},
      mommie::Value::List(call.values.begin() + 1, call.values.end()));
}

std::string CallCodec::describe_value(const mommie::Type& type, const mommie::Value& value) const {
  return mommie::words_of({module_->program, {}}, type, value);
}

std::optional<Bytes> CallCodec::parse_method(std::string_view words) const {
  ParsedCall parsed = parse_text(words);
  if (!parsed.error.empty()) return std::nullopt;
  return std::move(parsed.method);
}

std::string CallCodec::describe(ByteView result) const {
  const std::optional<DecodedResult> decoded = decode_result(result);
  if (!decoded) return error_for_client(result);
  const std::optional<mommie::Type>& type = signatures_[decoded->index].result;
  const std::string text = type && decoded->value ? describe_value(*type, *decoded->value) : "ok";
  return decoded->is_undefined ? text + " (after an undefined expression)" : text;
}

std::vector<std::string> CallCodec::examples() const {
  std::vector<std::string> calls;
  calls.reserve(signatures_.size());
  for (const Signature& signature : signatures_) {
    calls.push_back(example_call(module_->program, signature.name, signature.parameters));
  }
  return calls;
}

std::optional<CallSyntax::ParsedCall> CallCodec::parse_client_call(
    std::span<const std::string_view> arguments, std::string_view caller) const {
  const bool is_whole_call = arguments.size() == 1 && leading_name(arguments[0]) != arguments[0];
  // The connection decides the CALLER, so such a call has no prefix.
  return is_whole_call ? parse_call(without_leading_spaces(arguments[0]), caller)
                       : parse_words(arguments, caller, false);
}

std::optional<std::string> CallCodec::value_for_client(ByteView result) const {
  const std::optional<DecodedResult> decoded = decode_result(result);
  if (!decoded) return error_for_client(result);
  const std::optional<mommie::Type>& type = signatures_[decoded->index].result;
  if (!type || !decoded->value) return std::nullopt;
  if (type->kind == mommie::TypeKind::Bytes) return std::string{text_of(decoded->value->bytes())};
  return describe_value(*type, *decoded->value);
}

std::string CallCodec::error_for_client(ByteView result) const {
  if (equal(result, malformed_call_result())) return std::string{malformed_call_text};
  const std::optional<DecodedResult> decoded = decode_result(result);
  if (!decoded) return "the result does not belong to a method of this object";
  if (!decoded->is_undefined) return {};
  return signatures_[decoded->index].name +
         " was applied, but it evaluated an undefined expression, such as a missing key or a "
         "number outside its range";
}

}  // namespace parley::ado
