// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/proof_review.h"

#include <algorithm>

#include "apps/control/revision/proof_assumptions.h"

namespace parley::revision {
namespace {

/// The document that defines the running instance of that name; nullopt if it starts empty. After
/// an abandoned change, that need not be the previous document.
std::optional<std::size_t> running_document_of(const Revision& next, const std::string& name,
                                               const PrincipalSet& process) {
  const InstanceRecord* const record = next.current(name);
  if (record == nullptr) return std::nullopt;
  std::size_t end = std::min<std::size_t>(record->document + 1, next.documents.size() - 1);
  if (next.rollout && std::ranges::contains(next.rollout->instances, record->id)) {
    const auto is_here = [&](const auto& each) { return process.contains(each.first); };
    const auto behind = std::ranges::find_if(next.rollout->behind, is_here);
    if (behind != next.rollout->behind.end()) end = std::min<std::size_t>(end, behind->second + 1);
  }
  for (; end > 0; --end) {
    const std::map<std::string, InstanceId>& numbers = next.documents[end - 1].instances;
    if (numbers.contains(name) && numbers.at(name) == record->first_id()) return end - 1;
  }
  return std::nullopt;
}

/// Returns what `ask` makes of the new file and the running cluster, or an empty Answer if there is
/// nothing to compare.
template <class Answer, class Ask>
Result<Answer> ask_assumptions(const ProofReview& review, const Ask& ask) {
  const Revision& next = review.next;
  const Result<Contents> file = review.wanted(next.documents.back());
  if (!file) return file.error();
  if (file->assumptions == nullptr || next.documents.size() < 2) return Answer{};
  std::vector<std::shared_ptr<const ProofAssumptions>> earlier;
  for (std::size_t i = 0; i + 1 < next.documents.size(); ++i) {
    const Result<Contents> read = review.running(next.documents[i]);
    if (!read) return read.error();
    earlier.push_back(read->assumptions);
  }
  const auto origin = [&](const std::string& name) {
    const std::optional<std::size_t> document = running_document_of(next, name, review.process);
    return document ? earlier[*document].get() : nullptr;
  };
  const auto state = [&](const std::string& name) {
    return review.states ? review.states(next.current(name)->id) : std::nullopt;
  };
  return ask(*file->assumptions, ProofAssumptions::Running{earlier.back().get(), origin, state});
}

Result<std::vector<std::string>> warnings_or_refusal(Result<ProofAssumptions::Review> review) {
  if (!review) return review.error();
  if (review->refusals.empty()) return std::move(review->warnings);
  std::string lines;
  for (const std::string& each : review->refusals) lines.append(lines.empty() ? "" : "\n") += each;
  return Error{ErrorCode::Configuration, std::move(lines)};
}

}  // namespace

Result<std::vector<std::string>> ProofReview::run() const {
  return warnings_or_refusal(
      ask_assumptions<ProofAssumptions::Review>(*this, std::mem_fn(&ProofAssumptions::review)));
}

Result<std::vector<std::string>> ProofReview::run_on(const std::set<std::string>& names,
                                                     bool is_upgraded) const {
  const auto ask = [&](const ProofAssumptions& file, const ProofAssumptions::Running& cluster) {
    return file.review_states(cluster, names, is_upgraded);
  };
  return warnings_or_refusal(ask_assumptions<ProofAssumptions::Review>(*this, ask));
}

Result<std::set<std::string>> ProofReview::changed_instances() const {
  return ask_assumptions<std::set<std::string>>(*this,
                                                std::mem_fn(&ProofAssumptions::changed_instances));
}

}  // namespace parley::revision
