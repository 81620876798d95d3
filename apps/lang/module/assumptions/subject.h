// SPDX-License-Identifier: Apache-2.0
//
// The objects, DApps, programs and backends of one deployment file, with what their sources claim.
// Private to this folder.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/control/revision/proof_assumptions.h"
#include "apps/lang/ado/object.h"

namespace parley::proved {

/// An INVARIANT or a LEMMA about one state. It points into Subject::program.
struct Claim {
  std::string title;  ///< With its keyword.
  const mommie::Expr* condition;
  const mommie::Frame* frame;
};

struct Subject {
  enum class Kind : std::uint8_t { Object, DApp, Program, Backend };
  struct Part {
    bool is_list = false;
    std::vector<std::string> objects{};
  };

  Kind kind = Kind::Object;
  std::string name{};
  std::string title{};       ///< Such as "DApp 'bank'".
  std::uint64_t digest = 0;  ///< A change that keeps it needs no review of this subject.
  /// The assumptions that no file decides. It is empty if the source claims nothing.
  std::vector<std::string> unchecked{};

  std::shared_ptr<const mommie::Program> program{};  ///< Not null if there are claims.
  mommie::Constants constants{};
  std::vector<Claim> claims{};

  std::shared_ptr<const ado::ObjectDefinition> definition{};  ///< Of an object.
  std::vector<Part> parts{};  ///< Of a DApp. An object is its own only part.
  /// The claims see the parts, and then this many sets of clients and of their calls.
  std::size_t client_sets_count = 0;
  bool refines = false;
};

class FileAssumptions final : public ProofAssumptions {
 public:
  FileAssumptions(std::vector<Subject> subjects, std::vector<Diagnostic> violations)
      : subjects_(std::move(subjects)), violations_(std::move(violations)) {}

  const std::vector<Diagnostic>& violations() const override { return violations_; }
  std::vector<std::string> unchecked() const override;
  Review review(const Running& running) const override;
  Review review_states(const Running& running, const std::set<std::string>& names,
                       bool is_upgraded) const override;
  std::set<std::string> changed_instances(const Running& running) const override;

 private:
  friend class ChangeReview;

  std::vector<Subject> subjects_;
  std::vector<Diagnostic> violations_;
};

}  // namespace parley::proved
