---- MODULE Faults_lies ----
\* faults.mommie:57
EXTENDS Faults, TLC

CONSTANTS n1, n2

MC_N == {n1, n2}
MC_leader == n1
MC_SomeNat == {1, 2}
MC_Budget == [tick |-> 1, alarm |-> 0, crashes |-> 0, byzantine |-> 1]
MC_MayLie == {n2} \cap Nodes

====
