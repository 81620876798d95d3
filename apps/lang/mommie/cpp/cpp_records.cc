// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/cpp/cpp_records.h"

#include <functional>

namespace parley::mommie {
namespace {

void write_enumeration(const std::string& name, const std::vector<std::string>& members,
                       CppText& out) {
  std::string text = "enum class " + name + " : std::uint32_t { ";
  for (const std::string& member : members)
    text += member + (&member == &members.back() ? " };" : ", ");
  out.line(text);
  out.blank();
}

void write_record(const Program& program, const CppNames& names, std::uint32_t number,
                  CppText& out) {
  const Record& record = program.records[number];
  const std::string& name = names.records[number];
  out.line("/// RECORD " + record.name + ", " + line_of(program, record.span) + '.');
  out.open("struct " + name);
  out.line("static constexpr StatementType statement_type{" + std::to_string(number) + "};");
  out.blank();
  write_members(record.fields, names.fields[number], CppTypes{program, names}, out);
  out.line("friend auto operator<=>(const " + name + "&, const " + name + "&) = default;");
  out.close("};");
  out.blank();
}

}  // namespace

std::string first_value(const CppTypes& types, const Type& type) {
  if (type.kind == TypeKind::Bool) return " = false";
  if (type.kind != TypeKind::Int) return "{}";
  const std::string least = types.least(type);
  return " = " + (least.empty() ? "0" : least);
}

std::string beside(const CppTypes& types, const Type& type) {
  const std::string numbers = types.numbers(type);
  return numbers.empty() ? "" : ", " + numbers;
}

void write_members(const std::vector<Slot>& slots, const std::vector<std::string>& names,
                   const CppTypes& types, CppText& out) {
  CppText visits;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const Type& type = slots[i].type;
    out.line(types.name(type) + ' ' + names[i] + first_value(types, type) + ';');
    visits.line("visit(record." + names[i] + beside(types, type) + ");");
  }
  out.blank();
  out.function("static void fields", {{"auto&", "record"}, {"auto&&", "visit"}}, "", visits);
}

CppText cpp_records(const Program& program, const CppNames& names) {
  CppText out;
  for (std::size_t i = 0; i < program.enumerations.size(); ++i) {
    write_enumeration(names.enumerations[i], names.members[i], out);
  }
  std::vector<bool> done(program.records.size());
  // A record never contains itself, however deep.
  const std::function<void(std::uint32_t)> write = [&](std::uint32_t number) {
    if (done[number]) return;
    done[number] = true;
    const std::function<void(const Type&)> write_parts = [&](const Type& type) {
      if (type.kind == TypeKind::Record) write(type.index);
      if (type.kind == TypeKind::Digest) return;
      for (const Type& argument : type.arguments) write_parts(argument);
    };
    for (const Slot& field : program.records[number].fields) write_parts(field.type);
    write_record(program, names, number, out);
  };
  for (std::uint32_t number = 0; number < program.records.size(); ++number) write(number);
  return out;
}

}  // namespace parley::mommie
