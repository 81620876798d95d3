// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/words.h"

#include <algorithm>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/front/token.h"
#include "apps/text/suggestion.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley::mommie {
namespace {

std::string bytes_words(const SharedBytes& bytes) {
  const std::string_view text = text_of(bytes);
  if (!is_printable(text)) return "HEX(\"" + to_hex(bytes) + "\")";
  std::string words = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') words += '\\';
    words += c;
  }
  return words + '"';
}

std::string name_of(std::span<const std::string> names, std::int64_t number) {
  const auto position = static_cast<std::size_t>(number);
  return position < names.size() ? names[position] : '#' + std::to_string(number);
}

/// Several values between brackets.
template <class Words>
std::string between(std::string open, const Value::List& members, std::string_view close,
                    Words&& words) {
  for (std::size_t i = 0; i < members.size(); ++i) {
    const std::string member = words(members[i], i);
    if (i > 0) open += ", ";
    if (i == 0 && member.starts_with('-')) open += ' ';  // "<-" is a word of its own.
    open += member;
  }
  return open.append(close);
}

std::optional<Bytes> bytes_of_hex(std::string_view digits) {
  constexpr std::string_view alphabet = "0123456789abcdef";
  Bytes bytes;
  if (digits.size() % 2 != 0) return std::nullopt;
  for (std::size_t i = 0; i < digits.size(); i += 2) {
    const std::size_t high = alphabet.find(digits[i]);
    const std::size_t low = alphabet.find(digits[i + 1]);
    if (high == std::string_view::npos || low == std::string_view::npos) return std::nullopt;
    bytes.push_back(static_cast<std::uint8_t>(high * 16 + low));
  }
  return bytes;
}

/// Reads what is expected, type by type; the first fault ends it.
class ValueReader {
 public:
  ValueReader(const Vocabulary& vocabulary, const SourceText& text, Diagnostics& diagnostics)
      : vocabulary_(vocabulary),
        program_(vocabulary.program),
        diagnostics_(diagnostics),
        tokens_(tokenize(text, diagnostics).tokens),
        failed_(diagnostics.has_errors()) {}

  Value value(const Type& type) {
    static const std::vector<std::string> truths = {"FALSE", "TRUE"};
    if (failed_) return {};
    switch (type.kind) {
      case TypeKind::Bool:
        return Value{one_of(truths, type)};
      case TypeKind::Int:
        return number(type);
      case TypeKind::Bytes:
        return bytes(type);
      case TypeKind::Principal:
        return Value{one_of(vocabulary_.principals, type)};
      case TypeKind::Enum:
        return Value{one_of(program_.enumerations[type.index].members, type)};
      case TypeKind::Record:
        return record(type);
      case TypeKind::Set:
        return Value::set(members(type, "{", "}"));
      case TypeKind::Seq:
        return sequence(type);
      case TypeKind::Map:
        return map(type);
      case TypeKind::Option:
        return option(type);
      case TypeKind::Digest:
        return digest(type);
      case TypeKind::Unknown:
        break;
    }
    return fail(type);
  }

  std::optional<Call> call(std::span<const Signature> signatures) {
    Token name = take();
    // A node that plays several roles tells their inputs apart as Role.input.
    if (accept(".")) name.text += '.' + take().text;
    const auto found = std::find_if(signatures.begin(), signatures.end(),
                                    [&](const Signature& one) { return one.name == name.text; });
    if (found == signatures.end()) {
      std::vector<std::string> names;
      for (const Signature& one : signatures) names.push_back(one.name);
      if (!failed_) {
        Diagnostic& error = diagnostics_.error(
            "M0190", name.span,
            names.empty() ? "the program has no such input or output"
                          : "expected " + listed(names) + ", found '" + printable(name.text) + "'");
        error.suggest(did_you_mean(name.text, names));
      }
      return std::nullopt;
    }
    Call call{.index = static_cast<std::uint32_t>(found - signatures.begin())};
    expect("(");
    for (const Slot& parameter : found->parameters) {
      if (!call.values.empty()) expect(",");
      call.values.push_back(value(parameter.type));
    }
    expect(")");
    if (!finish()) return std::nullopt;
    return call;
  }

