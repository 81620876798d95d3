// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/recorded_instances.h"

#include <utility>
#include "apps/checkers/trace/settings_codec.h"
#include "core/kernel/open_membership.h"

namespace parley {
namespace {

using trace_forms::read_list;
using trace_forms::read_use;
using trace_forms::write_list;
using trace_forms::write_use;

constexpr int field_depth_max = 256;
/// It takes the place of an instance number, and precedes the open membership of one program.
constexpr std::uint16_t open_members_tag = 0xFFFF;

void write_field_layouts(Writer& out, const std::vector<FieldLayout>& fields) {
  write_list(out, fields, [&](const FieldLayout& field) {
    out.u8(static_cast<std::uint8_t>(field.form));
    out.u16(field.record.value);
    write_field_layouts(out, field.parts);
  });
}

std::vector<FieldLayout> read_field_layouts(Reader& in, std::size_t types, int depth) {
  using Form = FieldLayout::Form;
  if (depth > field_depth_max) in.fail();
  return read_list(in, [&] {
    FieldLayout field{static_cast<Form>(in.u8()), StatementType{in.u16()},
                      read_field_layouts(in, types, depth + 1)};
    const bool needs_parts = field.form == Form::List || field.form == Form::Option;
    if (field.form > Form::Record || field.record.value >= types ||
        (needs_parts && field.parts.empty()))
      in.fail();
    return field;
  });
}

void write_layout(Writer& out, const ProgramLayout& layout) {
  write_list(out, layout.names, [&](const std::string& name) { out.text(name); });
  for (std::size_t type = 0; type < layout.names.size(); ++type) {
    write_field_layouts(out, layout.records[type]);
    out.flag(layout.referred[type]);
  }
  write_list(out, layout.audits, [&](const AuditRule& audit) {
    out.text(audit.name);
    out.u16(audit.type.value);
    out.flag(audit.by_issuer);
    write_list(out, audit.fields, [&](std::uint32_t field) { out.u32(field); });
  });
}

ProgramLayout read_layout(Reader& in) {
  ProgramLayout layout{.names = read_list(in, [&] { return std::string{in.text()}; })};
  const std::size_t types = layout.names.size();
  while (layout.records.size() < types) {
    layout.records.push_back(read_field_layouts(in, types, 0));
    layout.referred.push_back(in.flag());
  }
  layout.audits = read_list(in, [&] {
    AuditRule audit{std::string{in.text()}, StatementType{in.u16()}, in.flag(),
                    read_list(in, [&] { return in.u32(); })};
    const auto is_unknown = [&](std::uint32_t field) {
      return field >= layout.records[audit.type.value].size();
    };
    if (audit.type.value >= types || std::ranges::any_of(audit.fields, is_unknown)) in.fail();
    return audit;
  });
  return layout;
}

void write_object_entry(Writer& out, const ObjectEntry& object) {
  out.text(object.name);
  for (const InstanceId id : {object.instance, object.origin, object.predecessor})
    out.u16(id.value);
  for (const PluginUse* use : {&object.object, &object.backend, &object.store})
    write_use(out, *use);
  trace_forms::write_membership(out, object.membership);
  out.principals(object.clients);
  out.flag(object.has_implied_standbys);
  out.text(object.program_digest);
  write_list(out, object.wires, [&](const Wire& wire) {
    for (const std::uint16_t number : {wire.from.value, wire.to.value, wire.port.value})
      out.u16(number);
  });
  out.flag(object.layout != nullptr);
  if (object.layout != nullptr) write_layout(out, *object.layout);
}

ObjectEntry read_object_entry(Reader& in, const Deployment& file) {
  const auto count = static_cast<std::uint32_t>(file.principals.size());
  ObjectEntry object;
  object.name = in.text();
  for (InstanceId* id : {&object.instance, &object.origin, &object.predecessor})
    id->value = in.u16();
  for (PluginUse* use : {&object.object, &object.backend, &object.store})
    *use = read_use(in, count);
  object.membership = *trace_forms::read_membership(in, count);
  object.clients = in.principals(count);
  object.has_implied_standbys = in.flag();
  object.program_digest = in.text();
  object.wires = read_list(in, [&] {
    return Wire{PortId{in.u16()}, InstanceId{in.u16()}, PortId{in.u16()}};
  });
  if (in.flag()) object.layout = std::make_shared<const ProgramLayout>(read_layout(in));
  if (object.instance.value > instance_number_max) in.fail();
  if (const ObjectEntry* const same = file.object(object.instance);
      same != nullptr && same->backend.name == object.backend.name) {
    object.lineage = same->lineage;
    object.plugins = same->plugins;
  }
  return object;
}

void write_entry_names(Writer& out, const auto& entries) {
  write_list(out, entries, [&](const auto& entry) {
    out.text(entry.name);
    out.u16(entry.instance.value);
  });
}

/// Keeps the recorded entries. The replay reports an input for one that the file lacks.
template <class Entry>
void select_entries(Reader& in, std::vector<Entry>& entries) {
  const std::vector<Entry> all = std::exchange(entries, {});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const auto found = std::ranges::find(all, in.text(), &Entry::name);
    const InstanceId number{in.u16()};
    if (number.value > instance_number_max) in.fail();
    if (found != all.end()) entries.emplace_back(*found).instance = number;
  }
}

void read_open_members(Reader& in, Deployment& deployment) {
  const auto count = static_cast<std::uint32_t>(deployment.principals.size());
  const auto program = std::ranges::find(deployment.programs, in.text(), &ProgramEntry::name);
  const PrincipalSet members = in.principals(count);
  const PrincipalSet waiting = in.principals(count);
  if (program != deployment.programs.end()) set_open_members(*program, members, waiting);
}

}  // namespace

void write_instances(Writer& out, const Deployment& deployment) {
  out.varint(deployment.revision);
  out.flag(deployment.isolates_loss);
  out.principals(deployment.removed());
  write_list(out, deployment.deleted, [&](InstanceId id) { out.u16(id.value); });
  write_list(out, deployment.objects,
             [&](const ObjectEntry& object) { write_object_entry(out, object); });
  write_entry_names(out, deployment.programs);
  write_entry_names(out, deployment.dapps);
  for (const InstanceId id : deployment.founded) out.u16(id.value);
  for (const ProgramEntry& program : deployment.programs) {
    const PrincipalSet* const waiting = group_constant(program, waiting_constant);
    if (waiting == nullptr) continue;
    out.u16(open_members_tag);
    out.text(program.name);
    out.principals(program.program.config.group(components_constant));
    out.principals(*waiting);
  }
}

void read_instances(Reader& in, Deployment& deployment) {
  const auto count = static_cast<std::uint32_t>(deployment.principals.size());
  deployment.revision = in.varint();
  deployment.isolates_loss = in.flag();
  const PrincipalSet removed = in.principals(count);
  for (std::uint32_t i = 0; i < count; ++i)
    deployment.principals[i].removed = removed.contains(PrincipalId{i});
  deployment.deleted = read_list(in, [&] { return InstanceId{in.u16()}; });
  deployment.objects = read_list(in, [&] { return read_object_entry(in, deployment); });
  select_entries(in, deployment.programs);
  select_entries(in, deployment.dapps);
  deployment.founded.clear();
  while (in.ok() && in.remaining() > 0) {
    const std::uint16_t number = in.u16();
    if (number == open_members_tag) {
      read_open_members(in, deployment);
    } else {
      deployment.founded.push_back(InstanceId{number});
    }
  }
}

}  // namespace parley
