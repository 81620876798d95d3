(* SPDX-License-Identifier: Apache-2.0

   Prints the assumptions of each theorem, which `./dev prove` expects to be none, and extracts the
   step function to OCaml for print_graph.ml. *)
From Coq Require Import Extraction ExtrOcamlBasic ExtrOcamlNatInt PeanoNat.
From Parley Require Import Model Safety Log Refinement Mistakes.

Print Assumptions one_owner_per_time.
Print Assumptions elections_follow_commits.
Print Assumptions commits_on_one_branch.
Print Assumptions sized_quorums_intersect.
Print Assumptions branches_commit_on_their_base.
Print Assumptions log_refines_model.
Print Assumptions whole_calls_are_always_explained.
Print Assumptions each_mistake_breaks_refinement.
Print Assumptions a_branch_can_commit.

Extract Inlined Constant Nat.eqb => "Int.equal".
Extract Inlined Constant Nat.leb => "(fun (a : int) b -> a <= b)".
Extract Inlined Constant Nat.ltb => "(fun (a : int) b -> a < b)".
Extraction "extracted.ml" initial step at_least.
