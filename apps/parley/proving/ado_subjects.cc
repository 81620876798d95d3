// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/proving/ado_subjects.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "apps/lang/ado/front/tree.h"
#include "apps/lang/ado/meaning.h"
#include "apps/lang/ado/model/model.h"
#include "apps/text/comma_separated.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

bool expects_violation(const ado::Module& module, std::size_t dapp, const std::string& property) {
  return std::ranges::any_of(module.tests, [&](const ado::Test& test) {
    return test.dapp == dapp && std::ranges::contains(test.expected, property);
  });
}

/// The generic ADOs whose invariants the module lacks, because the source has no instance of them.
std::vector<std::string> unused_generics(const ado::CompiledSource& source) {
  Diagnostics none;
  const ado::front::SourceTree tree = ado::front::parse_source(source.tokens, none);
  std::vector<std::string> names;
  for (const ado::front::ObjectSource& declared : tree.objects) {
    const auto is_instance = [&](const ado::ObjectType& type) {
      return type.name.substr(0, type.name.find('[')) == declared.name.text;
    };
    if (!declared.invariants.empty() && std::ranges::none_of(source.module.objects, is_instance))
      names.push_back(declared.name.text);
  }
  return names;
}

/// The model has one value for each constant, whereas a deployment sets it for each object.
void assume_equal_constants(const ado::Module& module, const ado::DApp& dapp,
                            ado::ProofModel& model) {
  if (dapp.is_generated) return;
  std::map<std::uint32_t, int> users;
  for (const ado::Part& part : dapp.parts) {
    const std::uint32_t role = module.objects[part.object].role;
    for (const std::uint32_t constant : ado::used_constants(module.program, {&role, 1}))
      users[constant] += part.is_list ? 2 : 1;
  }
  std::vector<std::uint32_t> roles;
  roles.reserve(dapp.procedures.size());
  for (const ado::Procedure& procedure : dapp.procedures) roles.push_back(procedure.role);
  for (const std::uint32_t constant : ado::used_constants(module.program, roles)) ++users[constant];
  std::vector<std::string> shared;
  for (const auto& [constant, count] : users) {
    if (count > 1) shared.push_back(module.program.constants[constant].name);
  }
  if (shared.empty()) return;
  model.assumptions.push_back("all parts and procedures have the same value of " +
                              comma_separated(shared));
}

}  // namespace

AdoSubjects select_subjects(const ado::CompiledSource& source, ado::Lemmas lemmas,
                            const std::vector<std::string>& names) {
  const ado::Module& module = source.module;
  AdoSubjects result;
  std::vector<std::string> known;
  std::vector<std::string> left_out = unused_generics(source);
  std::set<std::string> unused{names.begin(), names.end()};
  for (std::size_t i = 0; i < module.dapps.size(); ++i) {
    ado::DApp dapp = module.dapps[i];
    const auto selects = [&](const std::string& property, bool is_default) {
      known.push_back(dapp.name + '.' + property);
      const bool is_claimed = is_default && !expects_violation(module, i, property);
      bool is_wanted = names.empty() && is_claimed;
      for (const std::string& name : names) {
        if (name == property || name == known.back() || (name == dapp.name && is_claimed)) {
          unused.erase(name);
          is_wanted = true;
        }
      }
      return is_wanted;
    };
    const auto is_selected = [&](const ado::Property& property) {
      return property.kind == mommie::PropertyKind::Invariant && selects(property.name, true);
    };
    std::vector<std::string> uncovered;
    dapp.properties.clear();
    for (const ado::Property& property : module.dapps[i].properties)
      is_selected(property) ? dapp.properties.push_back(property)
                            : uncovered.push_back(property.name);
    // An attempt without the author's help would fail, and with it the proof of the invariants.
    const bool proves_refinement =
        dapp.refines != ado::nowhere &&
        selects(std::string{ado::refines_property}, lemmas[i].has_refinement_proof);
    if (std::ranges::count_if(lemmas[i].lemmas, is_selected) == 0 && dapp.properties.empty() &&
        !proves_refinement) {
      if (names.empty()) left_out.push_back(dapp.name);
      continue;
    }
    ado::ProofModel model = ado::build_proof_model(module, dapp, lemmas[i], proves_refinement);
    assume_equal_constants(module, dapp, model);
    model.uncovered.insert(model.uncovered.begin(), uncovered.begin(), uncovered.end());
    result.subjects.push_back({std::move(model)});
  }
  if (!unused.empty() && !known.empty()) {
    result.error = "--invariant: expected " + listed(known) + ", found '" + *unused.begin() + "'";
  } else if (result.subjects.empty()) {
    result.error =
        "expected an INVARIANT or a LEMMA to prove; a generic ADO also needs an instance";
  } else {
    std::ranges::move(left_out, std::back_inserter(result.subjects.back().model.uncovered));
  }
  return result;
}

}  // namespace parley
