// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/assumptions/read_assumptions.h"

#include <algorithm>
#include <numeric>

#include "apps/lang/ado/meaning.h"
#include "apps/lang/dapp/code.h"
#include "apps/lang/module/assumptions/ado_claims.h"
#include "apps/lang/module/assumptions/claim_evaluator.h"
#include "apps/lang/module/assumptions/constant_overflow.h"
#include "apps/lang/module/deployment/read_ado.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/comma_separated.h"

namespace parley::proved {
namespace {

constexpr const char* counters_stay_small =
    "no counter overflows, nor any line that --assume-no-overflow has listed";

std::uint64_t digest_of_version(std::string_view source, const mommie::Program& program,
                                const mommie::Constants& constants) {
  Bytes bytes;
  Writer out{bytes};
  out.text(source);
  for (std::size_t i = 0; i < constants.size(); ++i)
    mommie::encode(program, program.constants[i].type, constants[i], out);
  return fingerprint(bytes);
}

const dapp::Code& code_in(const DAppEntry& entry) {
  return dynamic_cast<const dapp::Code&>(*entry.factory);
}

bool can_change(const DAppEntry& entry, const std::string& object) {
  const dapp::Code& code = code_in(entry);
  const auto changes_it = [&](const ado::Step& step) {
    if (step.method == ado::nowhere) return false;
    const ado::ObjectType& type = code.module().objects[code.dapp().parts[step.part].object];
    return !type.methods[step.method].reads_only &&
           std::ranges::contains(entry.parts[step.part].objects, object);
  };
  return std::ranges::any_of(code.dapp().procedures, [&](const ado::Procedure& procedure) {
    return std::ranges::any_of(procedure.steps, changes_it);
  });
}

/// The model has any number of clients, so it covers those of both tables.
bool run_same_procedures(const DAppEntry& left, const DAppEntry& right) {
  return left.factory->code_digest() == right.factory->code_digest() &&
         std::ranges::equal(left.parts, right.parts, {}, &DAppEntry::Part::objects,
                            &DAppEntry::Part::objects);
}

class AssumptionsReader {
 public:
  AssumptionsReader(const Reading& reading, std::span<const std::string> served)
      : reading_(reading), served_(served) {
    for (const PrincipalEntry& each : reading.deployment.principals)
      principals_.push_back(each.name);
  }

  std::shared_ptr<const ProofAssumptions> run() {
    for (const AdoObjectUse& object : reading_.ado_objects) add_object(object);
    for (const DAppEntry& entry : reading_.deployment.dapps) add_dapp(entry);
    for (const ReadProgram& read : reading_.programs) add_program(read, Subject::Kind::Program);
    for (const ReadProgram& read : reading_.backends) add_program(read, Subject::Kind::Backend);
    return std::make_shared<const FileAssumptions>(std::move(subjects_), found_.sorted());
  }

 private:
  Diagnostic& report(SourceSpan place, const std::string& title, const std::string& cause) {
    return found_.warning(codes::proof_does_not_apply, place, title + ": " + cause);
  }

  const AdoClaims& claims_in(std::uint32_t source) {
    return sources_.try_emplace(source, reading_.program_sources[source - 1]).first->second;
  }

  const ado::ObjectDefinition& definition_of(const std::string& object) const {
    const auto found = std::ranges::find(reading_.ado_objects, object, &AdoObjectUse::object);
    PARLEY_ASSERT(found != reading_.ado_objects.end());
    return *found->definition;
  }

  void check_arithmetic(const std::string& title, const mommie::Program& program,
                        const mommie::Constants& constants, std::span<const std::uint32_t> roles,
                        const SourceUse& table, Subject& subject) {
    for (const SourceSpan& place : counters_with_large_constants(program, constants, roles)) {
      const std::string line =
          "the arithmetic in line " + std::to_string(place.begin.line) + " of " +
          mommie::file_of(program, place, reading_.program_sources[table.source - 1].name) +
          " does not overflow, although this file gives it a constant of 2^31 or more (to have "
          "that proved, make the value the constant's default)";
      if (!std::ranges::contains(subject.unchecked, line)) subject.unchecked.push_back(line);
    }
    if (!computed_.insert(title).second) return;
    for (SourceSpan place : constant_overflows(program, constants, roles)) {
      place.source += table.source;
      report(table.place, title, "arithmetic on its constants overflows 64 bits")
          .relate(place, "a proof assumes that this does not overflow")
          .suggest("choose smaller constants");
    }
  }

  void check_arithmetic_of_object(const std::string& name, Subject& subject) {
    const ado::ObjectDefinition& object = definition_of(name);
    check_arithmetic("object '" + name + '\'', object.module().program, object.constants(),
                     {&object.type().role, 1}, reading_.ado_uses.at(name), subject);
  }

  /// A store that is not durable has its own warning, and is fine as long as no node restarts.
  std::string assumption_about(const std::string& store) const {
    const PluginSchema* const plugin = reading_.plugins.find(PARLEY_KIND_STORE, store);
    return plugin == nullptr || plugin->has(PARLEY_GUARANTEE_DURABLE)
               ? "disks keep their data"
               : "no node restarts, because store '" + store + "' is not durable";
  }

