---- MODULE Quorums ----
\* quorums.mommie as a specification, made by `parley tla`.
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
  V,          \* Set<Principal>
  T,          \* Set<Principal>
  WEIGHTS,    \* Map<Principal, Nat>
  SomeNat,    \* the values of Nat
  Budget      \* limits on inputs and timeouts per node, and on faults

VARIABLES
  voter,      \* the variables of each Voter
  teller,     \* the variables of each Teller
  pool,       \* every statement that was ever published, by type
  known,      \* the statements that each node has received, where that is modelled
  fired,      \* the bindings of transitions that have fired: each fires once
  happened,   \* inputs taken and outputs made
  counts      \* how often each input or timeout has occurred at a node

vars == <<voter, teller, pool, known, fired, happened, counts>>

\* `issuer` publishes `record` to `verifiers`.
Statement(issuer, verifiers, record) ==
  [issuer |-> issuer, verifiers |-> verifiers, record |-> record]

\* The statements that are addressed to `verifier`.
For(verifier, statements) == {said \in statements : verifier \in said.verifiers}

\* The records that `issuer` vouches for.
From(issuer, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer = issuer}}

\* The records that one of `issuers` vouches for.
FromAny(issuers, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer \in issuers}}

\* Merge: knowing [I1] X and [I2] X implies [I1 \cup I2] X. These are the `issuers` that
\* vouch for the record.
Vouching(record, issuers, statements) ==
  issuers \cap {said.issuer : said \in {statement \in statements : statement.record = record}}

\* The sum of the values of `members`.
Sum(members, values) ==
  LET total[rest \in SUBSET members] ==
        IF rest = {} THEN 0
        ELSE LET first == CHOOSE one \in rest : TRUE
             IN  values[first] + total[rest \ {first}]
  IN  total[members]

\* The value, which is undefined unless it passes the test.
Satisfying(value, step(_)) ==
  IF step(value) THEN value ELSE Assert(FALSE, <<"out of range", value>>)

OBJECTION(self) == \E v \in V : From(v, known[self].Veto) # {}

Nodes == V \cup T

Init ==
  /\ voter = [self \in V |-> [voted |-> 0]]
  /\ teller = [self \in T |-> [accepted |-> FALSE, heavy |-> FALSE, heard |-> 0]]
  /\ pool = [Ballot |-> {}, Start |-> {}, Tally |-> {}, Veto |-> {}]
  /\ known = [self \in Nodes |-> [Ballot |-> {}, Veto |-> {}]]
  /\ fired = {}
  /\ happened = {}
  /\ counts = [object |-> [self \in Nodes |-> 0]]

\* ON START and ON RECOVER run before any other step.
Ready(self) == ~(self \in T /\ self \in T /\ <<self, "Open">> \notin fired)

\* quorums.mommie:17
Vote(self) ==
  /\ Ready(self)
  /\ \E t \in T :
     \E begin \in From(t, For(self, pool.Start)) :
       /\ begin.round = voter[self].voted + 1
       /\ <<self, "Vote", t, begin>> \notin fired
       /\ \E yes \in {TRUE, FALSE} :
          LET newBallot == {Statement(self, T,
                                      [round |-> begin.round,
                                       yes |-> yes,
                                       reason |-> IF yes THEN "a" ELSE "b"])}
          IN
            /\ voter' = [voter EXCEPT ![self].voted = begin.round]
            /\ pool' = [pool EXCEPT !.Ballot = @ \cup newBallot]
            /\ known' = [known EXCEPT ![self].Ballot = @ \cup For(self, newBallot)]
            /\ fired' = fired \cup {<<self, "Vote", t, begin>>}
            /\ UNCHANGED <<teller, happened, counts>>

\* quorums.mommie:25
Object(self) ==
  /\ Ready(self)
  /\ counts.object[self] < Budget.object
  /\ LET newVeto == {Statement(self, T, <<>>)}
     IN
       /\ pool' = [pool EXCEPT !.Veto = @ \cup newVeto]
       /\ known' = [known EXCEPT ![self].Veto = @ \cup For(self, newVeto)]
       /\ happened' = happened \cup {<<self, "object">>}
       /\ counts' = [counts EXCEPT !.object[self] = @ + 1]
       /\ UNCHANGED <<voter, teller, fired>>

