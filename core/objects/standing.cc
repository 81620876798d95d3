// SPDX-License-Identifier: Apache-2.0
#include "core/objects/standing.h"

#include <algorithm>
#include <string_view>

#include "core/api/refinement.h"

namespace parley {
namespace {

Position place(std::uint64_t time, std::uint64_t version) {
  return {time, static_cast<std::uint32_t>(version)};
}

}  // namespace

/// Effect: what was known of an earlier time is over.
void Standing::enter(std::uint64_t later) {
  if (later <= time) return;
  time = later;
  owner.reset();
  candidate_.reset();
}

/// Effect: this node follows whoever owns that time: its candidate, if there was one.
void Standing::follow(std::uint64_t later, Position end) {
  enter(later);
  log = end;
  if (!owner) owner = candidate_;
}

// A plugin has its own copy of each declaration, hence the names.
void Standing::on_note(PrincipalId self, const Note& note) {
  const std::string_view name = note.declaration->name;
  if (!name.starts_with("ado_")) return;
  const auto& [first, second, third, fourth, fifth, last] = note.values;
  if (name == ado_notes::append.name || name == ado_notes::accept.name) {
    if (third == 0) follow(first, place(first, second));
  } else if (name == ado_notes::install.name) {
    if (fourth == 0) follow(first, place(second, third));
  } else if (name == ado_notes::commit_claim.name) {
    if (third != 0) return;
    committed = place(first, second);
    // After a restart no other note says so, until the log grows.
    time = std::max(time, first);
    log = std::max(log, committed);
  } else if (name == ado_notes::promise.name && fifth == 0) {
    enter(first);
    candidate_ = PrincipalId{static_cast<std::uint32_t>(second)};
  } else if (name == ado_notes::elected.name && fourth == 0) {
    enter(first);
    owner = self;
  }
}

}  // namespace parley
