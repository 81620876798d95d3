# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev prove`: checks the proof in tests/proof, and compares its model with the C++ model.
# It also tests `parley prove`. Sourced by `dev`. See docs/testing/proving.md.

readonly proof_folder=build/proof

check_proof() {
  local file theorems closed
  say "checking the proof with $(coqc --version | sed -n 1p)"
  rm -rf "$proof_folder"
  mkdir -p "$proof_folder"
  cp tests/proof/*.v tests/proof/*.ml "$proof_folder"
  for file in Model Invariant Safety Log Refinement Mistakes Export; do
    (cd "$proof_folder" && coqc -w +default -Q . Parley "$file.v" >"$file.txt") ||
      fail "Coq rejected tests/proof/$file.v"
  done
  # Coq prints this line for a theorem that depends on no axiom and no admitted lemma.
  theorems=$(cat tests/proof/*.v | grep -c '^ *Theorem ')
  closed=$(grep -c '^Closed under the global context' "$proof_folder/Export.txt" || true)
  if ((closed != theorems)); then
    cat "$proof_folder/Export.txt" >&2
    fail "only $closed of $theorems theorems were shown to need no axiom"
  fi
  echo "$theorems theorems are proved without axioms"
}

# Our own source is compiled with all warnings as errors, except the one for a missing interface.
compile_extracted_model() {
  (cd "$proof_folder" && ocamlopt -inline 200 -w -a -c extracted.mli extracted.ml &&
    ocamlopt -w +a-70 -warn-error +a -o print_graph extracted.cmx print_graph.ml)
}

# compare_graphs NODES TIMES METHODS ELECT COMMIT
compare_graphs() {
  "$proof_folder/print_graph" "$@" | LC_ALL=C sort >"$proof_folder/coq.txt"
  build/bin/print_model_graph "$@" | LC_ALL=C sort >"$proof_folder/cpp.txt"
  cmp "$proof_folder"/{coq,cpp}.txt || fail "the two models differ for the bounds $*"
  awk -v bounds="$1 nodes, $2 times, $3 methods per time, $4 elect, $5 commit" '
    { steps += NF - 1 }
    END { printf "%s: both models have the same %d states and %d transitions\n", bounds, NR, steps
          exit NR < 2 }' "$proof_folder/cpp.txt"
  rm "$proof_folder"/{coq,cpp}.txt
}

test_prover() {
  ensure_packages z3 python3
  configure_gcc
  compile build parley every_plugin write_models
  say "proving the example programs, and comparing the prover with the checker"
  /usr/bin/python3 -B tests/prover/prover_test.py build/bin --verbose
  /usr/bin/python3 -B tests/prover/ado_test.py build/bin --verbose
  /usr/bin/python3 -B tests/prover/sequence_test.py build/bin --verbose
}

verb_prove() {
  (($# == 0)) || fail "prove takes no arguments"
  verb_setup
  ensure_packages coq
  check_proof
  compile_extracted_model
  configure_gcc
  compile build print_model_graph
  say "comparing the extracted step function with the C++ model"
  compare_graphs 3 3 2 2 2
  compare_graphs 4 2 1 3 2
  test_prover
}
