-- SPDX-License-Identifier: Apache-2.0
--
-- Hands the keys of a running object over to a successor. Moving all keys changes the object's
-- backend, members or store. Moving some of them splits a shard.
--
-- The object has two counters. Each Instance is one consensus group, and instance 0 begins with
-- both counters. Every test must hold, or violate exactly what it EXPECTs.

CONSTANT Nat BUG = 0;  -- selects a wrong variant; the tests at the end name them

TYPE Kind = {Plain, Session, RequestId};
TYPE Verdict = {Wait, Done, Moved};
TYPE Stage = {Cancelled, Copying, Sealed, Released};
RECORD Op    { Kind kind; Nat name; Nat key; }
RECORD State { Nat x; Nat y; Map<Nat, Nat> sessions; Map<Nat, Nat> ids; }
RECORD Reply { Verdict verdict; Nat n; }  -- a result, or the instance that has the key now
RECORD View  { Stage stage; State base; Seq<Op> tail; }

DEFINE Count(State s, Nat key) == IF key == 0 THEN s.x ELSE s.y;
DEFINE Remembers(State s, Op op) ==
  (op.kind == Session AND op.name IN KEYS(s.sessions)) OR
  (op.kind == RequestId AND op.name IN KEYS(s.ids));

-- The specification: one object that never moves.
ADO Counters {
  shared Nat x := 0;
  shared Nat y := 0;
  method Nat add(Nat name, Nat key) {
    if (key == 0) {
      x := x + 1;
      return x;
    }
    y := y + 1;
    return y;
  }
  method Nat add_with_id(Nat name) {
    y := y + 1;
    return y;
  }
  method Nat add_plain() {
    y := y + 1;
    return y;
  }
  method Nat get(Nat key) { return IF key == 0 THEN x ELSE y; }
  method Nat get_both() { return 10 * x + y; }
  method move(Nat from, Nat to, Bool all) { }
  method give_up(Nat from, Nat to) { }
}

