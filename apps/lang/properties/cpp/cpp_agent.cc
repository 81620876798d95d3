// SPDX-License-Identifier: Apache-2.0
//
// What an agent says and learns: the parts that follow from a protocol's properties and flows.
#include "apps/lang/properties/cpp/cpp_agent.h"

#include <algorithm>

#include "apps/lang/cpp/cpp_plugin.h"
#include "apps/lang/properties/fingerprint.h"
#include "apps/lang/properties/front/analyze.h"

namespace parley::properties {
namespace {

std::string list_of(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

std::string methods_text(const std::vector<Method>& methods) {
  std::string text;
  for (const Method& method : methods) {
    std::vector<std::string> types;
    for (const Slot& parameter : method.parameters) {
      types.push_back(cpp_literal(interface_type(parameter.type)));
    }
    text += (text.empty() ? "" : ", ") + std::string{"{.name = "} + cpp_literal(method.name) +
            ", .parameters = {" + list_of(types) + "}}";
  }
  return '{' + text + '}';
}

/// What a flow brings, or what is announced of it.
std::string flow_type(const Flow& flow, const Property& property) {
  const std::string entries = cpp_entries_type(property);
  if (flow.erase) return "Offer<" + entries + '>';
  const bool by_member = flow.kind == FlowKind::Peer || flow.kind == FlowKind::Peers;
  return by_member ? "ByMember<" + entries + '>' : entries;
}

std::string attributes_text(const Flow& flow) {
  std::string text;
  const auto add = [&](bool has, std::string_view word) {
    if (has) text += (text.empty() ? "" : ", ") + std::string{word};
  };
  add(flow.mono != Mono::None, "mono");
  add(flow.all, "all");
  add(flow.strict, "strict");
  add(flow.quorum, "quorum");
  add(flow.erase, "erase");
  return text.empty() ? text : '[' + text + "] ";
}

}  // namespace

CppText CppAgent::write() const {
  CppText out;
  out.line("/// protocol " + protocol_.name + ", line " +
           std::to_string(protocol_.span.begin.line) + '.');
  out.open("class " + names_.type + " final : public CompiledAgent");
  out.access("public:");
  describe(out);
  contribution(out);
  constructor(out);
  start(out);
  inputs(out);
  contribute(out);
  learn(out);
  take(out);
  announce(out);
  keep(out);
  encode(out);
  out.line("std::unique_ptr<Agent> clone() const override { return std::make_unique<" +
           names_.type + ">(*this); }");
  out.blank();
  out.access("private:");
  announcement(out);
  settle(out);
  for (std::uint32_t i = 0; i < protocol_.rules.size(); ++i) rule(i, out);
  for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) tell(i, out);
  for (std::uint32_t i = 0; i < protocol_.bindings.size(); ++i) binding(i, out);
  conditions(out);
  members(out);
  out.close("};");
  out.blank();
  return out;
}

std::string CppAgent::line_of(const SourceSpan& span) const {
  const std::string line = "line " + std::to_string(span.begin.line);
  return span.source == 0 ? line : line + " of " + comment(file_name(files_[span.source]));
}

void CppAgent::remark(const std::string& name, const SourceSpan& span, CppText& out) const {
  const std::string label = name.empty() || name.starts_with("line ") ? "" : name + ", ";
  out.line("/// " + comment(label + line_of(span) + ": " +
                            source_line(files_[span.source], span.begin.line)));
}

void CppAgent::describe(CppText& out) const {
  const bool repeats = std::none_of(
      protocol_.flows.begin(), protocol_.flows.end(),
      [](const Flow& flow) { return flow.fold == Fold::Plus || flow.fold == Fold::Times; });
  out.line("static constexpr const char* protocol_name = " + cpp_literal(protocol_.name) + ';');
  out.line("static constexpr std::uint64_t fingerprint = " +
           std::to_string(fingerprint_of(protocol_)) + "ULL;");
  out.line(std::string{"static constexpr bool folds_repeatedly = "} +
           (repeats ? "true;" : "false;"));
  for (const bool calls : {false, true}) {
    out.open(std::string{"static std::vector<ProtocolMethod> "} +
             (calls ? "upcalls()" : "callbacks()"));
    out.line("return " + methods_text(calls ? protocol_.upcalls : protocol_.callbacks) + ';');
    out.close();
  }
  out.blank();
}

void CppAgent::contribution(CppText& out) const {
  out.line("/// What members contribute.");
  out.open("struct Contribution");
  for (std::size_t i = 0; i < names_.parts.size(); ++i) {
    const Channel& channel = records_.channels()[i];
    std::string entries = cpp_entries_type(protocol_.properties[channel.property]);
    if (channel.by_member) entries = "ByMember<" + entries + '>';
    const bool is_plain = channel.fold == Fold::None && !channel.all;
    out.line("Said<" + entries + (is_plain ? "" : ", " + cpp_fold(channel.fold)) +
             (channel.all ? ", true" : "") + "> " + names_.parts[i] + "{};");
  }
  out.blank();
  CppText read;
  CppText fold;
  CppText write;
  if (!names_.parts.empty()) {
    read.line("read_said(in, " + list_of(names_.parts) + ");");
    write.line("write_said(out, SIZE_MAX, " + list_of(names_.parts) + ");");
  }
  for (const std::string& part : names_.parts) {
    fold.line("fold_said(" + part + ", other." + part + ");");
  }
  out.function("void read", {{"Reader&", "in"}}, "", read);
  out.function("void fold", {{"Contribution&", "other"}}, "", fold);
  out.function("void write", {{"Writer&", "out"}}, " const", write);
  out.close("};");
  out.blank();
}

void CppAgent::announcement(CppText& out) const {
  out.line("/// What an entity announces: its properties, and what its members share.");
  out.open("struct Announcement");
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    out.line(cpp_entries_type(protocol_.properties[i]) + ' ' + names_.properties[i] + "{};");
  }
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    if (names_.shared[i].empty()) continue;
    const Flow& flow = protocol_.flows[i];
    out.line(flow_type(flow, protocol_.properties[flow.property]) + ' ' + names_.shared[i] + "{};");
  }
  out.blank();
  CppText read;
  if (!announced().empty()) read.line("read_announced(in, " + announced() + ");");
  out.function("void read", {{"Reader&", "in"}}, "", read);
  out.close("};");
  out.blank();
}