\* quorums.mommie:37
Open(self) ==
  /\ self \in T
  /\ <<self, "Open">> \notin fired
  /\ pool' = [pool EXCEPT !.Start = @ \cup {Statement(self, V, [round |-> 1])}]
  /\ fired' = fired \cup {<<self, "Open">>}
  /\ UNCHANGED <<voter, teller, known, happened, counts>>

\* quorums.mommie:42
Accept(self) ==
  /\ Ready(self)
  /\ ~teller[self].accepted
  /\ ~OBJECTION(self)
  /\ \E ballot \in {[round |-> one.round] : one \in FromAny(V, known[self].Ballot)} :
     LET q == {member \in V :
                \E one \in From(member, known[self].Ballot) : [round |-> one.round] = ballot}
     IN
       /\ ballot.round = 1
       /\ Cardinality(q) >= 2
       /\ ~(\E v \in V : \E ballot_2 \in From(v, known[self].Ballot) : ~ballot_2.yes /\ v # self)
       /\ <<self, "Accept", ballot>> \notin fired
       /\ teller' = [teller EXCEPT
            ![self].accepted = TRUE,
            ![self].heard = Cardinality({ballot_3 \in FromAny(V, known[self].Ballot) :
                                          /\ ballot_3.yes
                                          /\ Cardinality(Vouching(ballot_3, V, known[self].Ballot)) >=
                                               1})]
       /\ pool' = [pool EXCEPT
            !.Tally = @ \cup {Statement(self, V,
                                        [voters |-> q, reasons |-> FromAny(q, known[self].Ballot)])}]
       /\ fired' = fired \cup {<<self, "Accept", ballot>>}
       /\ happened' = happened \cup {<<self, "done", Cardinality(q)>>}
       /\ UNCHANGED <<voter, known, counts>>

\* quorums.mommie:53
Weigh(self) ==
  /\ Ready(self)
  /\ \E ballot \in FromAny(DOMAIN WEIGHTS, known[self].Ballot) :
       /\ ballot.reason = "a"
       /\ Sum(Vouching(ballot, DOMAIN WEIGHTS, known[self].Ballot), WEIGHTS) > 2
       /\ <<self, "Weigh", ballot>> \notin fired
       /\ teller' = [teller EXCEPT ![self].heavy = TRUE]
       /\ fired' = fired \cup {<<self, "Weigh", ballot>>}
       /\ UNCHANGED <<voter, pool, known, happened, counts>>

\* A node receives a statement whose delivery is modelled explicitly.
Deliver(self) ==
  /\ Ready(self)
  /\ \/ \E statement \in For(self, pool.Ballot) \ known[self].Ballot :
          known' = [known EXCEPT ![self].Ballot = @ \cup {statement}]
     \/ \E statement \in For(self, pool.Veto) \ known[self].Veto :
          known' = [known EXCEPT ![self].Veto = @ \cup {statement}]
  /\ UNCHANGED <<voter, teller, pool, fired, happened, counts>>

Next ==
  \/ \E self \in V :
       \/ Vote(self)
       \/ Object(self)
  \/ \E self \in T :
       \/ Open(self)
       \/ Accept(self)
       \/ Weigh(self)
  \/ \E self \in Nodes : Deliver(self)

Spec == Init /\ [][Next]_vars

\* A step that stays enabled eventually happens; inputs and faults never have to.
Fairness ==
  /\ \A self \in V : WF_vars(Vote(self))
  /\ \A self \in T :
       /\ WF_vars(Open(self))
       /\ WF_vars(Accept(self))
       /\ WF_vars(Weigh(self))
  /\ \A self \in Nodes : WF_vars(Deliver(self))

FairSpec == Spec /\ Fairness

\* What must hold.

InRange ==
  (\A self \in V : voter[self].voted \in Nat) /\ (\A self \in T : teller[self].heard \in Nat)

\* quorums.mommie:58
Accepted ==
  \A t \in T :
    teller[t].accepted =>
      (\E ballot \in {[round |-> one.round] : one \in FromAny(V, pool.Ballot)} :
         Cardinality({member \in V :
                       \E one \in From(member, pool.Ballot) : [round |-> one.round] = ballot}) >= 2)

\* quorums.mommie:59
ToAll ==
  \A t \in T :
    \A x \in From(t, {said \in pool.Tally : V \subseteq said.verifiers}) : Cardinality(x.voters) > 1

\* quorums.mommie:60
Objection == \E t \in T : OBJECTION(t)

\* quorums.mommie:61
Closes == \A t \in T, n \in SomeNat : <<t, "done", n>> \in happened ~> teller[t].accepted /\ n > 1

====
