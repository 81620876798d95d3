# SPDX-License-Identifier: Apache-2.0
"""Programs with known verdicts for `parley prove`."""
from typing import NamedTuple


class Mistake(NamedTuple):
    """An edit of an example, and the step that the counterexample must name."""
    example: str
    old: str
    new: str
    step: str
    is_slow: bool = False


class Construct(NamedTuple):
    """A role, a true claim about each node n, and a claim that `parley check` refutes."""
    name: str
    role: str
    right: str
    wrong: str
    declarations: str = ""
    limits: str = ""
    options: tuple[str, ...] = ()


PROOFS = {
    "paxos": "paxos/proof/paxos_proof.mommie",
    "reliable_broadcast": "reliable_broadcast/proof/reliable_broadcast_proof.mommie",
    "two_phase_commit": "two_phase_commit/proof/two_phase_commit_proof.mommie",
    "stable_broadcast": "stable_broadcast/proof/stable_broadcast_proof.mommie",
    "pbft": "pbft/proof/one_decision.mommie",
    "multi_paxos": "multi_paxos/proof/multi_paxos_proof.mommie",
}
OPTIONS = {"multi_paxos": ["--assume-no-overflow"]}
# Their other TESTs are too large to repeat for every mutant.
CHECK_OPTIONS = {"paxos": ["--test", "two_proposers"], "multi_paxos": ["--test", "restarting"]}

MISTAKES = [
    Mistake("paxos", "THEN mine ELSE last.voted", "THEN mine ELSE mine", "Choose"),
    Mistake("paxos", "CARD(A) DIV 2 + 1", "(CARD(A) + 1) DIV 2", "Choose", True),
    Mistake("paxos", "attempt + CARD(P)", "attempt + 1", "Again", True),
    Mistake("paxos", "VAR Nat promised", "VOLATILE VAR Nat promised", "", True),
    Mistake("reliable_broadcast", "VAR Bool echoed", "VOLATILE VAR Bool echoed", "Deliver"),
    Mistake("reliable_broadcast", "N >= F + 1", "N >= F", "Join"),
    Mistake("two_phase_commit", "N >= CARD(N)", "N >= CARD(N) - 1", "Commit"),
    Mistake("two_phase_commit", "CARD(C) == 1", "CARD(C) >= 1", "Finish"),
    Mistake("pbft", ".view <= GET(best", ".view >= GET(best", "Accept", True),
    Mistake("pbft", "c.view == view", "c.view <= view", "Accept", True),
    Mistake("pbft", "VAR Option<Certificate>", "VOLATILE VAR Option<Certificate>", "crash", True),
    Mistake("pbft", "(CARD(R) + F) DIV 2 + 1", "2 * F + 1", "Accept", True),
    Mistake("multi_paxos", "accept.slot >= first", "accept.slot >= known", "Voting", True),
    Mistake("multi_paxos", "leads(attempt, end)", "leads(attempt, known)", "Elect"),
]

PROGRAM = """PROGRAM Example;
CONSTANT Set<Principal> N;
RECORD Vote {{ Nat value; }}
{declarations}
ROLE Node : N {{
  VAR Nat x = 0;
  INPUT go(0..2 k);
  {role}
}}
DEFINE X(Principal n) == Node[n].x;
INVARIANT Claim == FORALL n IN N : {claim};
TEST t {{ N = {{a, b}}; Nat = {{0, 7}}; INPUT go <= 2; {limits} }}
"""


def on_input(body: str) -> str:
    return f"TRANSITION Go WHEN INPUT go(k) @@{{ {body} @@}}\n"


VOTES = on_input("PUBLISH [ME, N, N] Vote(k);")
VOTED = "Vote {{ value == X(n); }}"
QUEUE = "VAR Seq<Nat> q = <<>>;"
TALLY = "VAR Set<Principal> s = {}; WHEN [p: N == 1, ME, NOONE] Vote @@{ s <- s UNION {p}; "

