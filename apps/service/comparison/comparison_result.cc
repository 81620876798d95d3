// SPDX-License-Identifier: Apache-2.0
#include "apps/service/comparison/comparison_result.h"

#include <algorithm>
#include <array>

namespace parley {
namespace {

ComparisonOutcome compare_pair(const StateDigest& left, const StateDigest& right,
                               bool is_canonical) {
  if (left.snapshot == right.snapshot) return ComparisonOutcome::Equal;
  const bool results_differ = left.results_since == right.results_since &&
                              left.results_since != ResultsDigest::unknown &&
                              left.results != right.results;
  if (left.code != right.code) {
    return results_differ ? ComparisonOutcome::Suspect : ComparisonOutcome::Incomparable;
  }
  if (is_canonical || results_differ || left.reads != right.reads) {
    return ComparisonOutcome::Different;
  }
  return left.content == right.content ? ComparisonOutcome::Incomparable
                                       : ComparisonOutcome::Suspect;
}

bool have_same_content(const StateDigest& left, const StateDigest& right, bool is_canonical) {
  return left.code == right.code &&
         compare_pair(left, right, is_canonical) <= ComparisonOutcome::Incomparable;
}

/// Whether `quorum` of the voters differ from `digest`, and not from each other.
bool is_outvoted(const StateDigest& digest, std::vector<StateDigest> voters, std::size_t quorum,
                 bool is_canonical) {
  const auto agreeing_with = [is_canonical](const StateDigest& one) {
    return [is_canonical, &one](const StateDigest& other) {
      return compare_pair(one, other, is_canonical) != ComparisonOutcome::Different;
    };
  };
  std::erase_if(voters, agreeing_with(digest));
  return std::ranges::any_of(voters, [&](const StateDigest& voter) {
    return std::cmp_greater_equal(std::ranges::count_if(voters, agreeing_with(voter)), quorum);
  });
}

}  // namespace

ComparisonResult compare_digests(const std::map<PrincipalId, StateDigest>& digests,
                                 const Membership& membership, bool is_canonical) {
  ComparisonResult result;
  std::vector<StateDigest> voters;
  (membership.members | membership.learners).for_each([&](PrincipalId replica) {
    const auto found = digests.find(replica);
    (found == digests.end() ? result.missing : result.compared).insert(replica);
    if (found != digests.end() && membership.members.contains(replica)) {
      voters.push_back(found->second);
    }
  });
  result.compared.for_each([&](PrincipalId replica) {
    const auto matches = [&](const StateDigest& voter) {
      return have_same_content(digests.at(replica), voter, is_canonical);
    };
    if (std::cmp_greater_equal(std::ranges::count_if(voters, matches),
                               majority(membership.members.size())))
      result.confirmed.insert(replica);
  });
  if (result.compared.size() < 2) return result;
  result.compared.for_each([&](PrincipalId replica) {
    const StateDigest& digest = digests.at(replica);
    result.compared.for_each([&](PrincipalId other) {
      result.outcome =
          std::max(result.outcome, compare_pair(digest, digests.at(other), is_canonical));
    });
    if (is_outvoted(digest, voters, majority(membership.members.size()), is_canonical)) {
      result.minority.insert(replica);
    }
  });
  if (result.outcome == ComparisonOutcome::Equal && !result.missing.empty()) {
    result.outcome = ComparisonOutcome::Partial;
  }
  return result;
}

const char* word_of(ComparisonOutcome outcome) {
  constexpr std::array words = {"not_compared", "partial", "equal",
                                "incomparable", "suspect", "different"};
  return words.at(static_cast<std::size_t>(outcome));
}

std::string describe_comparison(const ComparisonResult& result, const Deployment& deployment) {
  const auto names = [&](const PrincipalSet& nodes) {
    std::string text;
    nodes.for_each([&](PrincipalId node) {
      if (!text.empty()) text += ", ";
      text += node.value < deployment.principals.size() ? deployment.principals[node.value].name
                                                        : std::to_string(node.value);
    });
    return text;
  };
  const std::string at = " at position " + std::to_string(result.position);
  const std::string missing =
      result.missing.empty() ? "" : "; no digest from " + names(result.missing);
  const std::string compared = names(result.compared);
  switch (result.outcome) {
    case ComparisonOutcome::NotCompared:
      if (result.position == 0) return "not compared yet";
      return "not compared" + (missing.empty() ? "; there is only one replica" : missing);
    case ComparisonOutcome::Partial:
      return "partly compared; " + compared + " match" + at + missing;
    case ComparisonOutcome::Equal:
      return compared + " are equal" + at;
    case ComparisonOutcome::Incomparable:
      return "not compared; the snapshots of " + compared + at +
             " are ordered differently, or come from different versions of the plugin" + missing;
    case ComparisonOutcome::Suspect:
      return "the snapshots of " + compared + " differ" + at +
             "; either the plugin is not deterministic, or its snapshots are not canonical" +
             missing;
    case ComparisonOutcome::Different:
      break;
  }
  if (result.minority.empty()) {
    return "the states of " + compared + " differ" + at + ", and no majority agrees" + missing;
  }
  return "the state of " + names(result.minority) + " differs from the majority's" + at + missing;
}

}  // namespace parley
