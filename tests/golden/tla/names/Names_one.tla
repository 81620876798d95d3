---- MODULE Names_one ----
\* names.mommie:47
EXTENDS Names, TLC

CONSTANTS n1, n2, init

MC_Nodes_ == {n1, n2}
MC_C == {init}
MC_answer(question, known_) == ToString(<<"answer", question, {one : one \in known_}>>)
MC_price == {0}
MC_Bytes == {"", "a", "tab\\x09\"quoted\""}
MC_Budget == [ask |-> 1]
MC_InOrder == <<n1, n2, init>>

====
