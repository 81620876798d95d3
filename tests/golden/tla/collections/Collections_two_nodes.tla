---- MODULE Collections_two_nodes ----
\* collections.mommie:74
EXTENDS Collections, TLC

CONSTANTS n1, n2

MC_N == {n1, n2}
MC_LIMIT == 2
MC_SHARE ==
  Satisfying([p \in N |-> IF p = n1 THEN 1 ELSE 2],
             LAMBDA whole : \A part \in DOMAIN whole : whole[part] \in Nat)
MC_Budget == [count |-> 1, visit |-> 1]
MC_InOrder == <<n1, n2>>

\* A counterexample to this is a behaviour that reaches the property.
NeverCounted == ~Counted

====
