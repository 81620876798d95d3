// SPDX-License-Identifier: Apache-2.0
//
// Small programs whose verdict depends on one feature of the model. Most come in pairs that differ
// in one detail, of which one holds and the other is violated.
#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace parley::mommie::check::coverage_test {

struct CoverageCase {
  std::string name;
  std::string outcome;  ///< "holds", "undecided" or the name of the violated property.
  std::string source;

  friend std::ostream& operator<<(std::ostream& out, const CoverageCase& one) {
    return out << one.name;
  }
};

/// Member a asks everybody and waits for `answers` replies.
inline std::string poll(const std::string& answers, const std::string& faults) {
  return R"(
PROGRAM Poll;
CONSTANT Set<Principal> N;
CONSTANT Principal asker;
RECORD Ask { }
RECORD Yes { }
ROLE Node : N {
  INPUT go();
  OUTPUT done();
  TRANSITION Go WHEN INPUT go() WHERE ME == asker @@{ PUBLISH [ME, N, NOONE] Ask(); @@}
  TRANSITION Reply WHEN [asker, ME, NOONE] Ask @@{ PUBLISH [ME, asker, NOONE] Yes(); @@}
  TRANSITION Finish WHEN [N >= )" +
         answers + R"(, ME, NOONE] Yes @@{ OUTPUT done(); @@}
}
PROPERTY Ends == INPUT go AT n LEADSTO OUTPUT done AT n OR n IN FAULTY;
TEST t { N = {a, b, c}; asker = a; INPUT go <= 1; )" +
         faults + " }\n";
}

/// A sender that may stop. Receivers pass the news on if `relay` publishes it.
inline std::string gossip(const std::string& relay) {
  return R"(
PROGRAM Gossip;
CONSTANT Set<Principal> N;
RECORD News { }
ROLE Node : N {
  VAR Bool heard = FALSE;
  INPUT tell();
  TRANSITION Tell WHEN INPUT tell() @@{ PUBLISH [ME, N, NOONE] News(); @@}
  TRANSITION Hear WHEN [N >= 1, ME, NOONE] News @@{ heard <- TRUE; )" +
         relay + R"( @@}
}
PROPERTY Spreads ==
  (EXISTS n IN N MINUS FAULTY : Node[n].heard) LEADSTO FORALL n IN N MINUS FAULTY : Node[n].heard;
TEST t { N = {a, b, c}; INPUT tell <= 1; STOP <= 1; SYMMETRIC N; }
)";
}

/// The sender publishes numbered news until `until` matches.
inline std::string bulletin(const std::string& until, const std::string& issuers) {
  return R"(
PROGRAM Bulletin;
CONSTANT Set<Principal> N;
CONSTANT Principal sender;
RECORD News { Nat number; }
RECORD Got { Nat number; }
ROLE Node : N {
  VAR Nat sent = 0;
  INPUT tell();
  OUTPUT told(Nat number);
  OUTPUT heard(Nat number);
  TRANSITION Tell WHEN INPUT tell() WHERE ME == sender
  @@{ PUBLISH [ME, N, NOONE] News(sent) UNTIL )" +
         until + R"(; OUTPUT told(sent); sent <- sent + 1; @@}
  TRANSITION Hear WHEN [)" +
         issuers + R"(, ME, NOONE] News news
  @@{ OUTPUT heard(news.number); PUBLISH [ME, sender, NOONE] Got(news.number); @@}
}
PROPERTY AllHear == OUTPUT told(k) AT s LEADSTO FORALL n IN N : OUTPUT heard(k) AT n;
TEST t { N = {a, b, c}; sender = a; Nat = {0, 1}; INPUT tell <= 2; }
)";
}

