---- MODULE Collections ----
\* collections.mommie as a specification, made by `parley tla`.
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
  N,          \* Set<Principal>
  LIMIT,      \* Nat
  SHARE,      \* Map<Principal, Nat>
  InOrder,    \* all nodes, as a sequence
  Budget      \* limits on inputs and timeouts per node, and on faults

VARIABLES
  node,       \* the variables of each Node
  pool,       \* every statement that was ever published, by type
  fired,      \* the bindings of transitions that have fired: each fires once
  happened,   \* inputs taken and outputs made
  counts      \* how often each input or timeout has occurred at a node

vars == <<node, pool, fired, happened, counts>>

\* `issuer` publishes `record` to `verifiers`.
Statement(issuer, verifiers, record) ==
  [issuer |-> issuer, verifiers |-> verifiers, record |-> record]

\* The statements that are addressed to `verifier`.
For(verifier, statements) == {said \in statements : verifier \in said.verifiers}

\* The records that `issuer` vouches for.
From(issuer, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer = issuer}}

Min(numbers) == CHOOSE first \in numbers : \A one \in numbers : first <= one

Max(numbers) == CHOOSE first \in numbers : \A one \in numbers : first >= one

\* The nodes of a set as a sequence.
Ordered(members) == SelectSeq(InOrder, LAMBDA one : one \in members)

\* The numbers of a set as an ascending sequence.
Ascending(numbers) ==
  LET sorted[rest \in SUBSET numbers] ==
        IF rest = {} THEN <<>> ELSE <<Min(rest)>> \o sorted[rest \ {Min(rest)}]
  IN  sorted[numbers]

\* Tests the items in order, up to the first one that fails.
ForAllIn(items, step(_)) == \A place \in 1..Len(items) : step(items[place])

\* Always true, but TLC must evaluate the argument and reports an error if it is undefined.
HasValue(value) == \A one \in {value} : one = one

\* The value `second`, which is undefined if `first` is.
Strictly(first, second) == CASE HasValue(first) -> second

\* The same set or function, which TLC must evaluate completely.
Evaluated(value) == CHOOSE one \in {value} : one = one

\* The value, which is undefined outside of `numbers`.
InType(value, numbers) ==
  IF value \in numbers THEN value ELSE Assert(FALSE, <<"out of range", value>>)

\* The value, which is undefined unless it passes the test.
Satisfying(value, step(_)) ==
  IF step(value) THEN value ELSE Assert(FALSE, <<"out of range", value>>)

Members(items) == {items[place] : place \in DOMAIN items}

\* Folds `step` over the items, starting from `first`.
Fold(step(_, _), first, items) ==
  LET after[place \in 0..Len(items)] ==
        IF place = 0 THEN first ELSE step(after[place - 1], items[place])
  IN  after[Len(items)]

\* The map with this value for the key.
With(map, key, value) ==
  [place \in DOMAIN map \cup {key} |-> IF place = key THEN value ELSE map[place]]

TWICE(n) == n * 2
OTHERS(p) == {q \in N : q # p}
NEXT_(self) == IF node[self].steps = 7 THEN 0 ELSE node[self].steps + 1
ADDED(self, n) == node[self].steps + n

ASSUME Cardinality(N) = 2 /\ LIMIT > 0

Nodes == N

Init ==
  /\ node = [self \in N |->
       [steps |-> 0,
        low |-> -3,
        colour |-> "Red",
        seen |-> <<>>,
        points |-> Satisfying(Evaluated([x \in 0..1 |-> [x |-> InType(x, 0..7), colour |-> "Blue"]]),
                              LAMBDA whole : \A part \in DOMAIN whole : part \in Nat),
        list |-> <<4, 2>>,
        numbers |-> {},
        friend |-> <<>>,
        odd |-> FALSE]]
  /\ pool = [Point |-> {}, Note |-> {}]
  /\ fired = {}
  /\ happened = {}
  /\ counts = [count |-> [self \in Nodes |-> 0], visit |-> [self \in Nodes |-> 0]]

\* collections.mommie:33
Count(self) ==
  /\ counts.count[self] < Budget.count
  /\ \E how \in {"Red", "Green", "Blue"} :
     \E by \in 0..7 :
       /\ by < LIMIT
       /\ how # "Blue"
       /\ LET newLow == (-node[self].low) - TWICE(by) \div 3
              newNumbers == IF how = "Red"
                            THEN node[self].numbers
                            ELSE IF by = 0
                                 THEN Satisfying(((node[self].numbers \cup {newLow + 10, by}) \ {1}) \cap
                                                   0..20,
                                                 LAMBDA whole__ :
                                                   \A part__ \in whole__ : part__ \in Nat)
                                 ELSE node[self].numbers
              all == {TWICE(n) : n \in {n \in newNumbers : n > 1}} \cup
                       (UNION {{a + b : b \in a..by} : a \in 0..by})
              newPoints == With(node[self].points, InType(by, Nat),
                                LET p == node[self].points[0]
                                    q == [x |-> InType(by, 0..7), colour |-> how]
                                IN  Strictly(<<p, q>>, IF p.colour = q.colour THEN p ELSE q))
              newList == IF how = "Red"
                         THEN IF NEXT_(self) % 2 = 1
                              THEN Satisfying(Append(node[self].list, NEXT_(self) + by),
                                              LAMBDA whole :
                                                \A part \in DOMAIN whole : whole[part] \in Nat)
                              ELSE Tail(node[self].list)
                         ELSE node[self].list
          IN
            /\ node' = [node EXCEPT
                 ![self].steps = NEXT_(self),
                 ![self].low = newLow,
                 ![self].colour = IF how = "Red" THEN "Green" ELSE @,
                 ![self].points = newPoints,
                 ![self].list = newList,
                 ![self].numbers = newNumbers,
                 ![self].friend = IF how = "Red"
                                  THEN @
                                  ELSE IF by = 0 THEN <<Ordered(OTHERS(self))[1]>> ELSE @,
                 ![self].odd = NEXT_(self) % 2 = 1]
            /\ pool' = [pool EXCEPT
                 !.Note = @ \cup {Statement(self, OTHERS(self),
                                            [point |-> newPoints[by],
                                             text |-> IF NEXT_(self) % 2 = 1
                                                      THEN <<"odd  one">>
                                                      ELSE <<>>,
                                             numbers |-> newList])}]
            /\ happened' =
                 happened \cup {<<self, "count", how, by>>,
                                <<self, "counted",
                                  Satisfying(all,
                                             LAMBDA whole____ :
                                               \A part____ \in whole____ : part____ \in Nat), newLow>>}
            /\ counts' = [counts EXCEPT !.count[self] = @ + 1]
            /\ UNCHANGED fired