ADO Instance {
  shared State state := LEAST;
  shared Bool opened := FALSE;
  -- As a source.
  shared Nat target := 0;  -- of the handover under way
  shared Nat spent := 0;   -- numbers up to this one cannot begin a handover
  shared Bool sealed := FALSE;
  shared State base := LEAST;       -- the state at `begin`
  shared Seq<Op> tail := LEAST;     -- the log since then, with its duplicates
  shared Map<Nat, Nat> gone := {};  -- from a key to the instance that took it
  -- As a successor.
  shared Bool installed := FALSE;
  shared Nat have := 0;  -- how much of the tail it has replayed

  method Reply add(Nat me, Op op) {
    if (me > 0 AND NOT opened) { return Reply(Wait, 0); }
    if (BUG == 3 AND op.key IN KEYS(gone)) { return Reply(Moved, gone[op.key]); }
    if (Remembers(state, op)) {
      if (target > 0 AND NOT sealed) { tail := APPEND(tail, op); }
      return Reply(Done, IF op.kind == Session
        THEN state.sessions[op.name]
        ELSE state.ids[op.name]);
    }
    if (op.key IN KEYS(gone)) { return Reply(Moved, gone[op.key]); }
    if (sealed AND BUG != 1) { return Reply(Wait, 0); }
    if (op.key == 0) { state.x := state.x + 1; } else { state.y := state.y + 1; }
    if (op.kind == Session) { state.sessions[op.name] := Count(state, op.key); }
    if (op.kind == RequestId) { state.ids[op.name] := Count(state, op.key); }
    if (target > 0) { tail := APPEND(tail, op); }
    return Reply(Done, Count(state, op.key));
  }

  -- A sealed instance still answers reads.
  method Reply get(Nat me, Nat key) {
    if (me > 0 AND NOT opened) { return Reply(Wait, 0); }
    if (key IN KEYS(gone) AND BUG != 2) { return Reply(Moved, gone[key]); }
    return Reply(Done, Count(state, key));
  }

  method View begin(Nat me, Nat to) {
    if (1 IN KEYS(gone)) { return View(IF gone[1] == to THEN Released ELSE Cancelled, base, tail); }
    if ((me == 0 OR opened) AND target == 0 AND (to > spent OR BUG == 6)) {
      target := to;
      base := state;
      if (BUG == 4) { base.sessions := {}; }
    }
    return View(IF target == to THEN Copying ELSE Cancelled, base, LEAST);
  }

  method Seq<Op> read(Nat to) { return IF target == to THEN tail ELSE LEAST; }

  method View seal(Nat to, Nat from) {
    if (target != to) { return LEAST; }
    sealed := TRUE;
    return View(Sealed, LEAST, SUBSEQ(tail, from, LEN(tail)));
  }

  -- The one decision of a handover: `release` or `cancel`, whichever the log has first.
  method Bool release(Nat to, Bool all) {
    if (target == to AND sealed) {
      gone[1] := to;
      if (all) { gone[0] := to; }
      target := 0;
      sealed := FALSE;
      base := LEAST;
      tail := LEAST;
    }
    return 1 IN KEYS(gone) AND gone[1] == to;
  }

  method Bool cancel(Nat to) {
    if (1 IN KEYS(gone) AND gone[1] == to) {
      if (BUG != 9) { return FALSE; }
      gone := {};
    }
    spent := MAX({spent, to});
    if (target == to) {
      target := 0;
      sealed := FALSE;
      base := LEAST;
      tail := LEAST;
    }
    return TRUE;
  }

  method install(State s) {
    if (installed AND (BUG != 10 OR opened)) { return; }
    installed := TRUE;
    state := s;
    have := 0;
  }

  -- `ops` begin at position `from` of the tail.
  method Nat replay(Nat from, Seq<Op> ops) {
    if (opened OR from > have) { return have; }
    for op in SUBSEQ(ops, IF BUG == 7 THEN 0 ELSE have - from, LEN(ops)) {
      if (NOT Remembers(state, op)) {
        if (op.key == 0) { state.x := state.x + 1; } else { state.y := state.y + 1; }
        if (op.kind == Session) { state.sessions[op.name] := Count(state, op.key); }
        if (op.kind == RequestId) { state.ids[op.name] := Count(state, op.key); }
      }
    }
    have := MAX({have, from + LEN(ops)});
    return have;
  }

  -- The source's sessions served only the replay. Request ids stay.
  method open() {
    if (opened) { return; }
    opened := TRUE;
    state.sessions := {};
    if (BUG == 12) { state.ids := {}; }
  }
}