/// A ticket is used once, unless the member forgets that it used it.
inline std::string ticket(const std::string& below) {
  return R"(
PROGRAM Ticket;
CONSTANT Set<Principal> N;
RECORD Used { Nat ticket; } KEY (ISSUER, ticket)
ROLE Node : N {
  VAR Nat uses = 0;
  VAR Bool tidied = FALSE;
  INPUT use();
  INPUT tidy();
  TRANSITION Use WHEN INPUT use()
  UNLESS KNOWN [ME, ME, NOONE] Used {{ ticket == 1; }} BECAUSE "a ticket is used once"
  @@{ uses <- uses + 1; PUBLISH [ME, N, NOONE] Used(1); @@}
  TRANSITION Tidy WHEN INPUT tidy()
  @@{ tidied <- TRUE; FORGET [ME, ME, NOONE] Used {{ ticket < )" +
         below + R"(; }}; @@}
}
INVARIANT Once == FORALL n IN N : Node[n].uses <= 1;
TEST t { N = {a, b}; INPUT use <= 2; INPUT tidy <= 1; CRASH <= 1; SYMMETRIC N; }
)";
}

/// A member may forget acknowledgements before it has counted them.
inline std::string acknowledgements(const std::string& issuers, const std::string& below) {
  return R"(
PROGRAM Acknowledgements;
CONSTANT Set<Principal> N;
RECORD Ack { Nat slot; } KEY (ISSUER, slot)
ROLE Node : N {
  VAR Bool begun = FALSE;
  VAR Bool counted = FALSE;
  INPUT tidy();
  TRANSITION Begin ON START @@{ begun <- TRUE; PUBLISH [ME, N, NOONE] Ack(1); @@}
  TRANSITION Count WHEN [N >= 2, ME, NOONE] Ack @@{ counted <- TRUE; @@}
  TRANSITION Tidy WHEN INPUT tidy()
  @@{ FORGET [)" +
         issuers + ", ME, NOONE] Ack {{ slot < " + below + R"(; }}; @@}
}
PROPERTY Counts == (EXISTS n IN N : Node[n].begun) LEADSTO FORALL n IN N : Node[n].counted;
TEST t { N = {a, b}; INPUT tidy <= 1; }
)";
}

/// A member stores a condition on the results of an EXTERNAL function.
inline std::string oracle(const std::string& result, const std::string& condition,
                          const std::string& values) {
  return R"(
PROGRAM Oracle;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Bool answer = FALSE;
  FUNCTION )" +
         result + R"( ask(Nat question) EXTERNAL;
  INPUT go();
  TRANSITION Go WHEN INPUT go() @@{ answer <- )" +
         condition + R"(; @@}
}
INVARIANT Never == FORALL n IN N : NOT Node[n].answer;
TEST t { N = {a}; INPUT go <= 1; )" +
         values + " }\n";
}

/// A member counts, and is done at `last`. A BOUND ends every behaviour at 3.
inline std::string counter(const std::string& last) {
  return R"(
PROGRAM Counter;
CONSTANT Set<Principal> N;
RECORD Tick { Nat n; }
ROLE Node : N {
  VAR Nat count = 0;
  INPUT go();
  OUTPUT done();
  TRANSITION Go WHEN INPUT go() @@{ PUBLISH [ME, ME, NOONE] Tick(0); @@}
  TRANSITION Count WHEN [ME, ME, NOONE] Tick tick
  @@{ count <- tick.n + 1; PUBLISH [ME, ME, NOONE] Tick(count); IF count == )" +
         last + R"( { OUTPUT done(); } @@}
}
PROPERTY Ends == INPUT go AT n LEADSTO OUTPUT done AT n;
TEST t { N = {a}; INPUT go <= 1; BOUND FORALL n IN N : Node[n].count < 3; }
)";
}

/// Members vote for themselves in a round that the TEST does not list.
inline std::string election(const std::string& quorum) {
  return R"(
PROGRAM Election;
CONSTANT Set<Principal> N;
RECORD Vote { Nat round; Principal candidate; }
ROLE Node : N {
  VAR Bool leads = FALSE;
  INPUT stand();
  TRANSITION Stand WHEN INPUT stand() @@{ PUBLISH [ME, N, NOONE] Vote(7, ME); @@}
  TRANSITION Win WHEN [N >= )" +
         quorum + R"(, ME, NOONE] Vote {{ round == 7; candidate == ME; }} @@{ leads <- TRUE; @@}
}
INVARIANT OneLeader == CARD({n IN N : Node[n].leads}) <= 1;
TEST t { N = {a, b, c}; Nat = {0}; INPUT stand <= 1; BYZANTINE <= 1; SYMMETRIC N; }
)";
}

/// Members accept an order if its digest is right, which no correct member has published.
inline std::string signed_order(const std::string& faults) {
  return R"(
PROGRAM SignedOrder;
CONSTANT Set<Principal> N;
CONSTANT Principal leader;
RECORD Order { Bytes value; Bytes digest; }
ROLE Node : N {
  VAR Set<Bytes> accepted = {};
  VAR Bool seen = FALSE;
  FUNCTION Bytes hash(Bytes value) EXTERNAL;
  TRANSITION Accept WHEN [leader, ME, NOONE] Order order WHERE NOT seen
  @@{ seen <- TRUE; IF hash(order.value) == order.digest { accepted <- {order.value}; } @@}
}
INVARIANT Agreement == CARD({value : n IN N, value IN Node[n].accepted}) <= 1;
TEST t { N = {a, b, c}; leader = a; Bytes = {"x", "y"}; )" +
         faults + " }\n";
}

