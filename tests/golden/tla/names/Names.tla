---- MODULE Names ----
\* names.mommie as a specification, made by `parley tla`.
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
  Nodes_,     \* Set<Principal>
  C,          \* Set<Principal>
  answer(_, _), \* EXTERNAL: equal arguments, equal results
  price,      \* EXTERNAL: the possible results
  Bytes,      \* the values of Bytes
  InOrder,    \* all nodes, as a sequence
  Budget      \* limits on inputs and timeouts per node, and on faults

VARIABLES
  client,     \* the variables of each Client
  server,     \* the variables of each Server
  pool,       \* every statement that was ever published, by type
  fired,      \* the bindings of transitions that have fired: each fires once
  happened,   \* inputs taken and outputs made
  counts      \* how often each input or timeout has occurred at a node

vars == <<client, server, pool, fired, happened, counts>>

\* `issuer` publishes `record` to `verifiers`.
Statement(issuer, verifiers, record) ==
  [issuer |-> issuer, verifiers |-> verifiers, record |-> record]

\* The statements that are addressed to `verifier`.
For(verifier, statements) == {said \in statements : verifier \in said.verifiers}

\* The records that `issuer` vouches for.
From(issuer, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer = issuer}}

\* The nodes of a set as a sequence.
Ordered(members) == SelectSeq(InOrder, LAMBDA one : one \in members)

\* Always true, but TLC must evaluate the argument and reports an error if it is undefined.
HasValue(value) == \A one \in {value} : one = one

\* The value, which is undefined outside of `numbers`.
InType(value, numbers) ==
  IF value \in numbers THEN value ELSE Assert(FALSE, <<"out of range", value>>)

\* Folds `step` over the items, starting from `first`.
Fold(step(_, _), first, items) ==
  LET after[place \in 0..Len(items)] ==
        IF place = 0 THEN first ELSE step(after[place - 1], items[place])
  IN  after[Len(items)]

\* The map with this value for the key.
With(map, key, value) ==
  [place \in DOMAIN map \cup {key} |-> IF place = key THEN value ELSE map[place]]

Nodes == C \cup Nodes_

Init ==
  /\ client = [self \in C |-> [fired |-> "", all |-> <<>>]]
  /\ server = [self \in Nodes_ |-> [client |-> <<>>, sum |-> 0]]
  /\ pool = [Init |-> {}, Next |-> {}, Seen |-> {}]
  /\ fired = {}
  /\ happened = {}
  /\ counts = [ask |-> [self \in Nodes |-> 0]]

\* names.mommie:15
Ask(self) ==
  /\ counts.ask[self] < Budget.ask
  /\ \E value \in Bytes :
       /\ pool' = [pool EXCEPT
            !.Init = @ \cup {Statement(self, Nodes_, [LAMBDA_ |-> value, pool |-> self])}]
       /\ happened' = happened \cup {<<self, "ask", value>>}
       /\ counts' = [counts EXCEPT !.ask[self] = @ + 1]
       /\ UNCHANGED <<client, server, fired>>

\* names.mommie:18
Spec_(self) ==
  \E n \in Nodes_ :
  \E next \in From(n, For(self, pool.Next)) :
    /\ next.SUBSET_ # ""
    /\ <<self, "Spec_", n, next>> \notin fired
    /\ client' = [client EXCEPT ![self].fired = next.SUBSET_, ![self].all = Append(@, next.SUBSET_)]
    /\ fired' = fired \cup {<<self, "Spec_", n, next>>}
    /\ UNCHANGED <<server, pool, happened, counts>>

\* names.mommie:30
ServerAsk(self) ==
  \E client_ \in C :
  \E init \in From(client_, For(self, pool.Init)) :
    /\ init.pool = client_
    /\ <<self, "ServerAsk", client_, init>> \notin fired
    /\ LET self_ == answer(init.LAMBDA_, {client_})
       IN
       \E result \in price :
       LET newSum == InType(server[self].sum + result + 1, Nat)
           round(all, node) == UNION {{[client |-> With(after.client, node,
                                                        InType(after.sum + some, Nat)),
                                        sum |-> InType(after.sum + some, Nat),
                                        0evaluated |-> after.0evaluated \cup {HasValue(InType(after.sum +
                                                                                                some,
                                                                                              Nat))}] :
                                   some \in 0..1} :
                                 after \in all}
       IN
       \E done \in Fold(round, {[client |-> server[self].client, sum |-> newSum, 0evaluated |-> {}]},
                        Ordered(Nodes_)) :
         /\ FALSE \notin {HasValue(newSum)} \cup done.0evaluated
         /\ server' = [server EXCEPT ![self].client = done.client, ![self].sum = done.sum]
         /\ pool' = [pool EXCEPT
              !.Next = @ \cup {Statement(self, {client_}, [init |-> init, SUBSET_ |-> self_])},
              !.Seen = @ \cup {Statement(self, {c}, [number |-> done.sum]) : c \in C}]
         /\ fired' = fired \cup {<<self, "ServerAsk", client_, init>>}
         /\ UNCHANGED <<client, happened, counts>>

Next ==
  \/ \E self \in C :
       \/ Ask(self)
       \/ Spec_(self)
  \/ \E self \in Nodes_ : ServerAsk(self)

Spec == Init /\ [][Next]_vars

\* A step that stays enabled eventually happens; inputs and faults never have to.
Fairness ==
  /\ \A self \in C : WF_vars(Spec_(self))
  /\ \A self \in Nodes_ : WF_vars(ServerAsk(self))

FairSpec == Spec /\ Fairness

\* What must hold.

InRange == \A self \in Nodes_ : server[self].sum \in Nat

\* names.mommie:45
Sums == \A n \in Nodes_ : server[n].sum <= 3 * Cardinality(C)

====
