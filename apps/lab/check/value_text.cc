// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/value_text.h"

#include <algorithm>
#include <span>

#include "apps/text/json_writer.h"

namespace parley::mommie::check {
namespace {

class Words {
 public:
  Words(const Program& program, const Test& test) : program_(program), test_(test) {}

  std::string text(const Type& type, const Value& value) const {
    const auto number = static_cast<std::size_t>(value.number());
    switch (type.kind) {
      case TypeKind::Bool:
        return value.truth() ? "TRUE" : "FALSE";
      case TypeKind::Int:
        return std::to_string(value.number());
      case TypeKind::Bytes:
        return value.is_list() ? term(value) : quoted(value);
      case TypeKind::Principal:
        return number < test_.principals.size() ? test_.principals[number] : "?";
      case TypeKind::Enum:
        return program_.enumerations[type.index].members[number];
      case TypeKind::Record:
        return record(type.index, value, {});
      case TypeKind::Set:
        return '{' + members(type, value) + '}';
      case TypeKind::Seq:
        return "<<" + members(type, value) + ">>";
      case TypeKind::Option:
        return value.list().empty() ? "NONE" : "SOME(" + members(type, value) + ')';
      case TypeKind::Map: {
        std::string pairs;
        for (const Value& pair : value.list()) {
          pairs += (pairs.empty() ? "" : ", ") + text(type.arguments[0], pair.list()[0]) + ": " +
                   text(type.arguments[1], pair.list()[1]);
        }
        return '{' + pairs + '}';
      }
      case TypeKind::Digest:
        return value.is_list() ? "DIGEST(" + members(type, value) + ')' : "DIGEST(?)";
      case TypeKind::Unknown:
        break;
    }
    return "?";
  }

  /// `any`: fields that are not told, ascending.
  std::string record(std::uint32_t number, const Value& value,
                     const std::vector<std::uint32_t>& any) const {
    const Record& record = program_.records[number];
    std::string list;
    for (std::uint32_t i = 0; i < record.fields.size(); ++i) {
      const bool told = !std::binary_search(any.begin(), any.end(), i);
      list += i == 0 ? "" : ", ";
      list += told ? text(record.fields[i].type, value.list()[i]) : "ANY";
    }
    return record.name + '(' + list + ')';
  }

 private:
  static std::string quoted(const Value& value) {
    return json_quoted(text_of(value.bytes().view()));
  }

  /// What an EXTERNAL function of the model gave: its name and arguments.
  std::string term(const Value& value) const {
    if (value.list().empty()) return "?";
    const std::string name{text_of(value.list().front().bytes().view())};
    const std::span<const Value> arguments = std::span{value.list()}.subspan(1);
    for (const Role& role : program_.roles) {
      for (const Signature& function : role.functions) {
        if (function.name != name || function.parameters.size() != arguments.size()) continue;
        std::vector<Type> types;
        for (const Slot& parameter : function.parameters) types.push_back(parameter.type);
        return name + '(' + listed(arguments, types) + ')';
      }
    }
    return name + "(?)";
  }

  std::string members(const Type& type, const Value& value) const {
    return listed(value.list(), std::vector<Type>(value.list().size(), type.arguments.front()));
  }

  std::string listed(std::span<const Value> values, const std::vector<Type>& types) const {
    std::string list;
    for (std::size_t i = 0; i < values.size() && i < types.size(); ++i) {
      list += (i == 0 ? "" : ", ") + text(types[i], values[i]);
    }
    return list;
  }

  const Program& program_;
  const Test& test_;
};

}  // namespace

std::string value_text(const Program& program, const Test& test, const Type& type,
                       const Value& value) {
  return Words{program, test}.text(type, value);
}

std::string fields_text(const Program& program, const Test& test, const Type& type,
                        const Value& record) {
  const std::vector<Slot>& fields = program.records[type.index].fields;
  std::string text = program.records[type.index].name + '(';
  for (std::size_t i = 0; i < fields.size(); ++i) {
    text.append(i == 0 ? "" : ", ").append(fields[i].name).append(": ");
    text += value_text(program, test, fields[i].type, record.list()[i]);
  }
  return text + ')';
}

std::string agreed_text(const Program& program, const Test& test, const Pattern& pattern,
                        const Value& record) {
  return Words{program, test}.record(pattern.record, record, pattern.any_fields);
}

}  // namespace parley::mommie::check
