(* SPDX-License-Identifier: Apache-2.0

   The log and the runner of Log.v refine the model of Model.v.

   As in the positions that the runner reports, slot k is the logical time k + 1. The decision of a
   batch is a pull by its proposer, an invoke for each method, and a push. All other steps leave the
   model as it is. The log hides its votes, so in the model every request reaches all members. *)
From Coq Require Import Arith Bool Lia List.
From Parley Require Import Model Invariant Log.
Import ListNotations.

(* The model has places but no methods. The place (t, v) holds the v-th method of this list. *)
Definition content (log : list batch) (t : time) : list method :=
  map called (flat_map entries (firstn 1 (skipn (t - 1) log))).

(* `state_at m log p h`: h lists the methods on the path from the root of m's tree to p. *)
Inductive state_at (m : state) (log : list batch) : place -> list method -> Prop :=
| at_root : state_at m log (0, 0) []
| in_segment t v e h : segments m t = Some e -> 0 < t <= length log -> v <= methods e ->
    state_at m log (base e) h -> state_at m log (t, v) (h ++ firstn v (content log t)).

(* The model has committed the batch as the segment of time t, on top of the state h. *)
Definition holds (m : state) (log : list batch) (t : time) (b : batch) (h : list method) : Prop :=
  exists e, segments m t = Some e /\ owner e = proposer b /\ methods e = length (entries b) /\
    committed m (t, methods e) /\ state_at m log (base e) h.

(* The model has committed the batches of the log, each on the earlier ones, and nothing else. *)
Definition represents (m : state) (log : list batch) : Prop :=
  (forall k b, nth_error log k = Some b -> entries b <> [] ->
     holds m log (S k) b (effect (firstn k log))) /\
  (forall t v, committed m (t, v) ->
     exists k b, t = S k /\ nth_error log k = Some b /\ v = length (entries b)).

Lemma content_kept log b t : 0 < t <= length log -> content (log ++ [b]) t = content log t.
Proof.
  intro old. unfold content. rewrite skipn_app, firstn_kept; [auto|]. rewrite skipn_length. lia.
Qed.

Lemma content_last log b : content (log ++ [b]) (S (length log)) = map called (entries b).
Proof.
  unfold content. replace (S (length log) - 1) with (length log) by lia.
  rewrite skipn_app, skipn_all, Nat.sub_diag. cbn. now rewrite app_nil_r.
Qed.

Lemma state_kept m m' log b p h :
  (forall t, t <= length log -> segments m' t = segments m t) ->
  state_at m log p h -> state_at m' (log ++ [b]) p h.
Proof.
  intros same. induction 1 as [|t v e h found old]; [constructor|].
  rewrite <- (content_kept log b t old).
  apply (in_segment _ _ t v e); rewrite ?same, ?app_length; auto; lia.
Qed.

Lemma state_in_tree m log p h :
  state_at m log p h -> in_tree m p = true /\ fst p <= length log.
Proof.
  unfold in_tree. destruct 1 as [|t v e h found]; cbn [fst snd].
  - split; [now destruct (segments m 0)|lia].
  - rewrite found, Nat.leb_le. lia.
Qed.

Lemma represents_last m m' log b :
  represents m log ->
  (forall t, t <= length log -> segments m' t = segments m t) ->
  (forall p, committed m p -> committed m' p) ->
  (forall p, committed m' p -> committed m p \/ p = (S (length log), length (entries b))) ->
  (entries b <> [] -> holds m' (log ++ [b]) (S (length log)) b (effect log)) ->
  represents m' (log ++ [b]).
Proof.
  intros [all only] same kept added last.
  assert (newest : nth_error (log ++ [b]) (length log) = Some b)
    by now rewrite nth_error_app2, Nat.sub_diag.
  split.
  - intros k other found some.
    assert (bound : k < length (log ++ [b])) by (apply nth_error_Some; congruence).
    rewrite app_length in bound. cbn in bound. rewrite firstn_kept by lia.
    destruct (Nat.eq_dec k (length log)) as [->|?].
    + rewrite newest in found. injection found as <-. rewrite firstn_all. auto.
    + rewrite nth_error_app1 in found by lia.
      destruct (all k other found some) as (e & ? & ? & ? & ? & ?).
      exists e. rewrite same by lia. eauto 7 using state_kept.
  - intros t v done. destruct (added _ done) as [old|[= -> ->]]; [|eauto].
    destruct (only t v old) as (k & other & ? & ? & ?). exists k, other.
    rewrite nth_error_app1; [auto|]. apply nth_error_Some. congruence.
Qed.

Section Refinement.
  Variables elects commits : list node -> bool.
  Variable members : list node.
  Hypothesis all_elect : forall n, elects (n :: members) = true.
  Hypothesis all_commit : forall n, commits (n :: members) = true.

  Let leads_to := leads_to elects commits.

  Lemma leads_on m1 m2 m3 : leads_to m1 m2 -> leads_to m2 m3 -> leads_to m1 m3.
  Proof. intros first second. induction second; [auto|eapply one_more; eauto]. Qed.

  (* No node is past the time t, or supports more than the place p. *)
  Definition within (m : state) (t : time) (p : place) : Prop :=
    forall n, promised m n <= t /\ place_le (supported m n) p.

  Lemma support_within m nodes p q n :
    place_le (supported m n) q -> place_le p q -> place_le (support m nodes p n) q.
  Proof. unfold support. now destruct (_ && _). Qed.

  (* m' is m after the node n has pulled the time t on `tip`, and has invoked v methods. *)
  Record invoked (m m' : state) (n : node) (t : time) (tip : place) (v : nat) : Prop := {
    is_reached : leads_to m m';
    owns : promised m' n = t;
    new_segment : segments m' t = Some {| owner := n; base := tip; methods := v |};
    old_segments : forall u, u <> t -> segments m' u = segments m u;
    old_voters : voters m' = voters m;
    is_within : within m' t (t, v)
  }.

  Lemma owner_found m m' n t tip v :
    invoked m m' n t tip v -> owned m' n = Some {| owner := n; base := tip; methods := v |}.
  Proof.
    intros [_ current found _ _ _]. unfold owned. rewrite current, found.
    cbn. now rewrite Nat.eqb_refl.
  Qed.

  Lemma member_first n : member n (n :: members) = true.
  Proof. apply member_In. now left. Qed.

  Lemma can_pull m n t tip :
    within m t tip -> in_tree m tip = true -> fst tip <= t -> exists m', invoked m m' n (S t) tip 0.
  Proof.
    intros below present earlier.
    exists (store (observe m (n :: members) (S t)) (S t)
                  {| owner := n; base := tip; methods := 0 |}).
    split; cbn [store observe promised segments voters].
    - apply (one_more _ _ m m (Pull n (n :: members) (S t) tip)); [constructor|]. cbn [step].
      rewrite member_first, present, all_elect, (proj2 (Nat.ltb_lt _ _)) by lia.
      rewrite !(proj2 (forallb_forall _ _)); [auto|..]; intros r _; destruct (below r).
      + now apply place_leb_le.
      + apply Nat.ltb_lt. lia.
    - now rewrite member_first.
    - now rewrite Nat.eqb_refl.
    - intros u other. now rewrite (proj2 (Nat.eqb_neq _ _)).
    - auto.
    - intro r. destruct (below r). cbn [store observe promised supported]. split.
      + destruct (member r _); lia.
      + apply support_within; unfold place_le in *; cbn in *; lia.
  Qed.

  Lemma can_invoke m m1 n t tip v :
    invoked m m1 n t tip v -> exists m2, invoked m m2 n t tip (S v).
  Proof.
    intros before. pose proof (owner_found _ _ _ _ _ _ before) as own.
    destruct before as [run current found old same below].
    exists (store m1 t {| owner := n; base := tip; methods := S v |}).
    split; cbn [store promised segments voters]; auto.
    - apply (one_more _ _ m m1 (Invoke n)); [auto|]. cbn [step]. now rewrite own, current.
    - now rewrite Nat.eqb_refl.
    - intros u other. rewrite (proj2 (Nat.eqb_neq _ _)); auto.
    - intro r. destruct (below r). split; [auto|].
      apply support_within; unfold place_le in *; cbn in *; lia.
  Qed.

  Lemma can_push m m1 n t tip v :
    invoked m m1 n t tip v -> 0 < v -> ~ committed m (t, v) ->
    leads_to m (commit (observe m1 (n :: members) t) (n :: members) (t, v)).
  Proof.
    intros before some fresh. pose proof (owner_found _ _ _ _ _ _ before) as own.
    destruct before as [run current found old same below].
    apply (one_more _ _ m m1 (Push n (n :: members) v)); [auto|]. cbn [step]. rewrite own, current.
    cbn [methods]. replace (S v - v) with 1 by lia.
    rewrite member_first, all_commit, Nat.leb_refl, (proj2 (Nat.ltb_lt _ _)) by lia.
    rewrite !(proj2 (forallb_forall _ _)); [auto|..].
    - intros w [<-|[]]. unfold uncommitted, committed in *. rewrite same.
      destruct (voters m (t, v)); [auto|now destruct fresh].
    - intros r _. apply Nat.leb_le, below.
  Qed.

  (* Besides representing the log, the model is ready for the next slot. *)
  Definition related (m : state) (log : list batch) : Prop :=
    represents m log /\ exists tip, state_at m log tip (effect log) /\ within m (length log) tip.

  Lemma empty_slot_stutters m log b : related m log -> entries b = [] -> related m (log ++ [b]).
  Proof.
    intros (same & tip & path & below) empty. split; [now apply (represents_last m); auto|].
    exists tip. rewrite effect_last, empty, app_nil_r, app_length. split.
    - now apply (state_kept m).
    - intro r. destruct (below r). split; [lia|auto].
  Qed.

  Lemma slot_is_simulated m log b :
    related m log -> entries b <> [] -> exists m', leads_to m m' /\ related m' (log ++ [b]).
  Proof.
    intros (same & tip & path & below) some. destruct (state_in_tree _ _ _ _ path).
    set (n := proposer b). set (t := S (length log)). set (v := length (entries b)).
    assert (exists m1, invoked m m1 n t tip v) as [m1 before].
    { induction v as [|v [? ?]]; [now apply can_pull|eapply can_invoke; eauto]. }
    set (m2 := commit (observe m1 (n :: members) t) (n :: members) (t, v)). exists m2. split.
    { apply (can_push _ _ _ _ _ _ before); [subst v; destruct (entries b); cbn; [easy|lia]|].
      intro done. destruct (proj2 same _ _ done) as (k & other & [= <-] & found & _).
      apply (Nat.lt_irrefl (length log)), nth_error_Some. congruence. }
    destruct before as [_ _ found old votes inside].
    assert (kept : forall u, u <= length log -> segments m2 u = segments m u)
      by (intros; apply old; lia).
    assert (added : forall p, committed m2 p <-> committed m p \/ p = (t, v)).
    { intros [u w]. unfold committed. cbn [m2 commit observe voters fst snd]. rewrite votes.
      destruct (Nat.eqb_spec u t) as [->|], (Nat.eqb_spec w v) as [->|]; cbn [andb];
        [split; [auto|easy]|..]; (split; [auto|intros [?|?]; [auto|congruence]]). }
    pose proof (state_kept m m2 log b _ _ kept path) as parent. split.
    - apply (represents_last m); auto; try (intro; rewrite added; auto).
      intros _. eexists. split; [apply found|]. rewrite added. auto 6.
    - exists (t, v). split.
      + rewrite effect_last, <- (firstn_all (map _ _)), map_length, <- (content_last log b).
        eapply in_segment; [apply found|rewrite app_length; cbn|..]; auto; lia.
      + intro r. destruct (inside r). rewrite app_length, Nat.add_1_r. split.
        * cbn [m2 commit observe promised]. now destruct (member r _).
        * apply support_within; [auto|]. unfold place_le. lia.
  Qed.

  (* A forward simulation: the model follows each step with some steps of its own. *)
  Lemma step_is_simulated s s' m :
    moves NoMistake s s' -> related m (decided s) ->
    exists m', leads_to m m' /\ related m' (decided s').
  Proof.
    intros move before. assert (leads_to m m) by constructor.
    destruct move as [| | | | | |slot b| ]; try now exists m.
    cbn [decided]. destruct (entries b) eqn:es; [exists m; auto using empty_slot_stutters|].
    apply slot_is_simulated; [auto|congruence].
  Qed.

  Lemma run_is_simulated s s' : runs_to NoMistake s s' -> forall m, related m (decided s) ->
    exists m', leads_to m m' /\ related m' (decided s').
  Proof.
    induction 1 as [|s1 s2 s3 move _ rest]; intros m before; [exists m; split; [constructor|auto]|].
    destruct (step_is_simulated _ _ _ move before) as (m1 & ? & between).
    destruct (rest m1 between) as (m2 & ? & ?). eauto using leads_on.
  Qed.

  (* In the model's tree, the parent of each method has the state that the method's client saw. *)
  Definition explains (m : state) (log : list batch) : Prop :=
    represents m log /\
    forall k b i e h, nth_error log k = Some b -> nth_error (entries b) i = Some e ->
      seen e = Some h -> state_at m log (S k, i) h.

  Lemma founded_nth es : forall before i e h,
    founded before es -> nth_error es i = Some e -> seen e = Some h ->
    h = before ++ firstn i (map called es).
  Proof.
    induction es as [|first es shorter]; intros before [|i] e h; try easy; intros [own rest]; cbn.
    - intros [= ->]. rewrite app_nil_r. destruct own; congruence.
    - intros found saw. now rewrite (shorter _ _ _ _ rest found saw), <- app_assoc.
  Qed.

  Lemma founded_explained m log : represents m log -> founded [] (flat log) -> explains m log.
  Proof.
    intros same all. split; [auto|]. intros k b i e h slot found saw.
    assert (i < length (entries b)) by (apply nth_error_Some; congruence).
    assert (k < length log) by (apply nth_error_Some; congruence).
    destruct (proj1 same k b slot) as (g & ? & _ & ? & _ & parent); [now destruct (entries b), i|].
    assert (own : founded (effect (firstn k log)) (entries b) /\
                  content log (S k) = map called (entries b)).
    { destruct (nth_error_split _ _ slot) as (older & newer & -> & <-).
      rewrite firstn_kept, firstn_all by auto. unfold flat in all. rewrite flat_map_app in all.
      cbn in all. rewrite !founded_app in all. split; [apply all|].
      unfold content. replace (S (length older) - 1) with (length older) by lia.
      rewrite skipn_app, skipn_all, Nat.sub_diag. cbn. now rewrite app_nil_r. }
    destruct own as [own named]. rewrite (founded_nth _ _ _ _ _ own found saw), <- named.
    apply (in_segment m log (S k) i g); auto; lia.
  Qed.

  Lemma run_extended s1 s2 s3 :
    runs_to NoMistake s1 s2 -> runs_to NoMistake s2 s3 -> runs_to NoMistake s1 s3.
  Proof. induction 1; eauto using continues. Qed.

  Lemma nothing_is_related : related initial [].
  Proof.
    split; [split; [now intros [|k]|easy]|]. exists (0, 0). split; [constructor|].
    intro n. unfold place_le. cbn. lia.
  Qed.

  (* A run of the model explains the log at any moment, and continues to explain it later. *)
  Theorem log_refines_model s s' :
    runs_to NoMistake start s -> runs_to NoMistake s s' ->
    exists m m', leads_to initial m /\ explains m (decided s) /\
                 leads_to m m' /\ explains m' (decided s').
  Proof.
    intros first second.
    destruct (run_is_simulated _ _ first _ nothing_is_related) as (m & ? & current).
    destruct (run_is_simulated _ _ second _ current) as (m' & ? & [later _]).
    pose proof (run_extended _ _ _ first second) as whole. exists m, m'.
    split; [auto|]. split; [|split; [auto|]];
      apply founded_explained; auto using branches_commit_on_their_base. apply current.
  Qed.

  Lemma every_log_is_related log : exists m, leads_to initial m /\ related m log.
  Proof.
    induction log as [|b older (m & run & before)] using rev_ind.
    - exists initial. split; [constructor|apply nothing_is_related].
    - destruct (entries b) eqn:es; [exists m; auto using empty_slot_stutters|].
      destruct (slot_is_simulated m older b before) as (m' & ? & ?); [congruence|].
      eauto using leads_on.
  Qed.

  (* The limit of log_refines_model: only branches can make it fail. The model explains every list
     of whole calls, also one with a call that is lost, repeated or was never made. *)
  Theorem whole_calls_are_always_explained log :
    Forall only_calls log -> exists m, leads_to initial m /\ explains m log.
  Proof.
    intro calls. destruct (every_log_is_related log) as (m & run & same & _).
    exists m. split; [auto|]. apply founded_explained; [auto|]. clear run same.
    generalize (@nil method). induction calls as [|b rest whole _ shorter]; intro h; [easy|].
    apply founded_app. split; [now apply calls_founded|apply shorter].
  Qed.
End Refinement.
