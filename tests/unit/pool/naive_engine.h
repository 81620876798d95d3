// SPDX-License-Identifier: Apache-2.0
//
// The engine as one would first write it down: a list of statements, the inference rules of
// MOMMIE §4 over it, and after each input a search through all bindings for the first one that
// is enabled and has not fired. Slow, and a judge of the other.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "tests/unit/pool/random_program.h"

namespace parley::testing {

/// What was told: transition and binding.
using Told = std::vector<std::pair<std::uint16_t, std::string>>;

class NaiveEngine final : private Pool, private Actions {
 public:
  NaiveEngine(const RandomProgram& program, std::uint64_t choices_seed)
      : program_(program), role_(program), choices_(choices_seed) {}

  void deliver(PrincipalId issuer, StatementType type, Bytes record) {
    said_[{type.value, std::move(record)}].insert(issuer);
    settle();
  }
  void submit(PortId port, const Bytes& arguments) {
    inputs_.push_back({port, role_.decode_input(port, arguments)});
    settle();
  }

  const Told& told() const { return told_; }
  const RandomRole& role() const { return role_; }

 private:
  struct Input {
    PortId port;
    SharedRecord arguments;
  };
  using Said = std::map<std::pair<std::uint16_t, Bytes>, PrincipalSet>;

  void settle() {
    while (fire_one()) {
    }
  }

  bool fire_one() {
    for (std::uint16_t t = 0; t < program_.transitions.size(); ++t) {
      if (!program_.transitions[t].has_input) {
        if (search(t, {})) return true;
        continue;
      }
      for (std::size_t i = 0; i < inputs_.size(); ++i) {
        if (inputs_[i].port.value != t) continue;
        taken_ = i;
        if (search(t, {{PrincipalSet{PrincipalId{0}}, inputs_[i].arguments}})) return true;
      }
    }
    return false;
  }

  /// Fires the first binding that goes on from these matches.
  bool search(std::uint16_t transition, std::vector<Match> binding) {
    const RandomTransition& of = program_.transitions[transition];
    if (binding.size() == of.patterns.size()) return try_to_fire(transition, binding);
    const std::uint16_t pattern = of.patterns[binding.size()];
    for (Match& match : matches(pattern)) {
      if (program_.shape.patterns[pattern].merges && !role_.enough(pattern, match.issuers)) {
        continue;
      }
      std::vector<Match> more = binding;
      more.push_back(std::move(match));
      if (search(transition, std::move(more))) return true;
    }
    return false;
  }

  bool try_to_fire(std::uint16_t transition, const std::vector<Match>& binding) {
    const RandomTransition& of = program_.transitions[transition];
    if (!role_.joined(transition, binding)) return false;
    if (of.waits) {
      Bytes wanted;
      Bytes current;
      role_.waiting_key(transition, binding, wanted);
      role_.current_key(transition, current);
      if (wanted != current) return false;
    }
    if (!role_.enabled(transition, binding, *this)) return false;
    if (of.has_input) {
      inputs_.erase(inputs_.begin() + static_cast<std::ptrdiff_t>(taken_));
    } else if (!fired_.insert(identity(transition, binding)).second) {
      return false;
    }
    role_.fire(transition, binding, *this);
    for (const auto& [type, record] : std::exchange(published_, {})) {
      said_[{type, record}].insert(PrincipalId{0});
    }
    return true;
  }

  /// A quorum is known by the fields on which its members agree, a single issuer by himself.
  std::string identity(std::uint16_t transition, const std::vector<Match>& binding) const {
    Bytes bytes;
    Writer out{bytes};
    out.varint(transition);
    for (std::size_t i = 0; i < binding.size(); ++i) {
      const std::uint16_t pattern = program_.transitions[transition].patterns[i];
      role_.group_key(pattern, *binding[i].record, bytes);
      const bool merges = program_.shape.patterns[pattern].merges;
      out.principals(merges ? PrincipalSet{} : binding[i].issuers);
    }
    return std::string{text_of(bytes)};
  }

  /// In canonical order.
  std::vector<Match> matches(std::uint16_t pattern) const {
    std::vector<Match> found;
    std::map<Bytes, std::size_t> groups;
    for (const auto& [said, issuers] : said_) {
      const StatementType type{said.first};
      if (type != program_.shape.patterns[pattern].type) continue;
      const SharedRecord record = role_.decode(type, said.second);
      issuers.for_each([&](PrincipalId issuer) {
        if (!role_.admits(pattern, issuer, *record)) return;
        Bytes group;
        role_.group_key(pattern, *record, group);
        if (!program_.shape.patterns[pattern].merges) return found.push_back({{issuer}, record});
        const auto [same, is_new] = groups.try_emplace(group, found.size());
        if (is_new) found.push_back({{}, record});
        found[same->second].issuers.insert(issuer);
      });
    }
    return found;
  }

  std::vector<Match> find(std::uint16_t index, ByteView key) const override {
    std::vector<Match> found = matches(program_.indexes[index].pattern);
    std::erase_if(found, [&](const Match& match) {
      Bytes own;
      role_.index_key(index, match.issuers.members().front(), *match.record, own);
      return !equal(own, key);
    });
    return found;
  }

  const Pool& pool() const override { return *this; }
  void publish(NewStatement statement) override {
    published_.emplace_back(statement.type.value, to_bytes(statement.record));
  }
  void output(PortId port, SharedBytes arguments) override {
    told_.emplace_back(port.value, to_hex(arguments));
  }
  void start_timer(TimerId, Duration, Duration) override {}
  void stop_timer(TimerId) override {}
  std::uint64_t choose(std::uint64_t bound) override { return choices_.below(bound); }
  void mark_undefined() override {}
  Bytes external(const char*, ByteView) override { return {}; }
  void forget(StatementType, ByteView, std::uint64_t) override {}

  const RandomProgram& program_;
  RandomRole role_;
  Prng choices_;
  Said said_;
  std::vector<Input> inputs_;
  std::size_t taken_ = 0;
  std::set<std::string> fired_;
  std::vector<std::pair<std::uint16_t, Bytes>> published_;
  Told told_;
};

}  // namespace parley::testing
