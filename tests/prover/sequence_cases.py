# SPDX-License-Identifier: Apache-2.0
"""Programs with sequences and sums for the tests of `parley prove`, and random ones."""
import random
import re

# A file in programs/, old text, new text, and the invariant or the fault that the report names.
MISTAKES = [
    ("queue.ado", ">= CAPACITY", "> CAPACITY", "Bounded"),
    ("queue.ado", "backlog := backlog - first;", "", "Backlog"),
    ("queue.ado", "APPEND(sizes, size)", "<<size>> + sizes", "InOrder"),
    ("log.mommie", "slot == LEN(log)", "slot >= LEN(log)", "Prefix"),
    ("log.mommie", "total + log[applied]", "total + log[0]", "Total"),
    ("log.mommie", "WHERE LEN(snapshot.log) > LEN(log)", "", "Applied"),
    ("ledger.mommie", "balances[to] + amount", "balances[ME] + amount", "Conserved"),
]

# Old and new text of the tutorial's bank. The checker refutes each variant too.
BANK_MISTAKES = [
    ("deposit(amount)!", "deposit(amount)+"),
    ("withdraw(amount)!", "withdraw(amount)+"),
    ("if (NOT ok) { refuse; }", ""),
]

# The random programs use some operators only through these definitions.
PRELUDE = """TYPE Items = Seq<Int>;
DEFINE REST(Items s) == TAIL(s);
DEFINE PART(Items s, Int i, Int j) == SUBSEQ(s, i, j);
DEFINE TOTAL(Items s) == SUM(s);
"""

# Each makes the prover misread an operator, while the checker reads it correctly.
PLANTED_FAULTS = {
    "TAIL drops the last element": ("TAIL(s)", "SUBSEQ(s, 0, LEN(s) - 1)"),
    "SUBSEQ includes its end": ("SUBSEQ(s, i, j)", "SUBSEQ(s, i, j + 1)"),
    "no sum is negative": ("SUM(s)", "MAX({0, SUM(s)})"),
}

PROGRAM = """PROGRAM Random;
CONSTANT Set<Principal> N;
{prelude}RECORD Copy {{ Items items; }}
ROLE Node : N {{
  VAR Items q = <<>>;
  {lifetime} Items r = <<>>;
  VAR Map<Int, Int> m = {{}};
  VAR Int t = 0;
{actions}}}
INVARIANT Claim == {claim};
TEST small {{ {bounds} }}
"""

OBJECT = """{prelude}ADO Random {{
  shared Items q := <<>>;
  shared Items r := <<>>;
  shared Map<Int, Int> m := {{}};
  shared Int t := 0;
{actions}  INVARIANT Claim == {claim};
}}
TEST small OF Random {{ a: a0(1), a0(2), a1(0), a2(1); b: a0(0), a1(2), a2(0); }}
"""

# What `t` keeps track of: a measure, and the operations that change it. An operation has a guard,
# a statement, the change of the measure, and changes that are nearly right. $ is a number.
LEDGERS = {
    "TOTAL(q)": [
        ("TRUE", "q <- APPEND(q, $);", "$", ["k + 1"]),
        ("TRUE", "q <- <<$>> + q;", "$", ["1"]),
        ("TRUE", "q <- q + <<$, $>>;", "2 * $", ["$"]),
        ("q != <<>>", "q <- REST(q);", "-HEAD(q)", ["-q[LEN(q) - 1]"]),
        ("LEN(q) > 0", "q <- PART(q, 0, LEN(q) - 1);", "-q[LEN(q) - 1]", ["0", "-q[0]"]),
        ("k < LEN(q)", "q[k] <- $;", "$ - q[k]", ["$", "$ - q[0]"]),
        ("TRUE", "q <- <<>>;", "-t", ["0"]),
    ],
    "LEN(q)": [
        ("TRUE", "q <- APPEND(q, $);", "1", ["k"]),
        ("TRUE", "q <- q + q + <<$>>;", "t + 1", ["2"]),
        ("LEN(q) > k", "q <- REST(q);", "-1", ["-k"]),
        ("k < LEN(q)", "q <- PART(q, 0, k);", "k - t", ["k + 1 - t"]),
        ("TRUE", "q <- PART(q, k, LEN(q));", "-MIN({k, t})", ["-k"]),
    ],
    "SUM(m)": [
        ("k NOT IN KEYS(m)", "m[k] <- $;", "$", ["1"]),
        ("TRUE", "m[k] <- $;", "$ - (IF k IN KEYS(m) THEN m[k] ELSE 0)", ["$"]),
        ("k IN KEYS(m)", "m <- m MINUS {k};", "-m[k]", ["-k"]),
        ("k IN KEYS(m) AND 1 IN KEYS(m)", "m[k] <- m[k] + 1; m[1] <- m[1] - 1;", "0", ["k"]),
        ("k IN KEYS(m) AND 1 IN KEYS(m)", "m <- m MINUS {k, 1};",
         "-m[k] - (IF k == 1 THEN 0 ELSE m[1])", ["-m[k] - m[1]"]),
    ],
}