\* collections.mommie:54
Visit(self) ==
  /\ counts.visit[self] < Budget.visit
  /\ LET round(after, p) == LET newSeen == With(after.seen, p,
                                                InType(Len(after.list) + SHARE[p], Nat))
                            IN  [seen |-> newSeen,
                                 list |-> Append(after.list, Cardinality(DOMAIN newSeen)),
                                 0evaluated |-> after.0evaluated \cup {HasValue(newSeen)}]
         done == Fold(round, [seen |-> node[self].seen, list |-> node[self].list, 0evaluated |-> {}],
                      Ordered(N))
         round_(after_, n) == [steps |-> IF n \in node[self].numbers THEN 0 ELSE InType(n, 0..7),
                               0evaluated |-> after_.0evaluated \cup
                                 (IF n \in node[self].numbers
                                  THEN {}
                                  ELSE {HasValue(InType(n, 0..7))})]
         done_ == Fold(round_, [steps |-> node[self].steps, 0evaluated |-> {}],
                       Ascending({i \in 1..3 : i # 2}))
     IN
       /\ FALSE \notin done.0evaluated \cup done_.0evaluated
       /\ node' = [node EXCEPT
            ![self].steps = done_.steps,
            ![self].seen = done.seen,
            ![self].list = done.list]
       /\ pool' = [pool EXCEPT
            !.Point = @ \cup {Statement(self, N,
                                        [x |-> InType(Min({n_2, 7}), 0..7),
                                         colour |-> node[self].colour]) :
              n_2 \in Members(done.list)}]
       /\ happened' = happened \cup {<<self, "visit">>}
       /\ counts' = [counts EXCEPT !.visit[self] = @ + 1]
       /\ UNCHANGED fired

\* collections.mommie:65
Read(self) ==
  \E n \in N :
  \E note \in From(n, For(self, pool.Note)) :
    /\ note.text = <<"odd  one">>
    /\ Len(note.numbers) > 0
    /\ ForAllIn(Ascending(DOMAIN node[self].points),
                LAMBDA i :
                  ForAllIn(Ascending({i}),
                           LAMBDA j :
                             /\ node[self].points[i].x <= Max({note.numbers[1], 7})
                             /\ {j} \subseteq DOMAIN node[self].points))
    /\ <<self, "Read", n, note>> \notin fired
    /\ node' = [node EXCEPT ![self].friend = <<n>>]
    /\ fired' = fired \cup {<<self, "Read", n, note>>}
    /\ UNCHANGED <<pool, happened, counts>>

Next ==
  \/ \E self \in N :
       \/ Count(self)
       \/ Visit(self)
       \/ Read(self)

Spec == Init /\ [][Next]_vars

\* A step that stays enabled eventually happens; inputs and faults never have to.
Fairness ==
  /\ \A self \in N : WF_vars(Read(self))

FairSpec == Spec /\ Fairness

\* What must hold.

InRange == \A self \in N : node[self].steps \in 0..7

\* collections.mommie:71
Friends ==
  \A a \in N : node[a].friend # <<>> => node[a].friend[1] # a \/ node[a].odd \in {TRUE, FALSE}

\* collections.mommie:72
Counted == \E a \in N : node[a].steps > 0 \/ a \notin N

====