DApp Handover(g: Instance*) REFINES Counters {
  -- An engine repeats its call under one name, and any failed attempt may still commit later.
  proc Nat add(Nat name, Nat key) {
    Nat at := 0;
    Nat sequence := name;
    while (TRUE) {
      r := g[at].add(at, Op(Session, sequence, key))+;
      if (r.verdict == Done) { return r.n; }
      if (r.verdict == Moved) { at := r.n; } else if (BUG == 11) { sequence := name + 100; }
    }
  }

  -- A client loses its reply, and repeats the call at the instance that has the key by then.
  proc Nat add_with_id(Nat name) {
    Nat at := 0;
    Bool repeats := FALSE;
    while (TRUE) {
      r := g[at].add(at, Op(RequestId, name, 1))+;
      if (r.verdict == Done) {
        if (repeats) { return r.n; }
        repeats := TRUE;
        r := g[at].get(at, 1)!;
      }
      if (r.verdict == Moved) { at := r.n; }
    }
  }

  proc Nat add_plain() {
    Nat at := 0;
    while (TRUE) {
      r := g[at].add(at, Op(Plain, 0, 1))!;
      if (r.verdict == Done) { return r.n; }
      if (r.verdict == Moved) { at := r.n; }
    }
  }

  proc Nat get(Nat key) {
    Nat at := 0;
    while (TRUE) {
      r := g[at].get(at, key)!;
      if (r.verdict == Done) { return r.n; }
      if (r.verdict == Moved) { at := r.n; }
    }
  }

  -- MGET across shards reads until two rounds agree. A counter is its own version.
  proc Nat get_both() {
    Option<Nat> before := NONE;
    while (TRUE) {
      Nat seen := 0;
      for key in 0..1 {
        Nat at := 0;
        while (TRUE) {
          r := g[at].get(at, key)!;
          if (r.verdict == Done) {
            seen := 10 * seen + r.n;
            break;
          }
          if (r.verdict == Moved) { at := r.n; }
        }
      }
      if (before == SOME(seen) OR BUG == 13) { return seen; }
      before := SOME(seen);
    }
  }

  -- The mover keeps nothing. Any number of them may run, and each step may be repeated.
  proc move(Nat from, Nat to, Bool all) {
    v := g[from].begin(from, to)+;
    if (v.stage == Cancelled) { return; }
    if (v.stage == Copying) {
      g[to].install(v.base)+;
      ops := g[from].read(to)!;
      have := g[to].replay(0, ops)+;
      v := g[from].seal(to, have)+;
      if (BUG == 8) { g[from].release(to, all)+; }
      if (v.stage == Sealed) { g[to].replay(have, v.tail)+; }
      if (BUG == 5) { g[to].open()+; }
      released := g[from].release(to, all)+;
      if (NOT released) { return; }
    }
    g[to].open()+;
  }

  -- What any host does when a seal has lasted too long.
  proc give_up(Nat from, Nat to) {
    cancelled := g[from].cancel(to)+;
    if (NOT cancelled) { g[to].open()+; }
  }

  INVARIANT OneOwner ==
    CARD({i IN 0..LEN(g) - 1 : (i == 0 OR g[i].opened) AND NOT (1 IN KEYS(g[i].gone))}) <= 1;
  SOMETIMES HandedOver == g[LEN(g) - 1].opened AND g[LEN(g) - 1].state.y > 0;
}

-- For each successor, the cluster's registry decides once: to authorize the release, or to cancel.
ADO Registry {
  shared Map<Nat, Bool> authorized := {};
  method Bool decide(Nat to, Bool authorizes) {
    if (NOT (to IN KEYS(authorized))) { authorized[to] := authorizes; }
    return authorized[to];
  }
}

-- A handover as `parley apply` runs it. Nodes delete a successor as soon as the registry has
-- cancelled it, without an answer from either instance.
DApp Change(g: Instance*, registry: Registry) REFINES Counters {
  proc Nat add(Nat name, Nat key) {
    Nat at := 0;
    while (TRUE) {
      r := g[at].add(at, Op(Session, name, key))+;
      if (r.verdict == Done) { return r.n; }
      if (r.verdict == Moved) { at := r.n; }
    }
  }

  -- The mover seals before it asks, as it does when the object's code changes.
  proc move(Nat from, Nat to, Bool all) {
    v := g[from].begin(from, to)+;
    if (v.stage == Cancelled) { return; }
    if (v.stage == Copying) {
      g[to].install(v.base)+;
      v := g[from].seal(to, 0)+;
      if (v.stage == Sealed) { g[to].replay(0, v.tail)+; }
      if (BUG != 14) {
        authorized := registry.decide(to, TRUE)+;
        if (NOT authorized) { return; }
      }
      released := g[from].release(to, all)+;
      if (NOT released) { return; }
    }
    g[to].open()+;
  }

  -- The first call is the cancellation. Any node tells the source later.
  proc give_up(Nat from, Nat to) {
    authorized := registry.decide(to, FALSE)+;
    if (BUG == 15 AND NOT authorized) { return; }
    cancelled := g[from].cancel(to)+;
    if (NOT cancelled) { g[to].open()+; }
  }

  INVARIANT NoOwnerDeleted ==
    FORALL to IN KEYS(registry.authorized) :
      registry.authorized[to] OR NOT (1 IN KEYS(g[0].gone) AND g[0].gone[1] == to);
  SOMETIMES HandedOver == g[LEN(g) - 1].opened AND g[LEN(g) - 1].state.y > 0;
}

TEST without_faults OF Handover {
  g = 2;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
}

TEST two_movers OF Handover {
  g = 2;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  n: move(0, 1, TRUE);
  FAIL <= 1;
  CRASH <= 1;
}

