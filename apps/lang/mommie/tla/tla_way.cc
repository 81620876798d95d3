// SPDX-License-Identifier: Apache-2.0
//
// The steps of a counterexample as a specification that allows nothing else: TLC takes them,
// in whatever way their bindings allow, and says whether it finds the same wrong.
#include <algorithm>

#include "apps/lang/mommie/tla/tla_writer.h"

namespace parley::mommie {
namespace {

std::string_view next_word(std::string_view& text) {
  const std::size_t end = std::min(text.find(' '), text.size());
  const std::string_view word = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return word;
}

}  // namespace

/// `a Node.Say on say("x")` as `Say(a)`.
std::string TlaWriter::step_taken(const std::string& line, const Named& members) const {
  std::string_view rest = line;
  const auto member = members.find(next_word(rest));
  const std::string_view what = next_word(rest);
  const std::string self = member == members.end() ? "" : member->second;
  const std::string hearing = '(' + self + ", " + all_arriving(self) + ')';
  if (what == "crashes") return "Crash(" + self + ')';
  if (what == "receives") return "Deliver" + (deliveries_hear() ? hearing : '(' + self + ')');
  for (std::size_t role = 0; role < program_.roles.size(); ++role) {
    const auto& transitions = program_.roles[role].transitions;
    for (std::size_t i = 0; i < transitions.size(); ++i) {
      if (program_.roles[role].name + '.' + transitions[i].name != what) continue;
      return names_.roles[role].transitions[i] +
             (hears(transitions[i]) ? hearing : '(' + self + ')');
    }
  }
  return "FALSE";  // The program has changed since.
}

std::vector<TlaFile> TlaWriter::way(const Test& test, const std::string& module,
                                    const std::string& constants, Place& place) {
  Named members;
  for (std::size_t i = 0; i < test.principals.size(); ++i) {
    members.emplace(test.principals[i], (*place.principals)[i].layout.text(columns));
  }
  const std::string taken = bind("taken", place);
  const std::string follow = bind("Follow", place);
  const std::string way = bind("Way", place);
  const std::string unfinished = bind("Unfinished", place);
  Terms faulty;
  for (const std::string& name : way_->faulty) faulty.emplace_back(members[name]);
  Terms stopped;
  for (const std::string& name : way_->stopped) stopped.emplace_back(members[name]);
  std::string text = "---- MODULE " + module + "_way ----\n" +
                     "\\* The steps of a counterexample, for TLC to replay.\nEXTENDS " + module +
                     "\n\nVARIABLE " + taken + "  \\* the number of steps taken\n\n" + follow +
                     " ==\n";
  for (std::size_t i = 0; i < way_->steps.size(); ++i) {
    text += "  \\* " + tla_comment(way_->steps[i]) + "\n  \\/ " + taken + " = " +
            std::to_string(i) + " /\\ " + taken + "' = " + std::to_string(i + 1) + " /\\ " +
            step_taken(way_->steps[i], members) + "\n";
  }
  text += "\n" + way + " == Init /\\ " + taken + " = 0" +
          (needs_.lies ? " /\\ byzantine = " + set(faulty).layout.text(columns) : "") +
          (needs_.stops ? " /\\ stopping = " + set(stopped).layout.text(columns) : "") +
          " /\\ [][" + follow + "]_<<vars, " + taken +
          ">>\n\n"
          "\\* TLC reports a violation of this once it has taken all the steps.\n" +
          unfinished + " == " + taken + " < " + std::to_string(way_->steps.size()) + "\n\n====\n";
  // What must hold in the last state TLC is asked itself; whether something is still owed
  // there it cannot tell from these steps.
  std::string asked = "INVARIANT " + unfinished;
  for (std::size_t i = 0; i < program_.properties.size(); ++i) {
    const Property& property = program_.properties[i];
    if (property.name != way_->violates) continue;
    if (property.kind == PropertyKind::Invariant) asked = "INVARIANT " + names_.properties[i];
    if (property.kind == PropertyKind::Step) asked = "PROPERTY " + names_.properties[i];
  }
  for (std::size_t i = 0; i < program_.audits.size(); ++i) {
    if (program_.audits[i].name == way_->violates) asked = "INVARIANT " + names_.audits[i];
  }
  return {{module + "_way.tla", std::move(text)},
          {module + "_way.cfg", "SPECIFICATION " + way + "\n" + constants + asked + "\n"}};
}

}  // namespace parley::mommie
