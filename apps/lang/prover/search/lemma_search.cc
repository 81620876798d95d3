// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/search/lemma_search.h"

#include <algorithm>
#include <array>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/format.h"
#include "apps/lang/prover/search/small_steps.h"

namespace parley::mommie::prover {
namespace {

/// Most guesses are found or refuted in the smallest universes, whose queries are the cheapest.
constexpr std::array<UniverseSize, 2> first_sizes{{{2, 1}, {2, 2}}};
/// The solver finds a step much sooner than it shows that there is none. The search therefore takes
/// a query that exhausts this effort as unsatisfiable, and the proof at the end decides.
constexpr std::uint32_t usual_effort = 600'000;
constexpr std::uint32_t highest_effort = 16 * usual_effort;
/// The proof with more lemmas takes minutes, and seldom succeeds.
constexpr std::size_t found_lemmas_max = 24;
/// The search is limited by the bytes of its queries, so that its result does not depend on the
/// load of the machine. A query that exhausts its effort also counts one byte for each step.
constexpr std::size_t query_bytes_max = 60'000'000;

class LemmaSearch {
 public:
  LemmaSearch(const SourceText& source, const Program& program, const ProofReport& failed,
              const ProofOptions& options)
      : source_(source),
        program_(program),
        failed_(failed),
        options_(options),
        guesses_(source, program, failed.has_byzantine, options.assumes_no_overflow) {}

  FoundLemmas run(std::vector<StateSample> reachable) {
    for (StateSample& state : reachable) guesses_.admit(std::move(state));
    for (const UniverseSize& size : first_sizes) {
      if (const std::optional<SearchEnd> end = strengthen(size)) return {*end};
    }
    for (;;) {
      drop_needless();
      if (lemmas_.size() > found_lemmas_max) return {};
      confirm();
      if (found_.report.verdict != Verdict::NotInductive) return std::move(found_);
      const Counterexample& example = found_.report.failures.front().counterexample.value();
      const UniverseSize size{std::max(size_.principals, example.principals_count),
                              std::max(size_.statements, example.statements_count)};
      if (size.principals == size_.principals && size.statements == size_.statements) {
        if (effort_ == highest_effort) return std::move(found_);
        effort_ = highest_effort;
      }
      if (const std::optional<SearchEnd> end = strengthen(size)) return {*end};
    }
  }

 private:
  /// The number that stands for the program's properties where others stand for lemmas.
  static constexpr std::size_t properties = 0;
  struct Lemma {
    Guess guess;
    std::size_t supports = properties;  ///< What it was added for.
    std::size_t step = 0;               ///< Where that was broken.
  };

  SmallSteps::GuessList all_but(std::size_t number) const {
    SmallSteps::GuessList list;
    for (const auto& [other, lemma] : lemmas_) {
      if (other != number) list.push_back(&lemma.guess);
    }
    return list;
  }

  /// Adds and drops lemmas until everything is inductive in this universe, or says why it cannot.
  std::optional<SearchEnd> strengthen(UniverseSize size) {
    size_ = size;
    steps_.emplace(program_, failed_, size, options_.assumes_no_overflow, solver_);
    steps_->effort = {effort_};
    preserved_.clear();
    for (std::size_t step = 0, quiet = 0; quiet < steps_->count();) {
      std::vector<std::size_t> open;
      SmallSteps::GuessList claimed;
      for (const auto& [number, lemma] : lemmas_) {
        if (preserved_.contains({step, number})) continue;
        open.push_back(number);
        claimed.push_back(&lemma.guess);
      }
      if (!preserved_.contains({step, properties})) open = {properties};
      if (open.empty()) {
        step = (step + 1) % steps_->count();
        ++quiet;
        continue;
      }
      quiet = 0;
      FailedStep failure = open.front() == properties
                               ? steps_->breaking_properties(step, all_but(properties))
                               : steps_->breaking_guesses(step, all_but(properties), claimed);
      if (!solver_.failure().empty()) return SearchEnd::GaveUp;
      if (failure.answer != Answer::Satisfiable) {
        for (const std::size_t number : open) preserved_[{step, number}] = latest_;
      } else if (const std::optional<SearchEnd> end = repair(step, open, std::move(failure))) {
        return end;
      }
    }
    return std::nullopt;
  }