TEST two_movers_plain OF Handover {
  g = 2;
  a: add_plain(), get(1);
  m: move(0, 1, TRUE);
  n: move(0, 1, TRUE);
  FAIL <= 1;
}

TEST cancel_at_any_step OF Handover {
  g = 2;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  FAIL <= 2;
  CRASH <= 1;
}

TEST two_writers OF Handover {
  g = 2;
  a: add(1, 1), get(1);
  b: add(2, 1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  FAIL <= 1;
}

TEST request_id OF Handover {
  g = 2;
  a: add_with_id(1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  FAIL <= 1;
  CRASH <= 1;
}

TEST rival_successors OF Handover {
  g = 3;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  n: give_up(0, 1), move(0, 2, TRUE);
  FAIL <= 1;
}

TEST twice OF Handover {
  g = 3;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  n: move(1, 2, TRUE);
  FAIL <= 1;
}

TEST split OF Handover {
  g = 2;
  a: add(1, 0), add(2, 1);
  b: get_both();
  m: move(0, 1, FALSE);
  FAIL <= 1;
}

TEST registry_cancels OF Change {
  g = 2;
  a: add(1, 1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  FAIL <= 1;
}

TEST superseded OF Change {
  g = 3;
  a: add(1, 1);
  m: move(0, 1, TRUE);
  n: give_up(0, 1), move(0, 2, TRUE);
}

-- Wrong variants.
TEST writes_while_sealed OF Handover {
  g = 2;
  BUG = 1;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  EXPECT REFINES;
}

TEST reads_after_release OF Handover {
  g = 2;
  BUG = 2;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  EXPECT REFINES;
}

TEST moved_before_session_lookup OF Handover {
  g = 2;
  BUG = 3;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  FAIL <= 1;
  EXPECT REFINES;
}

TEST copies_an_export OF Handover {
  g = 2;
  BUG = 4;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  FAIL <= 1;
  EXPECT REFINES;
}

TEST opens_before_release OF Handover {
  g = 2;
  BUG = 5;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  EXPECT OneOwner;
}

TEST reuses_cancelled_number OF Handover {
  g = 2;
  BUG = 6;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  n: give_up(0, 1), move(0, 1, TRUE);
  EXPECT REFINES;
}

TEST replay_without_position OF Handover {
  g = 2;
  BUG = 7;
  a: add_plain(), get(1);
  m: move(0, 1, TRUE);
  FAIL <= 1;
  EXPECT REFINES;
}

TEST releases_before_last_replay OF Handover {
  g = 2;
  BUG = 8;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  EXPECT REFINES;
}

TEST cancels_after_release OF Handover {
  g = 2;
  BUG = 9;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  EXPECT REFINES;
  EXPECT OneOwner;
}

TEST late_piece_restarts_upload OF Handover {
  g = 2;
  BUG = 10;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  FAIL <= 1;
  EXPECT REFINES;
}

TEST takes_sealed_as_final OF Handover {
  g = 2;
  BUG = 11;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  FAIL <= 1;
  EXPECT REFINES;
}

TEST drops_request_ids OF Handover {
  g = 2;
  BUG = 12;
  a: add_with_id(1);
  m: move(0, 1, TRUE);
  EXPECT REFINES;
}

TEST mget_in_one_round OF Handover {
  g = 2;
  BUG = 13;
  a: add(1, 0), add(2, 1);
  b: get_both();
  m: move(0, 1, FALSE);
  EXPECT REFINES;
}

TEST only_one_mover OF Handover {
  g = 2;
  BUG = 0;
  a: add(1, 1), get(1);
  m: move(0, 1, TRUE);
  CRASH <= 1;
  EXPECT ENDS;
}

TEST releases_unauthorized OF Change {
  g = 2;
  BUG = 14;
  a: add(1, 1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  EXPECT NoOwnerDeleted;
}

TEST source_never_told OF Change {
  g = 2;
  BUG = 15;
  a: add(1, 1);
  m: move(0, 1, TRUE);
  c: give_up(0, 1);
  EXPECT ENDS;
}
