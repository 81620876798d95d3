---- MODULE Faults ----
\* faults.mommie as a specification, made by `parley tla`.
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS
  N,          \* Set<Principal>
  leader,     \* Principal
  SomeNat,    \* the values of Nat
  Budget,     \* limits on inputs and timeouts per node, and on faults
  MayLie      \* nodes that may be Byzantine

VARIABLES
  node,       \* the variables of each Node
  pool,       \* every statement that was ever published, by type
  known,      \* the statements that each node has received, where that is modelled
  fired,      \* the bindings of transitions that have fired: each fires once
  timers,     \* the timers that are running at each node
  counts,     \* how often each input or timeout has occurred at a node
  lives,      \* how often a node has crashed
  byzantine   \* the Byzantine nodes

vars == <<node, pool, known, fired, timers, counts, lives, byzantine>>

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

\* The sum of the values of `members`.
Sum(members, values) ==
  LET total[rest \in SUBSET members] ==
        IF rest = {} THEN 0
        ELSE LET first == CHOOSE one \in rest : TRUE
             IN  values[first] + total[rest \ {first}]
  IN  total[members]

Nodes == N

\* Every statement that the Byzantine nodes `liars` can send, addressed to all nodes.
Lies(liars, records) == [issuer : liars, verifiers : {Nodes}, record : records]

\* Adds every statement that the Byzantine nodes can send after seeing these.
WithLies(statements) ==
  IF byzantine = {}
  THEN statements
  ELSE [statements EXCEPT
         !.Hello = @ \cup Lies(byzantine,
                               [life : SomeNat \cup {one \in {whole.life :
                                    whole \in FromAny(Nodes \ byzantine, statements.Hello)} :
                                  one \in Nat}]),
         !.Ping = @ \cup Lies(byzantine, [again : BOOLEAN])]

Init ==
  /\ node = [self \in N |-> [lives |-> 1, cached |-> 0, near |-> {self}]]
  /\ byzantine \in {liars \in SUBSET MayLie : Cardinality(liars) <= Budget.byzantine}
  /\ pool = WithLies([Hello |-> {}, Ping |-> {}])
  /\ known = [self \in Nodes |-> [Ping |-> {}]]
  /\ fired = {}
  /\ timers = [self \in Nodes |-> {}]
  /\ counts = [tick |-> [self \in Nodes |-> 0], alarm |-> [self \in Nodes |-> 0]]
  /\ lives = [self \in Nodes |-> 0]

\* ON START and ON RECOVER run before any other step.
Ready(self) ==
  /\ self \notin byzantine
  /\ ~(self \in N /\ lives[self] = 0 /\ self = leader /\ <<self, "Boot">> \notin fired)
  /\ ~(self \in N /\ lives[self] > 0 /\ <<self, "Again", lives[self]>> \notin fired)

\* faults.mommie:16
Boot(self) ==
  /\ self \notin byzantine
  /\ lives[self] = 0
  /\ self = leader
  /\ <<self, "Boot">> \notin fired
  /\ pool' = WithLies([pool EXCEPT
                        !.Hello = @ \cup {Statement(self, N, [life |-> node[self].lives])}])
  /\ fired' = fired \cup {<<self, "Boot">>}
  /\ timers' = [timers EXCEPT ![self] = @ \cup {"tick"}]
  /\ UNCHANGED <<node, known, counts, lives, byzantine>>

\* faults.mommie:21
Again(self) ==
  /\ self \notin byzantine
  /\ lives[self] > 0
  /\ <<self, "Again", lives[self]>> \notin fired
  /\ node' = [node EXCEPT ![self].lives = @ + 1]
  /\ fired' = fired \cup {<<self, "Again", lives[self]>>}
  /\ timers' = [timers EXCEPT ![self] = @ \cup {"tick"}]
  /\ UNCHANGED <<pool, known, counts, lives, byzantine>>

