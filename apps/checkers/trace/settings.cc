// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/settings.h"

#include <utility>

#include "apps/checkers/trace/recorded_instances.h"
#include "apps/checkers/trace/settings_codec.h"

namespace parley {
namespace {

using trace_forms::read_list;
using trace_forms::read_use;
using trace_forms::write_list;
using trace_forms::write_use;

void write_scope(Writer& out, const RuleScope& scope) {
  out.principals(scope.from);
  out.principals(scope.to);
  out.flag(scope.both_ways);
  write_list(out, scope.types, [&](const std::string& type) { out.text(type); });
}

RuleScope read_scope(Reader& in, std::uint32_t principals_count) {
  return {.from = in.principals(principals_count),
          .to = in.principals(principals_count),
          .both_ways = in.flag(),
          .types = read_list(in, [&] { return std::string{in.text()}; }),
          .line = {}};
}

/// A part of the settings, which earlier releases did not write.
void write_transport(Writer& out, const DisseminationRule& rule) {
  const BatchLimits batch = rule.batch.value_or(BatchLimits{});
  out.varint(batch.count);
  out.varint(batch.bytes);
  out.varint(static_cast<std::uint64_t>(batch.delay.count()));
  out.flag(rule.compress);
  for (const DisseminationStage& stage : rule.stages) {
    out.principals(stage.target ? PrincipalSet{*stage.target} : PrincipalSet{});
    out.text(stage.target_name);
    out.flag(stage.collects);
    out.varint(static_cast<std::uint64_t>(stage.gather_wait.count()));
    out.u32(stage.quorum);
  }
}

void read_transport(Reader& in, DisseminationRule& rule, std::uint32_t principals_count) {
  const BatchLimits batch{in.varint(), in.varint(),
                          Duration{static_cast<std::int64_t>(in.varint())}};
  if (batch.count > 0) rule.batch = batch;
  rule.compress = in.flag();
  for (DisseminationStage& stage : rule.stages) {
    in.principals(principals_count).for_each([&](PrincipalId one) { stage.target = one; });
    stage.target_name = in.text();
    stage.collects = in.flag();
    stage.gather_wait = Duration{static_cast<std::int64_t>(in.varint())};
    stage.quorum = in.u32();
  }
}

}  // namespace

SharedBytes encode_settings(const Deployment& deployment) {
  return written([&](Writer& out) {
    write_list(out, deployment.principals, [&](const PrincipalEntry& one) { out.text(one.name); });
    write_list(out, deployment.objects, [&](const ObjectEntry& object) {
      out.principals(object.standby);
      out.principals(object.membership.learners);
    });
    for (const auto* rules : {&deployment.authentication, &deployment.non_repudiation}) {
      write_list(out, *rules, [&](const AuthenticationRule& rule) {
        write_scope(out, rule.scope);
        write_list(out, rule.mechanisms, [&](const PluginUse& use) { write_use(out, use); });
      });
    }
    write_list(out, deployment.dissemination, [&](const DisseminationRule& rule) {
      write_scope(out, rule.scope);
      write_list(out, rule.stages, [&](const DisseminationStage& stage) {
        write_use(out, stage.disseminator);
        out.varint(static_cast<std::uint64_t>(stage.escalate_after.count()));
      });
      out.varint(rule.nested_below);
    });
    out.varint(deployment.key_epoch);
    out.varint(deployment.limits.publications);
    for (const DisseminationRule& rule : deployment.dissemination) write_transport(out, rule);
    write_instances(out, deployment);
  });
}

std::optional<Deployment> with_settings(Deployment deployment, ByteView settings, bool* is_legacy) {
  Reader in{settings};
  std::vector<std::string> names = read_list(in, [&] { return std::string{in.text()}; });
  if (names.size() > limits::principals_count_max) return std::nullopt;
  const auto count = static_cast<std::uint32_t>(names.size());
  deployment.principals.resize(count);
  for (std::uint32_t i = 0; i < count; ++i) deployment.principals[i].name = std::move(names[i]);
  const auto hosts = read_list(in, [&] {
    return std::pair{in.principals(count), in.principals(count)};
  });
  for (auto* rules : {&deployment.authentication, &deployment.non_repudiation}) {
    *rules = read_list(in, [&] {
      return AuthenticationRule{read_scope(in, count),
                                read_list(in, [&] { return read_use(in, count); })};
    });
  }
  const auto read_stage = [&] {
    return DisseminationStage{read_use(in, count),
                              Duration{static_cast<std::int64_t>(in.varint())}};
  };
  deployment.dissemination = read_list(in, [&] {
    return DisseminationRule{read_scope(in, count), read_list(in, read_stage), in.varint()};
  });
  deployment.key_epoch = in.varint();
  deployment.limits.publications = in.varint();
  if (is_legacy != nullptr) *is_legacy = !deployment.dissemination.empty() && in.remaining() == 0;
  if (in.remaining() > 0) {
    for (DisseminationRule& rule : deployment.dissemination) read_transport(in, rule, count);
  }
  if (in.remaining() > 0) read_instances(in, deployment);
  for (std::size_t i = 0; i < hosts.size() && i < deployment.objects.size(); ++i) {
    deployment.objects[i].standby = hosts[i].first;
    deployment.objects[i].membership.learners = hosts[i].second;
  }
  return in.finished(std::move(deployment));
}

}  // namespace parley