std::string CppAgent::announced() const {
  std::vector<std::string> all = names_.properties;
  for (const std::string& shared : names_.shared) {
    if (!shared.empty()) all.push_back(shared);
  }
  return list_of(all);
}

void CppAgent::constructor(CppText& out) const {
  const CppSlots none;
  CppScope scope{&names_.scope};
  CppText body;
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    const Property& property = protocol_.properties[i];
    if (!property.first) continue;
    CppBlock block{protocol_, names_, none, scope, CppBlock::Otherwise::Skip, true};
    block.line(names_.properties[i] + " = " + block.typed(*property.first) + ';');
    body.append(block.take());
    if (!names_.seen[i].empty()) body.line(names_.seen[i] + " = " + names_.properties[i] + ';');
  }
  out.open("explicit " + names_.type + "(EntityKind kind) : CompiledAgent(kind)");
  if (!body.empty()) out.line("if (kind != EntityKind::Component) return;");
  out.append(body);
  out.close();
  out.blank();
}

void CppAgent::members(CppText& out) const {
  for (std::size_t i = 0; i < protocol_.upcalls.size(); ++i) {
    out.line("static constexpr std::uint16_t " + names_.upcalls[i] + " = " + std::to_string(i) +
             ';');
  }
  out.blank();
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    const std::string type = cpp_entries_type(protocol_.properties[i]);
    out.line(type + ' ' + names_.properties[i] + "{};");
    if (!names_.seen[i].empty()) {
      out.line(type + ' ' + names_.seen[i] + "{};", "As the component saw it last.");
    }
    if (!names_.given[i].empty()) {
      out.line(type + ' ' + names_.given[i] + "{};", "What members took of it.");
    }
  }
  out.blank();
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    const std::string type = flow_type(flow, protocol_.properties[flow.property]);
    const std::string remark = attributes_text(flow) + line_of(flow.span);
    out.line(type + ' ' + names_.flows[i] + "{};", remark);
    if (!names_.shared[i].empty()) {
      out.line(type + ' ' + names_.shared[i] + "{};", "The same of its own members.");
    }
  }
  for (std::size_t i = 0; i < protocol_.delays.size(); ++i) {
    const Delay& delay = protocol_.delays[i];
    const std::string state = "Delayed<" + cpp_type(delay.type) + '>';
    out.line(
        (delay.slots.empty() ? state : "Table<" + cpp_key_type(delay.slots) + ", " + state + '>') +
        ' ' + names_.delays[i] + "{};");
  }
}

