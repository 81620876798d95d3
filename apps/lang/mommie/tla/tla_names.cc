// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/tla/tla_names.h"

#include <algorithm>

#include "apps/lang/mommie/tla/tla_operators.h"

namespace parley::mommie {
namespace {

/// What the exported modules call their own things, besides the operators.
constexpr std::string_view ours[] = {
    "self",         "pool",     "known",     "fired",        "timers",      "happened",
    "counts",       "lives",    "byzantine", "vars",         "Init",        "Next",
    "Spec",         "FairSpec", "Fairness",  "Nodes",        "Budget",      "MayLie",
    "InOrder",      "Ready",    "Deliver",   "Crash",        "Symmetry",    "Bound",
    "InRange",      "Sincere",  "arriving",  "AllTexts",     "stopping",    "forgotten",
    "publications", "MayStop",  "WithLies",  "MayHaveEnded", "Deliverable", "audited"};
/// What these bind: no name of the module may be the same.
constexpr std::string_view bound_names[] = {
    "issuer", "issuers", "verifier", "verifiers", "record",  "records", "statement", "statements",
    "said",   "event",   "name",     "one",       "members", "numbers", "rest",      "first",
    "second", "items",   "step",     "place",     "map",     "key",     "value",     "values",
    "liars",  "total",   "sorted",   "listed",    "after",   "type"};

template <std::size_t size>
bool is_one_of(const std::string_view (&words)[size], std::string_view name) {
  return std::find(std::begin(words), std::end(words), name) != std::end(words);
}

std::string lower_first(std::string name) {
  if (!name.empty() && name[0] >= 'A' && name[0] <= 'Z')
    name[0] = static_cast<char>(name[0] | 0x20);
  return name;
}

/// A test also has files whose names end in _live and _way, and some file systems ignore case.
std::vector<std::string> test_modules(const Program& program, const std::string& module) {
  std::vector<std::string> modules;
  std::set<std::string> files;
  for (const Test& test : program.tests) {
    std::string name = module + '_' + test.name;
    std::string file = name;
    for (char& c : file) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
    while (files.contains(file) || files.contains(file + "_live") ||
           files.contains(file + "_way")) {
      name += '_';
      file += '_';
    }
    files.insert({file, file + "_live", file + "_way"});
    modules.push_back(std::move(name));
  }
  return modules;
}

}  // namespace

std::string TlaNames::local(std::string_view wanted, const std::set<std::string>& taken) const {
  // One expression can bind a name thousands of times, so later uses get a number instead.
  constexpr std::size_t underscores_max = 8;
  const std::string stem = tla_field(wanted);
  std::string name = stem;
  for (std::size_t tries = 0; taken_.contains(name) || taken.contains(name) ||
                              is_one_of(ours, name) || is_tla_operator(name);
       ++tries) {
    name += '_';
    if (tries >= underscores_max) name = stem + '_' + std::to_string(taken.size() + tries);
  }
  return name;
}

std::string TlaNames::global(std::string_view wanted) {
  std::string name = local(wanted);
  while (is_one_of(bound_names, name)) name = local(name + '_');
  taken_.insert(name);
  return name;
}

TlaNames::TlaNames(const Program& program) : module(tla_module(program.name)) {
  const auto all = [&](const auto& list, std::vector<std::string>& names) {
    for (const auto& one : list) names.push_back(global(one.name));
  };
  all(program.constants, constants);
  // An action has its transition's name, wherever that can be.
  for (const Role& role : program.roles) {
    roles.emplace_back();
    for (const Transition& transition : role.transitions) {
      const bool taken = taken_.contains(tla_field(transition.name));
      roles.back().transitions.push_back(global((taken ? role.name : "") + transition.name));
    }
  }
  std::set<std::string> events{"crashes", "byzantine", "stopping"};  // Fields of Budget, too.
  for (std::size_t i = 0; i < program.roles.size(); ++i) {
    const Role& role = program.roles[i];
    OfRole& names = roles[i];
    names.variable = global(lower_first(role.name));
    all(role.definitions, names.definitions);
    all(role.functions, names.functions);
    const auto event = [&](const std::string& wanted) {
      std::string name = tla_field(wanted);
      while (!events.insert(name).second) name = tla_field(role.name) + '_' + name;
      return name;
    };
    for (const Signature& input : role.inputs) names.inputs.push_back(event(input.name));
    for (const Signature& output : role.outputs) names.outputs.push_back(event(output.name));
    for (const std::string& timer : role.timers) names.timers.push_back(event(timer));
  }
  all(program.definitions, definitions);
  all(program.properties, properties);
  all(program.audits, audits);
  for (const ProofType& proof : program.proofs) {
    proofs.push_back(global("Proves" + program.records[proof.record].name));
  }
  tests = test_modules(program, module);
}

}  // namespace parley::mommie