  /// Whether all was right and nothing is left over.
  bool finish() {
    if (!failed_ && peek().kind != TokenKind::End) report("nothing more");
    return !failed_;
  }

 private:
  const Token& peek() const { return tokens_[at_]; }
  const Token& take() {
    const Token& token = tokens_[at_];
    if (at_ + 1 < tokens_.size()) ++at_;
    return token;
  }
  bool accept(std::string_view text) {
    if (failed_ || !peek().is(text)) return false;
    take();
    return true;
  }
  void expect(std::string_view text) {
    if (!accept(text) && !failed_) report("'" + std::string{text} + "'");
  }
  void report(const std::string& expected) {
    failed_ = true;
    Token found = peek();
    if (found.is("-") && tokens_[at_ + 1].kind == TokenKind::Integer) {
      found.text += tokens_[at_ + 1].text;
      found.span.end = tokens_[at_ + 1].span.end;
    }
    diagnostics_.error("M0191", found.span,
                       "expected " + expected + ", found " +
                           (found.kind == TokenKind::End    ? std::string{"the end"}
                            : found.kind == TokenKind::Text ? "a string"
                                                            : "'" + printable(found.text) + "'"));
  }
  Value fail(const Type& type) {
    if (!failed_) report("a value of type " + type_text(program_, type));
    return {};
  }

  /// The position of the next word among the names; names that are no words stand in quotes.
  std::int64_t one_of(std::span<const std::string> names, const Type& type) {
    const auto found = std::find(names.begin(), names.end(), peek().text);
    const bool word = peek().kind != TokenKind::Symbol && peek().kind != TokenKind::End;
    if (!word || found == names.end()) {
      if (!failed_) {
        report(names.empty() ? "a value of type " + type_text(program_, type) : listed(names));
      }
      return 0;
    }
    take();
    return found - names.begin();
  }

  Value number(const Type& type) {
    const bool negative = peek().is("-");
    const Token& written = tokens_[negative ? at_ + 1 : at_];
    if (written.kind != TokenKind::Integer) return fail(type);
    const std::int64_t digits = std::stoll(written.text);
    const Value value{negative ? -digits : digits};
    if (clamped(type, value)) return fail(type);
    accept("-");
    take();
    return value;
  }

  Value bytes(const Type& type) {
    if (peek().kind == TokenKind::Text) return Value::text(take().text);
    if (peek().text != "HEX") return fail(type);
    take();
    expect("(");
    const std::optional<Bytes> bytes =
        peek().kind == TokenKind::Text ? bytes_of_hex(peek().text) : std::nullopt;
    if (!bytes) {
      if (!failed_) report("an even number of hexadecimal digits (0-9, a-f) in quotes");
      return {};
    }
    take();
    expect(")");
    return Value{SharedBytes{*bytes}};
  }

  Value digest(const Type& type) {
    if (peek().text != "HEX") return fail(type);
    const std::size_t begin = at_;
    Value given = bytes(type);
    if (failed_ || given.bytes().size() == sizeof(Digest)) return given;
    at_ = begin + 2;
    report("64 hexadecimal digits");
    return {};
  }

  Value record(const Type& type) {
    const Record& declared = program_.records[type.index];
    if (peek().text != declared.name) return fail(type);
    take();
    expect("(");
    Value::List fields;
    for (const Slot& field : declared.fields) {
      if (!fields.empty()) expect(",");
      fields.push_back(value(field.type));
    }
    expect(")");
    return Value{std::move(fields)};
  }

  Value::List members(const Type& type, std::string_view open, std::string_view close) {
    Value::List list;
    expect(open);
    while (!failed_ && !accept(close)) {
      if (!list.empty()) expect(",");
      list.push_back(value(type.arguments.front()));
    }
    return list;
  }

  Value sequence(const Type& type) {
    expect("<");
    Value::List list = members(type, "<", ">");
    expect(">");
    return Value{std::move(list)};
  }

  Value map(const Type& type) {
    Value map{Value::List{}};
    expect("[");
    while (!failed_ && !accept("]")) {
      if (!map.list().empty()) expect(",");
      const Value key = value(type.arguments[0]);
      expect("->");
      put_pair(map, key, value(type.arguments[1]));
    }
    return map;
  }