  /// Empty for an instance without one.
  std::string store_of(const std::string& instance) const {
    const Deployment& deployment = reading_.deployment;
    const auto object = std::ranges::find(deployment.objects, instance, &ObjectEntry::name);
    if (object != deployment.objects.end()) return object->store.name;
    const auto program = std::ranges::find(deployment.programs, instance, &ProgramEntry::name);
    return program == deployment.programs.end() ? std::string{} : program->store.name;
  }

  void add_assumptions_of_parts(Subject& subject) const {
    std::set<std::string> stores;
    for (const Subject::Part& part : subject.parts) {
      for (const std::string& object : part.objects)
        stores.insert(assumption_about(store_of(object)));
    }
    std::vector<std::string>& list = subject.unchecked;
    list.emplace_back("the backends are correct");
    list.insert(list.end(), stores.begin(), stores.end());
    list.emplace_back("no import or restored backup replaces a state");
    list.emplace_back(counters_stay_small);
  }

  void add_object(const AdoObjectUse& use) {
    const ado::ObjectDefinition& object = *use.definition;
    const AdoClaims& claims = claims_in(reading_.ado_uses.at(use.object).source);
    Subject subject{.kind = Subject::Kind::Object,
                    .name = use.object,
                    .title = "object '" + use.object + '\'',
                    .digest = digest_of_version(claims.source().text + object.type().name,
                                                object.module().program, object.constants()),
                    .constants = object.constants(),
                    .definition = use.definition,
                    .parts = {{.objects = {use.object}}}};
    claims.describe_object(object.type().name, subject);
    if (!subject.claims.empty()) {
      check_arithmetic_of_object(use.object, subject);
      add_assumptions_of_parts(subject);
    }
    subjects_.push_back(std::move(subject));
  }

  void add_dapp(const DAppEntry& entry) {
    const dapp::Code& code = code_in(entry);
    const SourceUse& table = reading_.ado_uses.at(entry.name);
    const AdoClaims& claims = claims_in(table.source);
    Subject subject{.kind = Subject::Kind::DApp,
                    .name = entry.name,
                    .title = "DApp '" + entry.name + '\'',
                    .constants = code.binding().constants};
    std::vector<std::string> objects;
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
      subject.parts.push_back({code.dapp().parts[i].is_list, entry.parts[i].objects});
      std::ranges::copy(entry.parts[i].objects, std::back_inserter(objects));
    }
    subject.digest =
        digest_of_version(claims.source().text + code.dapp().name + comma_separated(objects),
                          code.program(), subject.constants);
    // An object from another file may lack invariants that this file gives its ADO.
    const bool inherits = std::ranges::any_of(objects, [&](const std::string& object) {
      return reading_.ado_uses.at(object).source != table.source;
    });
    if (claims.describe_dapp(code.dapp().name, inherits, subject)) {
      std::vector<std::uint32_t> roles;
      for (const ado::Procedure& procedure : code.dapp().procedures)
        roles.push_back(procedure.role);
      check_arithmetic(subject.title, code.program(), subject.constants, roles, table, subject);
      for (const std::string& object : objects) check_arithmetic_of_object(object, subject);
      check_constants_of_parts(entry, subject.title);
      check_other_writers(entry, objects, subject);
      add_assumptions_of_parts(subject);
      subject.unchecked.emplace_back("no operator changes a part over HTTP");
      subject.unchecked.emplace_back(
          "a client name runs one procedure at a time in the whole cluster, and none after one "
          "was stopped");
    }
    subjects_.push_back(std::move(subject));
  }

  /// The binding has already compared the constants of the procedures with those of the objects.
  void check_constants_of_parts(const DAppEntry& entry, const std::string& title) {
    const dapp::Code& code = code_in(entry);
    const SourceSpan place = reading_.ado_uses.at(entry.name).place;
    std::map<std::uint32_t, std::pair<const mommie::Value*, std::string>> first_uses;
    for (std::size_t part = 0; part < entry.parts.size(); ++part) {
      const std::uint32_t role = code.module().objects[code.dapp().parts[part].object].role;
      for (const std::uint32_t index : ado::used_constants(code.program(), {&role, 1})) {
        const mommie::Constant& constant = code.program().constants[index];
        for (const std::string& object : entry.parts[part].objects) {
          const mommie::Value* value = constant_of_object(definition_of(object), constant.name);
          if (value == nullptr) continue;
          const std::string use =
              mommie::words_of({code.program(), principals_}, constant.type, *value) +
              " in object '" + object + '\'';
          const auto& [first, first_use] = first_uses.try_emplace(index, value, use).first->second;
          if (*first != *value) {
            report(place, title,
                   "expected one value of " + constant.name + " in all parts, found " +
                       comma_separated({first_use, use}))
                .suggest("set " + constant.name + " to the same value in the `type` of each part");
          } else if (mommie::clamped(constant.type, *value)) {
            report(place, title,
                   "expected " + constant.name + " in the range that its source declares, found " +
                       use)
                .suggest("give the DApp and its parts the same source");
          }
        }
      }
    }
  }