# Each is true for some programs, or for some of the sequences that replace @.
CLAIMS = [
    "TOTAL(@) >= 0", "TOTAL(@) >= 0", "TOTAL(@) <= TOTAL(@)", "TOTAL(@) >= LEN(q)",
    "TOTAL(q) == 0 => q == <<>>", "LEN(@) <= LEN(@)", "LEN(@) <= 2", "@ == @", "@ != @",
    "PART(q, 0, 1) + PART(q, 1, LEN(q)) == q", "PART(q, 0, LEN(q) - 1) == q",
    "q != <<>> => REST(q) == PART(q, 1, LEN(q))",
    "q != <<>> => APPEND(REST(q), q[LEN(q) - 1]) == q",
    "FORALL i IN 0 .. LEN(q) - 1 : q[i] >= 0", "FORALL i IN 0 .. LEN(q) - 1 : q[i] <= TOTAL(q)",
    "SUM([i IN 0 .. LEN(q) - 1 -> q[i] + 1]) >= TOTAL(q)", "SUM([i IN KEYS(m) -> 1]) <= 1",
    "SUM([v IN {q[i] : i IN 0 .. LEN(q) - 1} -> v]) == TOTAL(q)", "CARD({q, @}) == 1",
]
SEQUENCES = ["q", "q", "r", "PART(q, 0, 1)", "PART(q, 1, 9)", "APPEND(q, 1)", "r + q",
             "PART(<<>>, 0, 0)"]  # A bare <<>> has no type in some of the claims.


def as_method(number: int, guard: str, body: str) -> str:
    return f"  method a{number}(0..2 k) {{ if ({guard}) {{ {body.replace('<-', ':=')} }} }}\n"


def as_transition(number: int, guard: str, body: str) -> str:
    return (f"  INPUT a{number}(0..2 k);\n"
            f"  TRANSITION A{number} WHEN INPUT a{number}(k) WHERE {guard} @@{{ {body} @@}}\n")


def random_program(seed: int) -> tuple[str, str]:
    """Returns a file's suffix and its text. Most claims are true or nearly true."""
    source = random.Random(seed)
    pick = source.choice
    measure = pick(["TOTAL(q)", *LEDGERS])
    operations = LEDGERS[measure]
    actions = []
    for guard, statement, right, wrong in [pick(operations[:2]), *source.sample(operations, 2)]:
        change = pick(wrong) if source.random() < 0.2 else right
        body = f"t <- t + ({change}); {statement} {pick(['', '', 'r <- q;'])}"
        actions.append((guard, body.replace("$", pick(["k", "k", "(k - 1)", "2"]))))
    claim = f"t {pick(['==', '==', '==', '<=', '>='])} {measure}"
    if source.random() < 0.4:
        claim = re.sub("@", lambda _: f"({pick(SEQUENCES)})", pick(CLAIMS))
    if seed % 2 == 0:
        methods = "".join(as_method(i, *action) for i, action in enumerate(actions))
        return ".ado", OBJECT.format(prelude=PRELUDE, actions=methods, claim=claim)
    transitions = "".join(as_transition(i, *action) for i, action in enumerate(actions))
    bounds = "N = {a}; INPUT a0 <= 2; INPUT a1 <= 1; INPUT a2 <= 1; CRASH <= 1;"
    if source.random() < 0.3:
        transitions = transitions.replace("r <- q;", "PUBLISH [ME, N, NOONE] Copy(q);")
        transitions += "  WHEN [p: N == 1, ME, NOONE] Copy c @@{ r <- c.items; @@}\n"
        bounds = "N = {a, b}; INPUT a0 <= 1; INPUT a1 <= 1; INPUT a2 <= 0;"
    if claim.startswith("t ") and source.random() < 0.3:
        claim = f"SUM([n IN N -> t - {measure}]) {claim.split()[1]} 0"
    else:
        claim = f"FORALL n IN N : {claim}"
    return ".mommie", PROGRAM.format(
        prelude=PRELUDE, lifetime=pick(["VAR", "VOLATILE VAR"]), actions=transitions,
        claim=re.sub(r"\b([qrmt])\b", r"Node[n].\1", claim), bounds=bounds)
