---- MODULE Quorums_three_voters ----
\* quorums.mommie:63
EXTENDS Quorums, TLC

CONSTANTS v1, v2, v3, t1

MC_V == {v1, v2, v3}
MC_T == {t1}
MC_WEIGHTS ==
  Satisfying([v \in V |-> IF v = v1 THEN 2 ELSE 1],
             LAMBDA whole : \A part \in DOMAIN whole : whole[part] \in Nat)
MC_SomeNat == {one \in 0..3 : one \in Nat}
MC_Budget == [object |-> 1]

Symmetry == Permutations({v2, v3})

Bound == \A t \in T : teller[t].heard < 3

\* A counterexample to this is a behaviour that reaches the property.
NeverObjection == ~Objection

====
