// SPDX-License-Identifier: Apache-2.0
//
// What the kernel is told of a program: where the fields of its records lie, and its AUDITs.
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/plan.h"

namespace parley {
namespace {

FieldLayout layout_of(const mommie::Type& type) {
  using mommie::TypeKind;
  FieldLayout layout;
  if (type.kind != TypeKind::Digest) {
    for (const mommie::Type& part : type.arguments) layout.parts.push_back(layout_of(part));
  }
  switch (type.kind) {
    case TypeKind::Bool:
      layout.form = FieldLayout::Form::Flag;
      break;
    case TypeKind::Bytes:
    case TypeKind::Digest:
      layout.form = FieldLayout::Form::Text;
      break;
    case TypeKind::Record:
      layout.form = FieldLayout::Form::Record;
      layout.record = mommie::statement_type(type.index);
      break;
    case TypeKind::Set:
    case TypeKind::Seq:
    case TypeKind::Map:
      layout.form = FieldLayout::Form::List;
      break;
    case TypeKind::Option:
      layout.form = FieldLayout::Form::Option;
      break;
    case TypeKind::Int:
    case TypeKind::Principal:
    case TypeKind::Enum:
    case TypeKind::Unknown:
      layout.form = FieldLayout::Form::Number;
      break;
  }
  return layout;
}

void mark_referred(const FieldLayout& field, std::vector<bool>& referred) {
  if (field.form == FieldLayout::Form::Record) referred[field.record.value] = true;
  for (const FieldLayout& part : field.parts) mark_referred(part, referred);
}

AuditRule rule_of(const mommie::Audit& audit) {
  AuditRule rule{.name = audit.name, .type = mommie::statement_type(audit.record)};
  for (const std::uint32_t part : audit.key) {
    if (part == mommie::nowhere) {
      rule.by_issuer = true;
    } else {
      rule.fields.push_back(part);
    }
  }
  return rule;
}

}  // namespace

std::shared_ptr<const ProgramLayout> program_layout(const mommie::Program& program) {
  auto layout = std::make_shared<ProgramLayout>();
  layout->referred.resize(program.records.size());
  for (const mommie::Record& record : program.records) {
    std::vector<FieldLayout>& fields = layout->records.emplace_back();
    layout->names.push_back(record.name);
    for (const mommie::Slot& field : record.fields) {
      fields.push_back(layout_of(field.type));
      mark_referred(fields.back(), layout->referred);
    }
  }
  for (const mommie::Audit& audit : program.audits) layout->audits.push_back(rule_of(audit));
  return layout;
}

}  // namespace parley
