/* SPDX-License-Identifier: Apache-2.0
 *
 * Paxos as apps/examples/paxos/paxos.mommie has it, for SPIN: two proposers with one ballot each, two
 * values. What `parley check --no-symmetry --no-reduction` counts as a state is one here. */
#define PROPOSERS 2
#define MAJORITY (ACCEPTORS / 2 + 1)

#if ACCEPTORS == 3
#define COUNT(holds, x) (holds(0, x) + holds(1, x) + holds(2, x))
#elif ACCEPTORS == 4
#define COUNT(holds, x) (holds(0, x) + holds(1, x) + holds(2, x) + holds(3, x))
#endif

/* By proposer; ballot n + 1 is that of proposer n. */
byte mine[PROPOSERS];     /* The value that it wants; 0: it has not begun. */
byte proposed[PROPOSERS]; /* In its ballot; 0: nothing yet. */
byte last[PROPOSERS];     /* The acceptor whose promise said what. */
bit retry[PROPOSERS];     /* Its timer runs. */
byte learned[PROPOSERS];  /* The ballot in which it saw a majority vote; 0: none. */

typedef Ballots { byte in_ballot[PROPOSERS] };
Ballots promise[ACCEPTORS];  /* 1 + the ballot of the vote that it tells of; 0: there is none. */
Ballots accepted[ACCEPTORS]; /* 1: it voted. */
byte promised[ACCEPTORS];
byte voted[ACCEPTORS];

#define VOTED(a, p) accepted[a].in_ballot[p]
#define CHOSEN(p) (COUNT(VOTED, p) >= MAJORITY)
#define PROMISED(a) promise[a].in_ballot[_pid]
#define NO_LATER(a, from) (PROMISED(a) != 0 && PROMISED(a) <= PROMISED(from))

#define BEGIN(value) d_step { mine[_pid] == 0 -> mine[_pid] = value; retry[_pid] = 1 }
#define PROPOSE(from)                                                                          \
  d_step {                                                                                     \
    proposed[_pid] == 0 && PROMISED(from) != 0 && COUNT(NO_LATER, from) >= MAJORITY ->         \
    last[_pid] = from + 1;                                                                     \
    proposed[_pid] = (PROMISED(from) == 1 -> mine[_pid] : proposed[PROMISED(from) - 2])        \
  }
#define LEARN(p)                               \
  d_step {                                     \
    learned[_pid] == 0 && CHOSEN(p) ->         \
    learned[_pid] = p + 1;                     \
    retry[_pid] = 0                            \
  }

active [PROPOSERS] proctype Proposer() {
end:
  do
  :: BEGIN(1)
  :: BEGIN(2)
  :: PROPOSE(0)
  :: PROPOSE(1)
  :: PROPOSE(2)
#if ACCEPTORS == 4
  :: PROPOSE(3)
#endif
  :: LEARN(0)
  :: LEARN(1)
  od
}

#define ME (_pid - PROPOSERS)
#define PROMISE(p)                       \
  d_step {                               \
    mine[p] != 0 && promised[ME] < p + 1 -> \
    promised[ME] = p + 1;                \
    promise[ME].in_ballot[p] = 1 + voted[ME]    \
  }
#define VOTE(p)                                                               \
  d_step {                                                                    \
    proposed[p] != 0 && promised[ME] <= p + 1 && accepted[ME].in_ballot[p] == 0 ->   \
    promised[ME] = p + 1;                                                     \
    voted[ME] = p + 1;                                                        \
    accepted[ME].in_ballot[p] = 1;                                                   \
    assert(!CHOSEN(0) || !CHOSEN(1) || proposed[0] == proposed[1])            \
  }

active [ACCEPTORS] proctype Acceptor() {
end:
  do
  :: PROMISE(0)
  :: PROMISE(1)
  :: VOTE(0)
  :: VOTE(1)
  od
}
