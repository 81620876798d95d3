// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/program_watch.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/compile.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"

namespace parley {
namespace {

Error unfit(const TraceHeader::Instance& instance, const std::string& why) {
  return {ErrorCode::BadSource, "program " + printable(instance.name) + ": " + why};
}

}  // namespace

Result<std::unique_ptr<ProgramWatch>> ProgramWatch::open(const TraceHeader& header,
                                                         const TraceHeader::Instance& instance,
                                                         RoleEngine engine) {
  SourceText source{instance.what, instance.source};
  if (source.text.empty()) return unfit(instance, "expected its source, found none");
  Diagnostics diagnostics;
  mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  if (!compiled.ok) {
    const std::vector<Diagnostic> faults = diagnostics.sorted();
    return unfit(instance,
                 "its source has errors\n" + render_diagnostics(faults, split_files(source)));
  }
  const mommie::Program& program = compiled.analysis.program;
  if (const auto* missing = mommie::missing_constant(program, instance.constants)) {
    return unfit(instance, "expected a value for its constant " + missing->name +
                               ", found none of that type; is this the source of another program?");
  }
  std::unique_ptr<ProgramWatch> watch{new ProgramWatch{
      header, instance, std::move(source), std::move(compiled.analysis.program), engine}};
  if (watch->played_.parts().empty()) {
    return unfit(instance, "expected a role that " +
                               printable(header.principals[header.principal.value]) +
                               " plays, found none");
  }
  return watch;
}

ProgramWatch::ProgramWatch(const TraceHeader& header, const TraceHeader::Instance& instance,
                           SourceText source, mommie::Program program, RoleEngine engine)
    : principals_(header.principals),
      program_(std::move(source), std::move(program)),
      constants_(instance.constants),
      instance_(instance.id),
      self_(header.principal),
      played_(program_.program(), program_.roles(constants_), self_),
      watch_({.program = program_,
              .constants = constants_,
              .self = header.principal,
              .instance = instance.id,
              .hash = &sha256,
              .engine = engine}) {}

std::optional<ProgramFinding> ProgramWatch::on_boot(const Recovered& recovered,
                                                    std::span<const NamedNote> notes) {
  const std::optional<Divergence> found = watch_.on_boot(recovered, notes);
  if (!found) return std::nullopt;
  return explain(*found);
}

std::optional<ProgramFinding> ProgramWatch::on_input(const NodeInput& input,
                                                     std::span<const NamedNote> notes) {
  const std::optional<Divergence> found = watch_.on_input(input, notes);
  if (!found) return std::nullopt;
  return explain(*found);
}

}  // namespace parley