\* faults.mommie:28
Tick(self) ==
  /\ Ready(self)
  /\ "tick" \in timers[self]
  /\ counts.tick[self] < Budget.tick
  /\ LET newPing == {Statement(self, N, [again |-> node[self].cached + 1 > 1])}
     IN
       /\ node' = [node EXCEPT ![self].cached = @ + 1]
       /\ pool' = WithLies([pool EXCEPT !.Ping = @ \cup newPing])
       /\ known' = [known EXCEPT ![self].Ping = @ \cup For(self, newPing)]
       /\ timers' = [timers EXCEPT
            ![self] = IF node[self].cached + 1 < 2
                      THEN @ \cup {"tick"}
                      ELSE (@ \ {"tick"}) \ {"alarm"}]
       /\ counts' = [counts EXCEPT !.tick[self] = @ + 1]
       /\ UNCHANGED <<fired, lives, byzantine>>

\* faults.mommie:37
Greet(self, arriving) ==
  /\ Ready(self)
  /\ \E n \in N :
     \E hello \in From(n, For(self, arriving.Hello)) :
       /\ hello.life = 1
       /\ <<self, "Greet", n, hello>> \notin fired
       /\ node' = [node EXCEPT ![self].near = @ \cup {n}]
       /\ fired' = fired \cup {<<self, "Greet", n, hello>>}
       /\ UNCHANGED <<pool, known, timers, counts, lives, byzantine>>

\* faults.mommie:41
Alarm(self) ==
  /\ Ready(self)
  /\ "alarm" \in timers[self]
  /\ counts.alarm[self] < Budget.alarm
  /\ ~(From(leader, known[self].Ping) # {})
  /\ timers' = [timers EXCEPT ![self] = (@ \ {"alarm"}) \ {"tick"}]
  /\ counts' = [counts EXCEPT !.alarm[self] = @ + 1]
  /\ UNCHANGED <<node, pool, known, fired, lives, byzantine>>

\* A node receives a statement whose delivery is modelled explicitly.
Deliver(self, arriving) ==
  /\ Ready(self)
  /\ \E statement \in For(self, arriving.Ping) \ known[self].Ping :
       known' = [known EXCEPT ![self].Ping = @ \cup {statement}]
  /\ UNCHANGED <<node, pool, fired, timers, counts, lives, byzantine>>

\* A crash resets whatever the node has not made durable to its initial value.
Crash(self) ==
  /\ Ready(self)
  /\ Sum(Nodes, lives) < Budget.crashes
  /\ lives' = [lives EXCEPT ![self] = @ + 1]
  /\ node' = [node EXCEPT ![self].cached = 0, ![self].near = {self}]
  /\ fired' = {event \in fired : event[1] # self \/ event[2] \notin {"Greet"}}
  /\ known' = [known EXCEPT ![self].Ping = {}]
  /\ timers' = [timers EXCEPT ![self] = {}]
  /\ UNCHANGED <<pool, counts, byzantine>>

Next ==
  \/ \E self \in N :
       \/ Boot(self)
       \/ Again(self)
       \/ Tick(self)
       \/ Greet(self, pool)
       \/ Alarm(self)
  \/ \E self \in Nodes :
       \/ Deliver(self, pool)
       \/ Crash(self)

Spec == Init /\ [][Next]_vars

\* The statements that are certain to reach a node. A statement need not arrive if its
\* issuer is faulty, if a crash may lose it, or after its FORGET or UNTIL.
Sincere(self) ==
  [Hello |-> {said \in pool.Hello : said.issuer \notin byzantine},
   Ping |-> {said \in pool.Ping : said.issuer \notin byzantine /\ Budget.crashes = 0}]

\* A step that stays enabled eventually happens; inputs and faults never have to.
Fairness ==
  /\ \A self \in N :
       /\ WF_vars(Boot(self))
       /\ WF_vars(Again(self))
       /\ WF_vars(Tick(self))
       /\ WF_vars(Greet(self, Sincere(self)))
       /\ WF_vars(Alarm(self))
  /\ \A self \in Nodes : WF_vars(Deliver(self, Sincere(self)))

FairSpec == Spec /\ Fairness

\* What must hold.

InRange == \A self \in N : node[self].lives \in Nat /\ node[self].cached \in Nat

\* faults.mommie:48
Counted == \A n \in N \ byzantine : node[n].lives <= 2

\* faults.mommie:47
OneHello ==
  \A issuer \in Nodes \ byzantine :
    \A first \in From(issuer, pool.Hello), second \in From(issuer, pool.Hello) :
      first.life = second.life => first = second

====