CONSTRUCTS = [
    Construct("branches", on_input("Nat y <- 1; IF k > 1 { y <- 5; } x <- y; x <- x + k;"),
              "X(n) IN {0, 1, 2, 7}", "X(n) IN {0, 1, 2}"),
    Construct("division", on_input("x <- (k - 3) DIV 2 + 2 + (k - 3) MOD 4;"),
              "X(n) IN {0, 1, 3, 4}", "X(n) != 4"),
    Construct("choice", on_input("x <- CHOOSE y IN k .. 4;"), "X(n) <= 4", "X(n) < 4"),
    Construct("sets", "VAR Set<Nat> s = {0};" + on_input("s <- s UNION {k}; x <- MAX(s);"),
              "X(n) IN Node[n].s AND FORALL y IN Node[n].s : y <= X(n)",
              "X(n) IN Node[n].s AND CARD(Node[n].s) <= 2"),
    Construct("maps", "VAR Map<Nat, Vote> m = {};" + on_input("m[k] <- Vote(k); m <- m MINUS {1};"),
              "FORALL i IN KEYS(Node[n].m) : Node[n].m[i].value == i AND i != 1",
              "2 NOT IN KEYS(Node[n].m)"),
    Construct("digests",
              "VAR Option<Digest<Nat>> d = NONE;" + on_input("x <- k; d <- SOME(DIGEST(x));"),
              "Node[n].d == SOME(DIGEST(1)) => X(n) == 1", "Node[n].d == SOME(DIGEST(X(n)))"),
    Construct("crashes", "VOLATILE VAR Nat v = 0;" + on_input("x <- k; v <- k;"),
              "Node[n].v <= X(n)", "Node[n].v == X(n)", limits="CRASH <= 1;"),
    Construct("timers", "TIMER t[Nat]; WHEN TIMEOUT t[i] @@{ x <- i; @@}"
              + on_input("START t[k + 1] AFTER 1 s;"),
              "X(n) > 0 => Node[n].x' > 0", "Node[n].x' >= X(n)", limits="TIMEOUT t <= 2;"),
    Construct("loops", "OUTPUT saw(Nat i);" + on_input("FOR i IN 0 .. k { OUTPUT saw(i); }"),
              "OUTPUT saw(2) AT n => INPUT go(2) AT n AND OUTPUT saw(1) AT n",
              "OUTPUT saw(1) AT n => INPUT go(1) AT n"),
    Construct("quorums", VOTES + "WHEN [N >= CARD(N), ME, NOONE] Vote v @@{ x <- v.value; @@}",
              f"X(n) == 0 OR PUBLISHED [n] {VOTED}", "X(n) != 2"),
    Construct("majority in IF", VOTES + TALLY + "IF 2 * CARD(s) > CARD(N) { x <- 1; } @@}",
              "X(n) == 1 => 2 * CARD(Node[n].s) > CARD(N)", "Node[n].s != {} => X(n) == 1"),
    Construct("stored majority", "VAR Bool won = FALSE;" + VOTES + TALLY
              + "won <- 2 * CARD(s) > CARD(N); @@}",
              "Node[n].won == (2 * CARD(Node[n].s) > CARD(N))", "Node[n].s != {} => Node[n].won"),
    Construct("assumed definitions", on_input("x <- SIZE;"), "X(n) != 1", "X(n) != 2",
              "DEFINE SIZE == CARD(N); ASSUME SIZE > 1;"),
    Construct("delays", VOTES + "WHEN INPUT go(k) WHERE x == 0 "
              "@@{ x <- IF KNOWN [p: N == 1, ME, NOONE] Vote THEN 1 ELSE 2; @@}",
              "X(n) == 1 => PUBLISHED [N >= 1] Vote",
              "X(n) == 0 AND PUBLISHED [N >= 1] Vote => Node[n].x' != 2"),
    Construct("verifiers", on_input("PUBLISH [ME, NTH(N, 0), NOONE] Vote(k);")
              + "WHEN [p: N == 1, ME, NOONE] Vote v @@{ x <- 1; @@}",
              "X(n) == 1 OR PUBLISHED [N >= 1, n, NOONE] Vote => n == NTH(N, 0)",
              "NOT PUBLISHED [N >= 1, n, NOONE] Vote"),
    Construct("byzantine", VOTES + "WHEN [N > 1, ME, NOONE] Vote v @@{ x <- v.value; @@}",
              f"X(n) == 0 OR PUBLISHED [N MINUS FAULTY >= 1] {VOTED}",
              f"X(n) == 0 OR PUBLISHED [N MINUS FAULTY >= 2] {VOTED}",
              "ASSUME CARD(FAULTY) <= 1;", "BYZANTINE <= 1;"),
    Construct("external", "FUNCTION 0..3 f() EXTERNAL;" + on_input("x <- f();"),
              "X(n) <= 3", "X(n) != 3"),
    Construct("sequences", "VAR Log q = <<>>; VAR Log r = <<>>; INPUT put(Log l);"
              "WHEN INPUT put(l) @@{ r <- l; q <- NTH({l, r}, 0); @@}" + on_input("q <- <<>>;"),
              "Node[n].q == <<>> OR Node[n].q == Node[n].r", "Node[n].q == Node[n].r",
              "TYPE Log = Seq<Bool>;", "Log = {<<TRUE>>}; INPUT put <= 1;"),
    Construct("elements", QUEUE + on_input("q <- APPEND(q, k + 1); q[0] <- 1; x <- LEN(q);"),
              "X(n) == LEN(Node[n].q) AND (X(n) > 0 => HEAD(Node[n].q) == 1)",
              "3 NOT IN {Node[n].q[i] : i IN 0 .. LEN(Node[n].q) - 1}"),
    Construct("slices", QUEUE + on_input("q <- SUBSEQ(<<5, 6>> + <<7>>, k - 1, 2 * k);"),
              "Node[n].q IN {<<>>, <<5, 6>>, <<6, 7>>}", "Node[n].q IN {<<>>, <<5, 6>>, <<6>>}"),
    Construct("nested sequences", "VAR Seq<Seq<Bool>> q = <<>>;"
              + on_input("q <- APPEND(q, IF k > 0 THEN <<TRUE>> ELSE <<>>);"),
              "FORALL i IN 0 .. LEN(Node[n].q) - 1 : Node[n].q[i] != <<FALSE>>",
              "Node[n].q != <<<<TRUE>>, <<>>>>"),
    Construct("loops over sequences", QUEUE + "OUTPUT saw(Nat i);"
              + on_input("q <- APPEND(q, k); FOR i IN TAIL(q) { OUTPUT saw(i); }"),
              "OUTPUT saw(2) AT n => LEN(Node[n].q) > 1", "NOT OUTPUT saw(2) AT n"),
    Construct("sums over nodes", on_input("x <- MIN({k, 1});"),
              "SUM([p IN N -> X(p)]) >= X(n)", "SUM([p IN N -> X(p)]) <= 1",
              options=("--assume-no-overflow",)),
    Construct("sums over equal keys", on_input("x <- SUM([i IN {k, 1} -> i + 1]);"),
              "X(n) IN {0, 2, 3, 5}", "X(n) != 2"),
    Construct("ranks", "DEFINE RANK == CARD({r IN N : r != ME AND NTH({r, ME}, 0) == r});"
              + on_input("x <- RANK;"), "X(n) < CARD(N)", "X(n) == 0 OR X(n) < CARD(N) - 1"),
]

