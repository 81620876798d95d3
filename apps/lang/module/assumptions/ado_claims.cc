// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/assumptions/ado_claims.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"

namespace parley::proved {
namespace {

constexpr const char* too_large_to_prove =
    "the source is within the prover's limits; it is not, so no invariant is checked";

}  // namespace

AdoClaims::AdoClaims(SourceText source) : source_(std::move(source)) {
  Diagnostics ignored;
  ado::CompiledSource compiled = ado::compile_for_proof(source_, ignored, lemmas_);
  if (compiled.ok) module_ = std::make_shared<const ado::Module>(std::move(compiled.module));
}

std::optional<std::size_t> AdoClaims::wrapper_of(const std::string& type) const {
  for (std::size_t i = 0; module_ != nullptr && i < module_->dapps.size(); ++i) {
    if (module_->dapps[i].is_generated && module_->dapps[i].name == type) return i;
  }
  return std::nullopt;
}

void AdoClaims::describe_object(const std::string& type, Subject& subject) const {
  if (module_ == nullptr) {
    subject.unchecked.emplace_back(too_large_to_prove);
    return;
  }
  if (std::ranges::contains(module_->objects, type, &ado::ObjectType::name)) {
    if (const auto wrapper = wrapper_of(type)) describe(*wrapper, true, subject);
    return;
  }
  // Only the deployment names this instance of a generic ADO.
  const AdoClaims extended{
      {source_.name, source_.text + "\nDApp InstanceOfTheDeployment(part: " + type + ") {}\n"}};
  if (const auto wrapper = extended.wrapper_of(type)) extended.describe(*wrapper, true, subject);
  if (!subject.claims.empty() || extended.module_ == nullptr)
    subject.unchecked.push_back("the source uses the instance " + type + "; it does not");
}

bool AdoClaims::describe_dapp(const std::string& name, bool inherits, Subject& subject) const {
  if (module_ == nullptr) {
    subject.unchecked.emplace_back(too_large_to_prove);
    return false;
  }
  const auto found = std::ranges::find(module_->dapps, name, &ado::DApp::name);
  PARLEY_ASSERT(found != module_->dapps.end());
  const auto dapp = static_cast<std::size_t>(found - module_->dapps.begin());
  const auto is_inherited = [&](const ado::Property& each) { return is_of_object(each); };
  if (found->refines == ado::nowhere && std::ranges::all_of(claimed_by(dapp), is_inherited))
    return false;
  subject.refines = found->refines != ado::nowhere;
  describe(dapp, inherits, subject);
  return true;
}

/// An inherited property keeps the place at which its ADO declares it.
bool AdoClaims::is_of_object(const ado::Property& property) const {
  const auto declares_it = [&](const std::vector<ado::Property>& list) {
    return std::ranges::contains(list, property.span, &ado::Property::span);
  };
  for (std::size_t i = 0; i < module_->dapps.size(); ++i) {
    if (!module_->dapps[i].is_generated) continue;
    if (declares_it(module_->dapps[i].properties)) return true;
    if (lemmas_.contains(i) && declares_it(lemmas_.at(i).lemmas)) return true;
  }
  return false;
}

bool AdoClaims::is_expected_to_fail(std::size_t dapp, const ado::Property& property) const {
  return std::ranges::any_of(module_->tests, [&](const ado::Test& test) {
    return test.dapp == dapp && std::ranges::contains(test.expected, property.name);
  });
}

std::vector<ado::Property> AdoClaims::claimed_by(std::size_t dapp) const {
  std::vector<ado::Property> all = module_->dapps[dapp].properties;
  if (lemmas_.contains(dapp)) std::ranges::copy(lemmas_.at(dapp).lemmas, std::back_inserter(all));
  std::erase_if(all, [&](const ado::Property& property) {
    return property.kind != mommie::PropertyKind::Invariant || is_expected_to_fail(dapp, property);
  });
  return all;
}

void AdoClaims::describe(std::size_t dapp, bool inherits, Subject& subject) const {
  const ado::DApp& declared = module_->dapps[dapp];
  const mommie::Role& view = module_->program.roles[declared.view_role];
  // The clients of each label and IDLE, then RUNNING and LATE of each procedure.
  subject.client_sets_count = declared.labels.size() + 1 + 2 * declared.procedures.size();
  subject.program = {module_, &module_->program};
  for (const ado::Property& property : claimed_by(dapp)) {
    if (!inherits && is_of_object(property)) continue;
    const mommie::Definition& definition = view.definitions[property.definition];
    const bool is_lemma = !std::ranges::contains(declared.properties, property.definition,
                                                 &ado::Property::definition);
    // The state of a specification exists only in the proof.
    bool is_stored = true;
    mommie::for_each_expression(definition.value, [&](const mommie::Expr& part) {
      is_stored = is_stored && (part.op != mommie::Op::Variable ||
                                part.index < declared.parts.size() + subject.client_sets_count);
    });
    if (!is_stored) continue;
    subject.claims.push_back({(is_lemma ? "LEMMA " : "INVARIANT ") + property.name,
                              &definition.value, &definition.frame});
  }
}

}  // namespace parley::proved