void CppAgent::contribute(CppText& out) const {
  CppText body;
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < names_.parts.size(); ++i) {
    const Channel& channel = records_.channels()[i];
    const std::string& part = names_.parts[i];
    const std::string speaks = channel.strict ? ", full)" : ")";
    if (channel.receipts) {
      body.line("const auto " + part + " = not_empty(" + names_.flows[records_.flow_of(i)] +
                ".taken);");
      parts.push_back("saying(" + part + ", has_entries(" + part + "))");
    } else {
      const std::string& property = names_.properties[channel.property];
      parts.push_back((channel.by_member ? "saying_as(self(), " : "saying(") + property + speaks);
    }
  }
  if (!parts.empty()) {
    body.line("write_said(out, surroundings_.ranges_max, " + list_of(parts) + ");");
  }
  body.line("changed_ = false;");
  out.function("void contribute", {{"bool", "full"}, {"Writer&", "out"}}, " override", body);
}

void CppAgent::learn(CppText& out) const {
  CppText body;
  body.line("Announcement now;");
  body.line("now.read(announcement);");
  body.line("if (!announcement.ok() || !is_new(version)) return;");
  body.line("bool is_news = false;");
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    const std::string& name = names_.flows[i];
    const std::string next =
        "now." + (is_shared(flow) ? names_.shared[i] : names_.properties[flow.property]);
    if (flow.kind == FlowKind::Children) continue;
    if (flow.erase) {
      body.line("is_news |= hear_offer(" + name + ", " + next + ", is_component());");
    } else {
      const bool is_guarded = flow.kind == FlowKind::Parent && guards(flow.mono);
      const std::string condition =
          "if (all_keep(" + cpp_mono(flow.mono) + ", " + name + ", " + next + ")) ";
      body.line((is_guarded ? condition : "") + "is_news |= hear(" + name + ", " + next + ");");
    }
  }
  body.line("if (is_news) settle(application);");
  out.function(
      "void learn",
      {{"Version", "version"}, {"Reader&", "announcement"}, {"Application&", "application"}},
      " override", body);

  CppText restore;
  restore.line("Announcement now;");
  restore.line("now.read(announcement);");
  restore.line("if (!announcement.ok()) return;");
  for (const auto* list : {&names_.properties, &names_.shared}) {
    for (const std::string& name : *list) {
      if (!name.empty()) restore.line(name + " = now." + name + ';');
    }
  }
  for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) {
    if (accumulates(protocol_, i)) restore.line("forget_rest(" + names_.properties[i] + ");");
  }
  restore.line("changed_ = true;");
  out.function("void restore", {{"Reader&", "announcement"}}, " override", restore);
}

void CppAgent::take_flow(std::uint32_t number, CppText& checks, CppText& takes) const {
  const Flow& flow = protocol_.flows[number];
  const std::string& part = names_.parts[records_.channel_of(number)];
  const std::string& target = is_shared(flow) ? names_.shared[number] : names_.flows[number];
  std::string said = "said." + part;
  if (is_by_member(flow) && flow.kind != FlowKind::Peer && flow.kind != FlowKind::Peers) {
    const std::string best = CppScope{&names_.scope}.claim("best_" + names_.flows[number]);
    checks.line("const auto " + best + " = " +
                (flow.fold == Fold::First ? "first_of(" + said + ");"
                                          : "most_support(" + said + ", round.members);"));
    said = best;
  }
  const std::string counts = flow.all && flow.quorum ? "is_whole && is_most"
                             : flow.all              ? "is_whole"
                             : flow.quorum           ? "is_most"
                                                     : "true";
  if (guards(flow.mono) && flow.kind != FlowKind::Peer && flow.kind != FlowKind::Peers) {
    checks.line("if (!may_take(" + cpp_mono(flow.mono) + ", " + target + ", " + said + ", " +
                counts + ")) return false;");
  }
  takes.line("changed_ |= take_over(" + target + ", " + said + ", " + counts + ");");
}