  void check_other_writers(const DAppEntry& entry, const std::vector<std::string>& objects,
                           Subject& subject) {
    const SourceUse& table = reading_.ado_uses.at(entry.name);
    std::vector<std::string> accepted;
    const auto add = [&](const std::string& writer, const std::string& cause,
                         const std::string& remedy) {
      if (table.shares_parts) return accepted.push_back(writer);
      found_.warning(codes::part_has_other_writer, table.place, subject.title + ": " + cause)
          .note("a proof assumes that only the DApp's own procedures change its parts")
          .suggest(remedy + ", or accept the risk with shared_parts = true in this [[dapp]]");
    };
    for (const DAppEntry& other : reading_.deployment.dapps) {
      const auto shared = std::ranges::find_if(
          objects, [&](const std::string& object) { return can_change(other, object); });
      if (shared == objects.end() || run_same_procedures(entry, other)) continue;
      add(other.name, "DApp '" + other.name + "' can change its part '" + *shared + '\'',
          "give each DApp objects of its own");
    }
    for (const std::string& object : objects) {
      if (!std::ranges::contains(served_, object) ||
          std::ranges::all_of(definition_of(object).type().methods, &ado::Signature::reads_only))
        continue;
      add(object, "clients can change its part '" + object + "', because `serve` lists it",
          "remove the part from [resp] serve");
    }
    if (accepted.empty()) return;
    subject.unchecked.push_back("no client changes a part by calling " + comma_separated(accepted) +
                                ", which `shared_parts` allows");
  }

  void add_program(const ReadProgram& read, Subject::Kind kind) {
    if (read.text == nullptr) return;
    const mommie::Program& program = read.text->program();
    Subject subject{.kind = kind,
                    .name = read.instance,
                    .title = read.user,
                    .program = {read.text, &program},
                    .constants = mommie::constants_of(program, read.constants)};
    // A backend with other constants starts afresh, behind a handover.
    const bool is_backend = kind == Subject::Kind::Backend;
    subject.digest = digest_of_version(read.text->source(), program,
                                       is_backend ? mommie::Constants{} : subject.constants);
    bool has_invariants = false;
    for (const mommie::Property& property : program.properties) {
      has_invariants = has_invariants || property.kind == mommie::PropertyKind::Step;
      if (property.kind != mommie::PropertyKind::Invariant) continue;
      has_invariants = true;
      subject.claims.push_back({(property.is_lemma ? "LEMMA " : "INVARIANT ") + property.name,
                                &property.parts.front(), &property.frame});
    }
    if (has_invariants) check_program(read, subject);
    subjects_.push_back(std::move(subject));
  }

  /// Reading the program has already enforced the ASSUME lines about constants alone.
  void check_program(const ReadProgram& read, Subject& subject) {
    const mommie::Program& program = *subject.program;
    std::vector<std::uint32_t> roles(program.roles.size());
    std::iota(roles.begin(), roles.end(), 0U);
    check_arithmetic(read.user, program, subject.constants, roles, {read.source, read.place},
                     subject);
    for (const mommie::Expr& assumption : program.fault_assumptions) {
      if (ClaimEvaluator{program, subject.constants, {}}.holds_alone(assumption)) continue;
      SourceSpan place = assumption.span;
      place.source += read.source;
      report(read.place, read.user, "its constants violate an ASSUME even if no member is faulty")
          .relate(place, "this does not hold")
          .suggest("choose constants that satisfy it");
    }
    std::vector<std::string>& list = subject.unchecked;
    const auto has_byzantine = [](const mommie::Test& test) { return test.byzantine.has_value(); };
    if (!program.fault_assumptions.empty()) {
      list.emplace_back("its ASSUME lines about FAULTY hold");
    } else if (std::ranges::none_of(program.tests, has_byzantine)) {
      list.emplace_back("no member is Byzantine");
    }
    list.emplace_back("all nodes have this source and these constants");
    list.emplace_back("the constants satisfy any ASSUME in a proof file that imports this source");
    list.push_back(assumption_about(store_of(read.instance)));
    list.emplace_back("no statement is forged, and no digests collide");
    list.emplace_back(counters_stay_small);
    const auto has_cpp = [](const mommie::Role& role) {
      return std::ranges::any_of(
          role.transitions, [](const mommie::Transition& each) { return each.cpp.has_value(); });
    };
    if (read.is_plugin && std::ranges::any_of(program.roles, has_cpp))
      list.emplace_back("each C++ body does what its abstract body does");
  }

  const Reading& reading_;
  std::span<const std::string> served_;
  std::vector<std::string> principals_;
  std::map<std::uint32_t, AdoClaims> sources_;  ///< By their numbers in diagnostics.
  std::set<std::string> computed_;              ///< The titles whose arithmetic is checked.
  std::vector<Subject> subjects_;
  Diagnostics found_;
};

}  // namespace

std::shared_ptr<const ProofAssumptions> read_assumptions(const Reading& reading,
                                                         std::span<const std::string> served) {
  return AssumptionsReader{reading, served}.run();
}

}  // namespace parley::proved