# x becomes 1 if a quorum counts an issuer whose statement the node does not know.
REPORT = "RECORD Report { 0..2 round; Principal by; } KEY (ISSUER, round)"
REPORTING = """ON START @@{
    PUBLISH [ME, N, NOONE] Report(0, ME);
    IF ME == NTH(N, 0) { PUBLISH [ME, N, NOONE] Report(1, ME); }
  @@}
  WHEN INPUT go(k) TRIGGER
  @@{ IF EXISTS p IN N : NOT KNOWN [q: N == 1, ME, NOONE] Report {{ by == p; }} { x <- 1; } @@}
"""
OWN_REPORTS = "LEMMA Own == FORALL n IN N : NOT PUBLISHED [n] Report {{ by != n; }};"
ANY_ROUND = "[N >= CARD(N), ME, NOONE] Report {{ round == ANY; by == ANY; }}"
ONE_ROUND = "[N >= CARD(N), ME, NOONE] Report {{ by == ANY; }}"


def forgetting(issuers: str) -> str:
    return f"WHEN {ONE_ROUND} @@{{ FORGET [{issuers}, ME, NOONE] Report {{{{ round < 1; }}}}; @@}}"


# The TRIGGER, the rest of the role, and whether running nodes keep x at 0.
FORGOTTEN = [
    ("ANDWHEN " + ANY_ROUND, "", True),
    ("ANDWHEN " + ONE_ROUND, forgetting("p: N == 1"), True),
    ("ANDWHEN " + ANY_ROUND, forgetting("p: N == 1"), False),
    ("ANDWHEN " + ONE_ROUND, forgetting("ME"), False),
    ("WHERE KNOWN " + ANY_ROUND, forgetting("p: N == 1"), True),
    ("ANDWHEN " + ONE_ROUND, "} ROLE Cleaner : N { " + forgetting("ME"), False),
]

