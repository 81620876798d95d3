// SPDX-License-Identifier: Apache-2.0
//
// Why a plugin broke a rule: what the suite saw, and the steps that led there. A failed check can
// only be made from a Breach, and a Breach only from both of these.
#pragma once

#include <concepts>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace parley {

class Breach {
 public:
  Breach(std::string seen, std::string steps) : seen_(std::move(seen)), steps_(std::move(steps)) {
    PARLEY_ASSERT(!seen_.empty() && !steps_.empty());
  }

  const std::string& seen() const { return seen_; }
  /// One step per line.
  const std::string& steps() const { return steps_; }

 private:
  std::string seen_;
  std::string steps_;
};

/// The latest steps of a run. Few runs fail, so a step is put into words only on demand.
class StepLog {
 public:
  /// `setting` says how the run begins, with its seed if it has one.
  explicit StepLog(std::string setting) : setting_(std::move(setting)) {}

  /// `words` must own what it refers to.
  void add(std::function<std::string()> words);
  void add(std::string words);
  std::string text() const;

 private:
  std::string setting_;
  std::deque<std::function<std::string()>> latest_;
  std::size_t omitted_ = 0;
};

/// The first breach of each rule in many runs.
class Breaches {
 public:
  /// `seen` is a text, or a function that returns it. It is used only if the rule was not kept.
  template <class Seen>
  void check(std::string_view rule, bool kept, const StepLog& steps, const Seen& seen) {
    if (kept || first_.contains(rule)) return;
    if constexpr (std::invocable<Seen>) {
      add(rule, Breach{seen(), steps.text()});
    } else {
      add(rule, Breach{seen, steps.text()});
    }
  }
  void add(std::string_view rule, const std::optional<Breach>& breach);
  std::optional<Breach> of(std::string_view rule) const;

 private:
  std::map<std::string, Breach, std::less<>> first_;
};

/// Printable bytes in quotes, and others in hexadecimal. Long ones are cut.
std::string quoted_bytes(ByteView bytes);

/// Two byte strings that should be equal, each around the first byte in which they differ.
std::string describe_mismatch(ByteView one, ByteView other);

}  // namespace parley