void CppAgent::take(CppText& out) const {
  CppText checks;
  CppText takes;
  for (std::uint32_t i = 0; i < protocol_.flows.size(); ++i) {
    if (protocol_.flows[i].kind != FlowKind::Parent) take_flow(i, checks, takes);
  }
  CppText rest = checks;
  rest.append(takes);
  CppText body;
  body.line("Contribution said;");
  body.line("said.read(aggregate);");
  body.line("if (!aggregate.ok()) return false;");
  if (rest.mentions("is_whole")) {
    body.line("const bool is_whole = round.contributors >= round.members;");
  }
  if (rest.mentions("is_most")) {
    body.line("const bool is_most = round.contributors > round.members / 2;");
  }
  if (!checks.empty()) body.line("// Nothing is taken over unless everything is.");
  body.append(rest);
  note_given(body);
  body.line("if (changed_) settle(application);");
  body.line("return true;");
  out.function(
      "bool take",
      {{"const Round&", "round"}, {"Reader&", "aggregate"}, {"Application&", "application"}},
      " override", body);
}

void CppAgent::note_given(CppText& out) const {
  for (std::size_t i = 0; i < names_.parts.size(); ++i) {
    const Channel& channel = records_.channels()[i];
    if (!channel.receipts) continue;
    const std::string said = "said." + names_.parts[i];
    const std::string receipts = said + ".entries";
    out.line("note_given(" + names_.given[channel.property] + ", " + receipts + ", " +
             names_.properties[channel.property] + ");");
    out.line("hand_over(" + names_.flows[records_.flow_of(i)] + ", " + receipts + ");");
    out.line("changed_ |= " + said + ".state == SaidState::Some;");
  }
}

void CppAgent::announce(CppText& out) const {
  std::vector<std::string> all = names_.properties;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (names_.given[i].empty()) continue;
    if (!protocol_.properties[i].indexes.empty()) all[i] = "not_empty(" + all[i] + ')';
    all[i] = "not_given(" + all[i] + ", " + names_.given[i] + ')';
  }
  for (const std::string& shared : names_.shared) {
    if (!shared.empty()) all.push_back(shared);
  }
  CppText body;
  if (!all.empty()) {
    body.line("write_announced(out, surroundings_.ranges_max, " + list_of(all) + ");");
  }
  body.line("changed_ = false;");
  out.function("void announce", {{"Writer&", "out"}}, " override", body);
}

void CppAgent::keep(CppText& out) const {
  std::string all;
  CppText seen;
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    const Property& property = protocol_.properties[i];
    if (!property.durable) continue;
    const std::string& name = names_.properties[i];
    all += ", Durable{" + cpp_literal(declaration_text(property)) + ", " + name + '}';
    if (!names_.seen[i].empty()) seen.line(names_.seen[i] + " = " + name + ';');
  }
  if (all.empty()) return;
  CppText write;
  write.line("write_durable(out" + all + ");");
  out.function("void keep", {{"Writer&", "out"}}, " const override", write);
  CppText read;
  read.line("read_durable(kept" + all + ");");
  read.append(seen);
  out.function("void recover", {{"Reader&", "kept"}}, " override", read);
}

void CppAgent::encode(CppText& out) const {
  std::vector<std::string> all = names_.properties;
  for (std::size_t i = 0; i < protocol_.flows.size(); ++i) {
    const Flow& flow = protocol_.flows[i];
    const std::string& name = names_.flows[i];
    if (flow.erase) {
      all.insert(all.end(), {name + ".offered", name + ".taken", names_.given[flow.property]});
    } else {
      all.push_back(name);
      if (!names_.shared[i].empty()) all.push_back(names_.shared[i]);
    }
  }
  CppText body;
  body.line(std::string{"encode_place(out, "} + (counts_time(protocol_) ? "true);" : "false);"));
  if (!all.empty()) body.line("write_announced(out, SIZE_MAX, " + list_of(all) + ");");
  for (const std::string& delay : names_.delays) body.line("write_delayed(out, " + delay + ");");
  out.function("void encode", {{"StateWriter&", "out"}}, " const override", body);
}

}  // namespace parley::properties