  Value option(const Type& type) {
    if (accept("NONE")) return Value{Value::List{}};
    if (peek().text != "SOME") return fail(type);
    take();
    expect("(");
    Value held{Value::List{value(type.arguments.front())}};
    expect(")");
    return held;
  }

  const Vocabulary& vocabulary_;
  const Program& program_;
  Diagnostics& diagnostics_;
  std::vector<Token> tokens_;
  std::size_t at_ = 0;
  bool failed_;
};

}  // namespace

std::string words_of(const Vocabulary& vocabulary, const Type& type, const Value& value) {
  const Program& program = vocabulary.program;
  const auto member = [&](const Value& one, std::size_t /*place*/) {
    return words_of(vocabulary, type.arguments.front(), one);
  };
  switch (type.kind) {
    case TypeKind::Unknown:
      return "?";
    case TypeKind::Bool:
      return value.truth() ? "TRUE" : "FALSE";
    case TypeKind::Int:
      return std::to_string(value.number());
    case TypeKind::Bytes:
      return bytes_words(value.bytes());
    case TypeKind::Principal:
      return name_of(vocabulary.principals, value.number());
    case TypeKind::Enum:
      return name_of(program.enumerations[type.index].members, value.number());
    case TypeKind::Record: {
      const Record& record = program.records[type.index];
      return between(record.name + '(', value.list(), ")", [&](const Value& one, std::size_t i) {
        return words_of(vocabulary, record.fields[i].type, one);
      });
    }
    case TypeKind::Set:
      return between("{", value.list(), "}", member);
    case TypeKind::Seq:
      return between("<<", value.list(), ">>", member);
    case TypeKind::Map:
      return between("[", value.list(), "]", [&](const Value& pair, std::size_t /*place*/) {
        return words_of(vocabulary, type.arguments[0], pair.list()[0]) + " -> " +
               words_of(vocabulary, type.arguments[1], pair.list()[1]);
      });
    case TypeKind::Option:
      return value.list().empty() ? "NONE" : between("SOME(", value.list(), ")", member);
    case TypeKind::Digest:
      // A model keeps the value in the place of its digest.
      return value.is_list() ? between("DIGEST(", value.list(), ")", member)
                             : "HEX(\"" + to_hex(value.bytes()) + "\")";
  }
  return {};
}

std::string words_of(const Vocabulary& vocabulary, const Signature& signature,
                     const Value::List& values) {
  return between(signature.name + '(', values, ")", [&](const Value& one, std::size_t i) {
    return words_of(vocabulary, signature.parameters[i].type, one);
  });
}

std::string words_of(const Vocabulary& vocabulary, StatementType type, ByteView record) {
  if (type.value < vocabulary.program.records.size()) {
    const Type of_record{.kind = TypeKind::Record, .index = type.value};
    Reader in{record};
    const Value value = decode(vocabulary.program, of_record, in);
    if (in.finished()) return words_of(vocabulary, of_record, value);
  }
  return "record " + std::to_string(type.value) + " HEX(\"" + to_hex(record) + "\")";
}

std::string words_of(const Vocabulary& vocabulary, std::span<const Signature> ports, PortId port,
                     ByteView values) {
  if (port.value >= ports.size()) {
    return "port " + std::to_string(port.value) + " HEX(\"" + to_hex(values) + "\")";
  }
  const Signature& signature = ports[port.value];
  const auto decoded = decode_values(vocabulary.program, signature.parameters, values);
  return decoded ? words_of(vocabulary, signature, *decoded)
                 : signature.name + "(HEX(\"" + to_hex(values) + "\"))";
}

std::optional<Value> read_value(const Vocabulary& vocabulary, const Type& type,
                                const SourceText& text, Diagnostics& diagnostics) {
  ValueReader reader{vocabulary, text, diagnostics};
  Value value = reader.value(type);
  if (!reader.finish()) return std::nullopt;
  return value;
}

std::optional<Call> read_call(const Vocabulary& vocabulary, std::span<const Signature> signatures,
                              const SourceText& text, Diagnostics& diagnostics) {
  return ValueReader{vocabulary, text, diagnostics}.call(signatures);
}

}  // namespace parley::mommie