/// A Byzantine member may attach any set of votes to a view change.
inline std::string view_change(const std::string& values, const std::string& guard) {
  return R"(
PROGRAM ViewChange;
CONSTANT Set<Principal> N;
RECORD Vote { Nat view; Nat slot; )" +
         values + R"( value; }
RECORD Change { Nat view; Set<Vote> votes; }
ROLE Node : N {
  VAR Nat view = 0;
  TRANSITION Join WHEN [n: N == 1, ME, NOONE] Change change WHERE change.view > view AND )" +
         guard + R"(
  @@{ view <- change.view; @@}
}
TEST t { N = {a, b}; Nat = {0, 1}; BYZANTINE <= 1; }
)";
}

inline std::vector<CoverageCase> coverage_cases() {
  const std::string unchanged = "INVARIANT Unchanged == FORALL n IN N : Node[n].view == 0;";
  return {
      {"WaitingForAllSurvivesARestart", "holds", poll("3", "CRASH <= 1;")},
      {"WaitingForAllFailsAfterAStop", "Ends", poll("3", "STOP <= 1;")},
      {"AMajoritySurvivesOneStop", "holds", poll("2", "STOP <= 1;")},
      {"AMajorityFailsAfterTwoStops", "Ends", poll("2", "STOP <= 2;")},
      {"AStopAndAByzantineMemberAddUp", "Ends", poll("2", "STOP <= 1; BYZANTINE <= 1;")},
      {"AStoppedSenderReachesOnlySome", "Spreads", gossip("")},
      {"RelayingRepairsAStoppedSender", "holds", gossip("PUBLISH [ME, N, NOONE] News();")},
      {"UntilAMajorityStarvesTheRest", "AllHear",
       bulletin("[N >= 2, ME, NOONE] Got {{ number == sent; }}", "sender")},
      {"UntilAllReachesAll", "holds",
       bulletin("[N >= 3, ME, NOONE] Got {{ number == sent; }}", "sender")},
      {"UntilAllReachesAQuorumPattern", "holds",
       bulletin("[N >= 3, ME, NOONE] Got {{ number == sent; }}", "N >= 1")},
      {"AnOldReplyEndsAnUntilTooEarly", "AllHear", bulletin("[N >= 3, ME, NOONE] Got", "N >= 1")},
      {"ForgettingDefeatsUnless", "Once", ticket("2")},
      {"ForgettingOlderStatementsIsSafe", "holds", ticket("1")},
      {"AForgottenStatementNeedNotFire", "Counts", acknowledgements("n: N == 1", "2")},
      {"ARetainedStatementMustFire", "holds", acknowledgements("n: N == 1", "1")},
      {"AFunctionCanReturnTrue", "Never", oracle("Bool", "ask(1)", "")},
      {"AFunctionCanChangeItsAnswer", "Never", oracle("Bool", "ask(1) != ask(1)", "")},
      {"AFunctionAnswersForEachElement", "Never",
       oracle("Bool", "CARD({k IN 1..3 : ask(k)}) == 2", "")},
      {"AFunctionReturnsListedValues", "Never", oracle("Nat", "ask(1) == 5", "Nat = {0, 5};")},
      {"AFunctionStaysInItsRange", "holds", oracle("1..3", "ask(1) > 3", "")},
      {"ABoundLeavesAPendingPromiseOpen", "undecided", counter("9")},
      {"ABoundAfterTheConsequenceIsHarmless", "holds", counter("2")},
      {"AByzantineMemberReusesAPublishedNumber", "OneLeader", election("2")},
      {"AFullQuorumResistsReusedNumbers", "holds", election("3")},
      {"AByzantineMemberComputesDigests", "Agreement", signed_order("BYZANTINE <= 1;")},
      {"AByzantineFollowerCannotOrder", "holds", signed_order("BYZANTINE <= 1 IN {b};")},
      {"ASetThatNothingReadsIsSampled", "holds", view_change("0..7", "TRUE")},
      {"ASmallSetIsFoundAmongTooMany", "Unchanged",
       view_change("0..7", "CARD(change.votes) == 1") + unchanged},
  };
}

}  // namespace parley::mommie::check::coverage_test
