// SPDX-License-Identifier: Apache-2.0
//
// Asks Z3 and reads its answers. The caller supplies the process. Effort is limited by Z3's count
// of its own steps and not by time, so a verdict does not depend on the load of the machine.
#pragma once

#include "apps/lang/prover/prover.h"
#include "apps/lang/prover/query.h"

namespace parley::mommie::prover {

enum class Answer : std::uint8_t { Unknown, Satisfiable, Unsatisfiable };

struct Effort {
  std::uint32_t steps = 0;
  /// Without it, Z3 instantiates quantifiers only by matching, and gives up sooner.
  bool builds_models = true;
  std::uint32_t seed = 0;
};

class Solver {
 public:
  explicit Solver(const ProofOptions& options) : options_(options) {}

  /// One answer for each case.
  std::vector<Answer> ask(const Query& query, const Effort& effort, const std::string& title = {});
  /// Whether the query is unsatisfiable. If so, it becomes part of the proof.
  bool refutes(const Query& query, const Effort& effort, const std::string& title);
  void record(const Query& query, const std::string& title);
  /// Later queries only explain a failure, and may assume more than the program does.
  void stop_recording() { is_recording_ = false; }

  /// The observed values of the latest query. An enumerator is its position, and TRUE is 1.
  const std::vector<std::string>& values() const { return values_; }
  /// Why the solver gives no more answers, or empty.
  const std::string& failure() const { return failure_; }
  bool has_abandoned_query() const { return has_abandoned_query_; }
  std::size_t recorded_count() const { return recorded_count_; }
  std::vector<std::string> take_scripts() { return std::move(scripts_); }

 private:
  const ProofOptions& options_;
  std::vector<std::string> values_;
  std::vector<std::string> scripts_;
  std::string failure_;
  bool has_abandoned_query_ = false;
  bool is_recording_ = true;
  std::size_t recorded_count_ = 0;
};

}  // namespace parley::mommie::prover