# Assumptions that two nodes violate.
VIOLATED = [
    "ASSUME CARD(N) > 3 AND CARD(FAULTY) <= 1;",
    "ASSUME CARD(FAULTY) <= 1 AND (FAULTY SUBSETEQ N AND CARD(N) > 3);",
    "DEFINE SIZE == CARD(N); ASSUME SIZE > 3;",
]

DEPLOYMENT = """schema = 1
[deployment]
name = "example"
data_dir = "data"
[principals]
{principals}
[[authentication]]
between = "* <-> *"
mechanisms = ["ed25519"]
[[non_repudiation]]
from = "*"
to = "*"
mechanism = "ed25519"
[[program]]
name = "example"
source = "{source}"
constants = {{ {constants} }}
store = "journal"
"""

# A role, the limits of the TEST, and the reason that the prover must give.
UNDEFINED = [
    (on_input("x <- k - 1;"), "", "outside of its type"),
    (on_input("x <- 4 DIV k;"), "", "divisor"),
    ("VAR Map<Nat, Nat> m = {};" + on_input("x <- m[k];"), "", "lacks the key"),
    ("VAR Option<Nat> o = NONE;" + on_input("x <- GET(o);"), "", "NONE"),
    (on_input("x <- MIN({k} MINUS {1});"), "", "empty"),
    (QUEUE + on_input("q <- TAIL(q);"), "", "empty"),
    (QUEUE + on_input("q <- APPEND(q, 1); x <- q[k];"), "", "no such position"),
    (QUEUE + on_input("q[k] <- 1;"), "", "no such position"),
    (QUEUE + on_input("q <- q + <<k - 1>>;"), "", "outside of its type"),
    (QUEUE + on_input("q <- APPEND(q, k); x <- SUM(q);"), "", "overflows"),
    (on_input("x <- (k MOD 1000) * 2000000000 * 2000000000 * 2;"), "", "overflows"),
    (on_input("x <- 2000000000 * 2000000000 * 4;"), "", "overflows"),
    (on_input("x <- x + 1000000000 * 1000000000;"), "", "overflows"),
    (on_input("x <- x + x + 1;"), "", "overflows"),
    ("WHEN [p: N == 1, ME, NOONE] Vote v @@{ x <- v.value + 1; @@}", "BYZANTINE <= 1;",
     "overflows"),
]

# A role, a claim that is not inductive, further declarations, and a pattern for the report.
REPORTS = [
    ("VAR Nat y = 0; WHEN [p: N == 1, ME, NOONE] Vote v @@{ y <- v.value; @@}"
     + on_input("x <- y;"), "X(n) != 3 USING Heard",
     "LEMMA Heard == FORALL n IN N : Node[n].y == 0 OR "
     "PUBLISHED [N >= 1] Vote {{ value == Node[n].y; }};"
     "ROLE Voter : N { ON START @@{ PUBLISH [ME, N, NOONE] Vote(1); @@} }",
     r"PUBLISHED \[n\d\] Vote\(3\)"),
    ("VAR Seq<Bool> q = <<>>; INPUT put(Seq<Bool> l); WHEN INPUT put(l) @@{ q <- l; @@}",
     "Node[n].q == <<>>", "", r"before +Node\[n1\].q = <<>>"),
    (QUEUE + on_input("q <- <<2, 2, k>>;"), "Node[n].q != <<2, 2, 1>>", "",
     r"after +Node\[n1\].q = <<2, 2, 1>>"),
    ("WHEN [p: N == 1, ME, NOONE] Vote v @@{ x <- v.value + 1; @@}", "TRUE",
     "ASSUME CARD(FAULTY) <= 1;", "A Byzantine member can send any number"),
]

# A role, further declarations, and the code and line of the error.
REFUSED = [
    (QUEUE + on_input("q <- NTH({q, <<k>>}, 0);"), "", "M0223", 8),
    (on_input("x <- SUM({k, 1});"), "", "M0132", 8),
    (on_input("FOR i IN 0 .. k { x <- x + 1; }"), "", "M0223", 8),
    ("WHEN [N >= v.value, ME, NOONE] Vote v @@{ x <- 1; @@}", "", "M0223", 8),
    ("VAR Principal p = MAX(N);", "", "M0132", 8),
    ("", "DEFINE ONE == 1; CONSTANT Nat F = ONE;", "M0123.*cannot use the DEFINE", 4),
    ("", "ASSUME CARD(N) > 3 AND CARD(N) < 3;", "M0224", 4),
    ("", "ASSUME FAULTY SUBSETEQ N AND CARD(FAULTY) > CARD(N);", "M0224", 4),
]