  /// Excludes the state before the step. If no guess does, then no inductive set of guesses
  /// excludes the state after it either (Flanagan and Leino, Houdini), so the broken ones must go.
  std::optional<SearchEnd> repair(std::size_t step, const std::vector<std::size_t>& open,
                                  FailedStep failure) {
    const auto broken = std::ranges::find_if(open, [&](std::size_t number) {
      return number == properties || !guesses_.holds(lemmas_.at(number).guess, failure.after);
    });
    // The solver and the evaluator may disagree, because the solver only approximates some values.
    if (broken == open.end()) return SearchEnd::GaveUp;
    std::optional<Guess> guess =
        step == initial_step ? std::nullopt : guesses_.excluding(failure.before);
    if (guess) {
      const auto is_same = [&](const auto& entry) {
        return entry.second.guess.text == guess->text;
      };
      if (std::ranges::any_of(lemmas_, is_same)) return SearchEnd::GaveUp;
      lemmas_.emplace(++latest_, Lemma{*std::move(guess), *broken, step});
      return std::nullopt;
    }
    if (guesses_.is_exhausted()) return SearchEnd::GaveUp;
    if (*broken == properties) return SearchEnd::NoGuessHelps;
    for (auto entry = lemmas_.begin(); entry != lemmas_.end();) {
      const auto& [number, lemma] = *entry;
      const bool has_use = lemma.supports == properties || lemmas_.contains(lemma.supports);
      if (has_use && guesses_.holds(lemma.guess, failure.after)) {
        ++entry;
        continue;
      }
      std::erase_if(preserved_, [dropped = number](const auto& known) {
        return known.first.first != initial_step && known.second >= dropped;
      });
      entry = lemmas_.erase(entry);
    }
    guesses_.admit(std::move(failure.after));
    return std::nullopt;
  }

  /// If in doubt, the lemma stays.
  bool is_needed(std::size_t number) {
    const SmallSteps::GuessList others = all_but(number);
    SmallSteps& steps = steps_.value();
    for (std::size_t i = 0; i < steps.count(); ++i) {
      const std::size_t step = (lemmas_.at(number).step + i) % steps.count();
      if (step == initial_step) continue;
      if (steps.breaking_properties(step, others).answer != Answer::Unsatisfiable ||
          steps.breaking_guesses(step, others, others).answer != Answer::Unsatisfiable)
        return true;
    }
    return false;
  }

  /// A lemma is older than those that were added for it, so it goes before they are checked.
  void drop_needless() {
    for (auto entry = lemmas_.begin(); entry != lemmas_.end();)
      entry = is_needed(entry->first) ? std::next(entry) : lemmas_.erase(entry);
    for (auto& [number, lemma] : lemmas_) {
      if (!lemmas_.contains(lemma.supports)) lemma.supports = properties;
    }
  }

  /// Proves the program with the lemmas, from their text.
  void confirm() {
    found_ = {};
    std::string text;
    // Causes come before their consequences, as an author would write them.
    for (auto entry = lemmas_.rbegin(); entry != lemmas_.rend(); ++entry) {
      const std::string name =
          unused_name(program_, "Found" + std::to_string(found_.declarations.size() + 1));
      const std::string plain = "LEMMA " + name + " == " + entry->second.guess.text + ";\n";
      Diagnostics ignored;
      text += found_.declarations.emplace_back(format({name, plain}, ignored).value_or(plain));
    }
    found_.source = with_declarations(source_, text);
    Diagnostics diagnostics;
    CompiledSource compiled = compile(found_.source, diagnostics);
    if (!compiled.ok) return;
    found_.program = std::move(compiled.analysis.program);
    found_.report = lemmas_.empty() ? failed_ : prove(found_.program, options_);
    if (found_.report.verdict == Verdict::Proved) found_.end = SearchEnd::Proved;
  }

  Result<std::string> run_within_limit(const std::string& script) {
    query_bytes_ += script.size();
    if (query_bytes_ > query_bytes_max) return Error{ErrorCode::Unavailable, "too many queries"};
    Result<std::string> output = options_.run_solver(script);
    if (output && !output->starts_with("sat") && !output->starts_with("unsat"))
      query_bytes_ += effort_;
    return output;
  }

  const SourceText& source_;
  const Program& program_;
  const ProofReport& failed_;
  const ProofOptions& options_;
  const ProofOptions limited_{
      .run_solver = [this](const std::string& script) { return run_within_limit(script); }};
  Solver solver_{limited_};
  std::size_t query_bytes_ = 0;
  Guesses guesses_;
  UniverseSize size_;
  std::uint32_t effort_ = usual_effort;
  std::optional<SmallSteps> steps_;
  std::map<std::size_t, Lemma> lemmas_;  ///< By number.
  std::size_t latest_ = properties;      ///< The highest number so far.
  /// By step and lemma: the step preserves the lemma, given the lemmas up to this number.
  std::map<std::pair<std::size_t, std::size_t>, std::size_t> preserved_;
  FoundLemmas found_;
};

}  // namespace

bool may_lack_lemmas(const Program& program, const ProofReport& report) {
  if (report.verdict != Verdict::NotInductive || is_generated_model(program)) return false;
  // The proof of a property with USING would not see a new lemma.
  const auto failed =
      std::ranges::find(program.properties, report.failures.front().property, &Property::name);
  return failed == program.properties.end() || failed->hints.empty();
}

FoundLemmas search_lemmas(const SourceText& source, const Program& program,
                          const ProofReport& failed, std::vector<StateSample> reachable,
                          const ProofOptions& options) {
  PARLEY_ASSERT(may_lack_lemmas(program, failed));
  return LemmaSearch{source, program, failed, options}.run(std::move(reachable));
}

}  // namespace parley::mommie::prover
