# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev campaign`: the test runs that are too long for CI. Sourced by `dev`.

readonly simulated=(
  tests/sim/{register,kv_{multi_paxos,caspaxos,chain,primary_backup,vertical_paxos}}.toml
  tests/sim/kv_{collections,queues}.toml)

verb_campaign() {
  (($# == 1)) || [[ ${1:-} =~ ^(experiments|hierarchy|limits|overwrites|steady|storms|tlc)$ ]] ||
    fail "campaign takes one name; see ./dev help"
  verb_setup
  case $1 in
    simulate | storage | byzantine | dapps | explore | redis | operator | apply | nodes | losses | \
      etcd)
      configure_gcc
      compile build parley every_plugin
      "campaign_$1"
      ;;
    past) campaign_past ;;
    seeds)
      PARLEY_ALL_SEEDS=1 verb_test -L sim
      PARLEY_ALL_SEEDS=1 verb_test -L fuzz
      ;;
    fuzz) campaign_fuzz ;;
    programs) campaign_programs ;;
    models) campaign_models ;;
    proofs)
      ensure_packages cvc5
      PARLEY_PROOFS=${PARLEY_PROOFS:-2000} test_prover
      PARLEY_PROOFS=${PARLEY_PROOFS:-300} /usr/bin/python3 -B tests/prover/search_test.py build/bin
      ;;
    hierarchy) campaign_hierarchy "${@:2}" ;;
    limits) campaign_limits "${@:2}" ;;
    overwrites) campaign_overwrites "${@:2}" ;;
    steady) campaign_steady "${@:2}" ;;
    experiments) campaign_experiments "${@:2}" ;;
    storms) campaign_storms "${@:2}" ;;
    tlc) campaign_tlc "${@:2}" ;;
    *) fail "unknown campaign '$1'; see ./dev help" ;;
  esac
}

# Prints a row per backend, followed by any violations and the commands that reproduce them.
campaign_simulate() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-10000} report file status=0
  report=$(mktemp)
  say "$seeds seeds of every backend under all fault classes"
  printf '%-34s %8s %10s %12s %8s %10s\n' deployment seeds callers steps seconds violations
  for file in "${simulated[@]}"; do
    build/bin/parley simulate "$file" --seeds "$seeds" --jobs "$(nproc)" --json >"$report" ||
      status=1
    printf '%-34s %8s %10s %12s %8s %10s\n' "$file" "$(number_in "$report" runs)" \
      "$(number_in "$report" callers_done)" "$(number_in "$report" machine_steps)" \
      "$(($(number_in "$report" elapsed_ms) / 1000))" "$(grep -c '"command":' "$report" || true)"
    grep -E '"(invariant|message|command)":' "$report" || true
  done
  rm -f "$report"
  return "$status"
}

# Passing seeds count only if the same plan finds the seeded bugs.
campaign_redis() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-2000} plan=build/redis.toml name status=0
  compile build sim_redis_test
  for name in kv_{redis_store,redis_standby,chain,primary_backup,vertical_paxos,caspaxos,program} \
    kv_raft byzantine/{pbft,hotstuff}; do
    say "$seeds seeds of Redis clients: $name"
    sed "s|^deployment = .*|deployment = \"../tests/sim/$name.toml\"|" \
      tests/sim/kv_redis.toml >"$plan"
    build/bin/parley simulate "$plan" --no-properties --seeds "$seeds" --jobs "$(nproc)" ||
      status=1
    if [[ $name == byzantine/* ]]; then
      say "the same with one Byzantine replica"
      build/bin/parley simulate "$plan" --byzantine 1 --seeds "$seeds" --jobs "$(nproc)" || status=1
    fi
  done
  build/bin/simulation_tests --area=sim/redis --gtest_filter='*Found' || status=1
  return "$status"
}

# Each backend gets half of its seeds from one initial member, and half from three.
campaign_operator() {
  local seeds=$(((${PARLEY_SIMULATE_SEEDS:-5000} + 1) / 2)) plan=build/operator.toml name status=0
  compile build sim_operator_test
  for name in {multi_paxos,chain}_{1,3}; do
    say "$seeds seeds with an operator: $name"
    sed "s|^deployment = .*|deployment = \"../tests/sim/operator/$name.toml\"|" \
      tests/sim/operator/plan.toml >"$plan"
    build/bin/parley simulate "$plan" --ideal --seeds "$seeds" --jobs "$(nproc)" || status=1
  done
  build/bin/simulation_tests --area=sim/operator --gtest_filter='*Found' || status=1
  return "$status"
}

# Whole nodes under all workloads, faults and mistakes, while files are applied. A row has its
# runs for each 100 seeds, its first deployment, and those that it applies. Applying the first one
# again renews the store. The rows get different seeds. A deployment is a file of tests/sim, or one
# that `parley init` or `parley grow` has written.
readonly node_rows=(
  "2 node/three node/chain node/replaced node/three"
  "14 init init"
  "6 init grow"
  "10 apply/multi_paxos apply/multi_paxos"
  "6 apply/multi_paxos apply/five_members apply/other_members"
  "17 apply/chain apply/multi_paxos"
  "17 apply/primary_backup apply/chain"
  "17 apply/vertical_paxos apply/primary_backup"
  "20 apply/raft apply/raft"
  "5 apply/multi_paxos apply/raft apply/multi_paxos"
  "9 apply/program apply/program"
  "1 apply/pbft apply/pbft"
  "1 apply/hotstuff apply/hotstuff")

campaign_nodes() {
  local status=0
  compile build sim_node_test
  simulate_node_rows "${PARLEY_SIMULATE_SEEDS:-10000}" || status=1
  PARLEY_ALL_SEEDS=1 build/bin/simulation_tests --area=sim/node \
    --gtest_filter='*Found*:*RecoverTest*' || status=1
  return "$status"
}

node_row_file() {
  if [[ $1 == */* ]]; then echo "tests/sim/$1.toml"; else echo "build/nodes/$1/parley.toml"; fi
}

generate_node_files() {
  local hosts=127.0.0.1,127.0.0.2,127.0.0.3
  rm -rf build/nodes && mkdir build/nodes
  build/bin/parley init build/nodes/init --hosts $hosts >/dev/null
  cp -r build/nodes/{init,grow}
  build/bin/parley grow "$(node_row_file grow)" --hosts $hosts,127.0.0.4,127.0.0.5 >/dev/null
}

# simulate_node_rows SEEDS: prints each row, followed by its violations and their commands.
simulate_node_rows() {
  local report=build/nodes.json first=${PARLEY_FIRST_SEED:-1} status=0
  local row share from applied name seeds plan options began
  generate_node_files
  printf '%-22s %-52s %6s %8s %8s %10s\n' from to seeds seconds excused violations
  for row in "${node_rows[@]}"; do
    read -r share from applied <<<"$row"
    seeds=$((($1 * share + 99) / 100))
    plan=build/nodes_${from/\//_}.toml
    # An excused run lasts until its deadline, so a short one saves much time.
    sed -e "s|^deployment = .*|deployment = \"../$(node_row_file "$from")\"|" \
      -e 's/^hurt_ticks = .*/hurt_ticks = 5000\nexpect = { progress_after_heal_ticks = 30000 }/' \
      -e 's/ticks = \[0, 10000\]/ticks = [0, 5000]/' \
      tests/sim/node/plan.toml >"$plan"
    # The operator's script empties more disks in a run than a Byzantine backend tolerates.
    [[ ! $from =~ pbft|hotstuff ]] || sed -i 's/^operator = true/operator = false/' "$plan"
    options=(--first "$first" --seeds "$seeds" -d build/plugins -d build/fixtures/object_table)
    for name in $applied; do options+=(--apply "$(node_row_file "$name")"); done
    [[ $from != "$applied" ]] || options+=(--renew kv)
    began=$SECONDS
    build/bin/parley simulate "$plan" "${options[@]}" --no-digest \
      --jobs "${PARLEY_JOBS:-$(nproc)}" --json >"$report" || status=1
    printf '%-22s %-52s %6s %8s %8s %10s\n' "$from" "$applied" "$(number_in "$report" runs)" \
      "$((SECONDS - began))" "$(excused_in "$report")" \
      "$(grep -c '"command":' "$report" || true)"
    grep -E '"(invariant|message|command)":' "$report" || true
    first=$((first + seeds))
  done
  return "$status"
}

# Damages any number of disks. A backend that cannot recover gets a tenth of the seeds, and an
# apply, without which simulated nodes renew nothing.
campaign_losses() {
  local report=build/losses.json first=1 status=0 name seeds plan options
  compile build sim_node_test
  printf '%-16s %6s %8s %10s\n' backend seeds excused violations
  for name in multi_paxos chain primary_backup vertical_paxos program pbft hotstuff program_5; do
    seeds=${PARLEY_SIMULATE_SEEDS:-10000} plan=build/losses_$name.toml options=()
    if [[ $name =~ program|pbft|hotstuff ]]; then
      seeds=$(((seeds + 9) / 10)) options=(--apply "tests/sim/apply/$name.toml" --renew kv)
    fi
    sed "s|^deployment = .*|deployment = \"../tests/sim/apply/$name.toml\"|" \
      tests/sim/node/losses.toml >"$plan"
    build/bin/parley simulate "$plan" "${options[@]}" --first "$first" --seeds "$seeds" \
      --no-digest --jobs "${PARLEY_JOBS:-$(nproc)}" --json >"$report" || status=1
    printf '%-16s %6s %8s %10s\n' "$name" "$(number_in "$report" runs)" \
      "$(excused_in "$report")" "$(grep -c '"command":' "$report" || true)"
    grep -E '"(invariant|message|command)":' "$report" || true
    first=$((first + seeds))
  done
  build/bin/simulation_tests --area=sim/node --gtest_filter='*Found*' || status=1
  return "$status"
}

# The patches of tests/planted that `campaign past` must catch.
readonly past_bugs=(first_host_ignores_unverified_callers
  provisional_store_ignores_a_refusing_founder empty_node_founds_without_an_order
  recover_advises_a_shorter_backup recover_discards_a_serving_majority recover_waits_for_empty_nodes
  recover_sets_writes_aside_in_silence repaired_node_remembers_its_loss program_shrinks_the_oracle)

# simulate_pasts FIRST_SEED COUNT
simulate_pasts() {
  PARLEY_FIRST_SEED=$1 PARLEY_PAST_SEEDS=$2 build/bin/simulation_tests --area=sim/node \
    --gtest_filter='RandomPastTest.*' --gtest_brief=1
}

# first_past_violation SEEDS: prints the earliest violation of these seeds, or nothing.
first_past_violation() {
  local first output
  for ((first = 1; first <= $1; first += 20)); do
    output=$(simulate_pasts "$first" 20 2>&1) && continue
    grep -m 1 '^seed ' <<<"$output" || echo "a seed from $first on ends the program"
    return
  done
}

# Clusters with a random past, and then the same seeds with each planted bug.
# shellcheck disable=SC2154 # planted.sh sets planted_tree.
campaign_past() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-2000} status=0 bug found files
  configure_gcc
  compile build sim_node_test
  simulate_pasts 1 "$seeds" || return
  mkdir -p "$planted_tree"
  copy_for_planting
  # With all patched files compiled alone from the start, their units are compiled only once.
  mapfile -t files < <(for bug in "${past_bugs[@]}"; do
    sed -n 's|^+++ b/||p' "tests/planted/$bug.patch"
  done | LC_ALL=C sort -u)
  for bug in "${past_bugs[@]}"; do
    git apply "tests/planted/$bug.patch"
    { configure_gcc "${files[@]}" && compile build sim_node_test; } >build.log 2>&1 ||
      fail "$bug does not build; see $planted_tree/build.log"
    git reset -q --hard
    found=$(first_past_violation "$seeds")
    echo "$bug: ${found:-SURVIVED}"
    [[ -n $found ]] || status=1
  done
  return "$status"
}

# Applies each deployment in tests/sim/apply to each one, and prints a row for each workload. The
# pairs get different seeds, so that their faults hit different steps.
campaign_apply() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-100} report=build/apply.json first=1 status=0
  local names=(multi_paxos chain primary_backup vertical_paxos program pbft hotstuff other_members)
  local from to kind file options
  compile build sim_reload_test
  printf '%-16s %-16s %-10s %6s %10s\n' from to kind seeds violations
  for from in "${names[@]}"; do
    sed "s|^deployment = .*|deployment = \"../tests/sim/apply/$from.toml\"|" \
      tests/sim/apply/redis_plan.toml >"build/apply_$from.toml"
    for to in "${names[@]}"; do
      for kind in calls redis byzantine; do
        file=tests/sim/apply/$from.toml
        options=(--apply "tests/sim/apply/$to.toml" --first "$first" --seeds "$seeds")
        [[ $from != "$to" ]] || options+=(--renew kv)
        [[ $kind != redis ]] || file=build/apply_$from.toml
        if [[ $kind == byzantine ]]; then
          [[ $from$to =~ pbft|hotstuff ]] || continue
          options+=(--byzantine 1)
        fi
        build/bin/parley simulate "$file" "${options[@]}" --no-digest --jobs "$(nproc)" \
          --json >"$report" || status=1
        printf '%-16s %-16s %-10s %6s %10s\n' "$from" "$to" "$kind" \
          "$(number_in "$report" runs)" "$(grep -c '"command":' "$report" || true)"
        grep -E '"(invariant|message|command)":' "$report" || true
        first=$((first + seeds))
      done
    done
  done
  build/bin/simulation_tests --area=sim/reload --gtest_filter='Apply*Found' || status=1
  return "$status"
}

# Runs the storage fault plan against every backend of the key-value store.
campaign_storage() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-10000} plan=build/storage_faults.toml backend status=0
  for backend in multi_paxos multi_paxos_3 caspaxos chain primary_backup vertical_paxos; do
    say "$seeds seeds of storage faults: $backend"
    sed "s|^deployment = .*|deployment = \"../tests/sim/kv_$backend.toml\"|" \
      tests/sim/storage_faults.toml >"$plan"
    build/bin/parley simulate "$plan" --seeds "$seeds" --jobs "$(nproc)" || status=1
  done
  return "$status"
}

# Simulates each case study three times, so that each of its parts runs on each backend.
campaign_dapps() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-2000} file=build/dapps.toml study order status=0
  local first second third
  for study in kvlock kvlock_retry kvlock_free replicated_commit lease_lock branches; do
    for order in "multi_paxos chain vertical_paxos" "chain vertical_paxos multi_paxos" \
      "vertical_paxos multi_paxos chain"; do
      read -r first second third <<<"$order"
      say "$seeds seeds of $study on $order"
      sed -e 's|source = "|source = "../tests/sim/dapps/|;t' \
        -e "s|\"multi_paxos\"|\"$first\"|;t" -e "s|\"chain\"|\"$second\"|;t" \
        -e "s|\"vertical_paxos\"|\"$third\"|" "tests/sim/dapps/$study.toml" >"$file"
      build/bin/parley simulate "$file" --seeds "$seeds" --jobs "$(nproc)" || status=1
    done
  done
  return "$status"
}

# One Byzantine replica of four must cause no violation, and two must violate safety.
campaign_byzantine() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-10000} report=build/byzantine.json backend plan status=0
  say "searching for the seeded mistakes"
  python3 -B tests/sim/byzantine/mistakes.py build/bin/parley --search || status=1
  python3 -B tests/sim/byzantine/rule_mutants.py build/bin/parley || status=1
  for backend in pbft hotstuff; do
    plan=tests/sim/byzantine/${backend}_plan.toml
    say "$seeds seeds of $backend with one Byzantine replica"
    build/bin/parley simulate "$plan" --seeds "$seeds" --jobs "$(nproc)" || status=1
    say "$backend with two Byzantine replicas, up to the tenth violation"
    build/bin/parley simulate "$plan" --byzantine 2 --seeds "$seeds" --jobs "$(nproc)" \
      --json >"$report" || true
    grep '"invariant"' "$report" | sort | uniq -c || true
    if ! grep '"invariant"' "$report" | grep -v progress_after_heal >/dev/null; then
      say "expected a violation of safety, found none"
      status=1
    fi
  done
  return "$status"
}

# number_in FILE KEY: prints a number from a JSON report that has one key per line.
number_in() { sed -n -E "s/^ *\"$2\": ([0-9]+),?\$/\1/p" "$1" | head -n 1; }

# excused_in FILE: prints how many runs of such a report were excused or ended early.
excused_in() {
  awk -F': ' '/^ *"(excused|ended early), because/ { runs += $NF } END { print runs + 0 }' "$1"
}

campaign_explore() {
  say "exploring every state of configs/register.toml"
  build/bin/parley explore configs/register.toml
  say "searching the object model with four nodes and membership changes"
  compile build explore_models_test
  PARLEY_LARGE_MODELS=1 build/bin/protocol_tests --area=explore/models --gtest_filter='*OfFour'
  say "comparing the explorer's reductions on random protocols"
  compile build unit_lab_test
  PARLEY_EXPLORE_SYSTEMS=${PARLEY_EXPLORE_SYSTEMS:-10000} build/bin/lab_tests \
    --area=unit/lab --gtest_filter='ExplorerReductionsTest.*'
  say "following runs of real nodes in the model of parley check"
  compile build explore_programs_test
  PARLEY_COVERAGE_PROGRAMS=${PARLEY_COVERAGE_PROGRAMS:-2000} build/bin/lab_tests \
    --area=explore/programs --gtest_filter='*CoverageTest.*'
}

# Compares interpreted and compiled programs step by step, in a separate build folder.
campaign_programs() {
  local count=${PARLEY_PROGRAMS:-1000} batch=50 seed
  for ((seed = 1; seed <= count; seed += batch)); do
    say "random programs $seed to $((seed + batch - 1)) of $count"
    cmake -S . -B build-programs -G Ninja -DPARLEY_RANDOM_SEED="$seed" \
      -DPARLEY_RANDOM_PROGRAMS="$batch" -DPARLEY_OPTIMIZE_PROGRAMS=ON \
      -DPARLEY_TEST_AREAS='fuzz/(programs|protocols)' >/dev/null
    compile build-programs fuzz_programs_test fuzz_protocols_test
    build-programs/bin/fuzz_tests --area=fuzz/programs --gtest_brief=1
    build-programs/bin/language_tests --area=fuzz/protocols --gtest_brief=1
  done
}

# Checks random programs with every combination of the model checker's options.
campaign_models() {
  configure_gcc
  compile build explore_programs_test
  PARLEY_MODELS=${PARLEY_MODELS:-20000} build/bin/lab_tests \
    --area=explore/programs --gtest_filter='RandomModelsTest.*'
}

# Ten minutes of the same load on real processes, whose memory must not grow.
campaign_steady() {
  configure_gcc
  compile build every_plugin bench_steady
  build/bin/bench_steady "$@"
}

campaign_hierarchy() {
  ensure_packages python3
  configure_gcc
  compile build parley parley_node parley_language_module every_plugin
  python3 -B -u tests/compatibility/hierarchy.py build "$@"
}

campaign_limits() {
  ensure_packages python3 mount
  configure_gcc
  compile build parley every_plugin
  python3 -B tests/compatibility/limits.py "$@"
}

campaign_overwrites() {
  ensure_packages python3 redis-tools
  configure_gcc
  compile build parley every_plugin
  python3 -B tests/compatibility/overwrites.py "$@"
}

campaign_experiments() {
  local out=build/bench/experiments before='' option picture status=0
  for option in "$@"; do
    if [[ $before == --out ]]; then out=$option; fi
    before=$option
  done
  ensure_packages librsvg2-bin fonts-dejavu-core
  configure_gcc
  compile build bench_experiments
  build/bin/bench_experiments --revision "$(git describe --always --dirty || echo unknown)" "$@" ||
    status=$?
  for picture in "$out"/*.svg; do
    if [[ -e $picture ]]; then rsvg-convert -b white "$picture" -o "${picture%.svg}.png"; fi
  done
  return "$status"
}

campaign_storms() {
  configure_gcc
  compile build bench_storms
  build/bin/bench_storms "$@"
}

campaign_tlc() {
  [[ -f ${TLA2TOOLS_JAR:-} ]] ||
    fail "campaign tlc needs the path of tla2tools.jar in TLA2TOOLS_JAR"
  ensure_java
  configure_gcc
  compile build parley write_models
  tests/tlc/random.sh build/bin/parley build/bin/write_models "${1:-500}" "${2:-1}"
}

campaign_fuzz() {
  local seconds=${PARLEY_FUZZ_SECONDS:-300} name
  ensure_sanitizers
  configure_sanitized build-fuzz address,undefined -DPARLEY_FUZZ=ON \
    -DCMAKE_CXX_FLAGS=-fsanitize=fuzzer-no-link
  compile build-fuzz fuzzers
  for name in build-fuzz/bin/fuzz_*; do
    name=$(basename "$name")
    if [[ $name == *_tests ]]; then continue; fi
    mkdir -p "build-fuzz/corpus/$name"
    say "$name for $seconds seconds"
    campaign_fuzz_one "$name" "$seconds"
  done
}

# The canary has a planted bug: it must crash, and no other fuzzer may.
campaign_fuzz_one() {
  local command=("build-fuzz/bin/$1" -max_total_time="$2" -print_final_stats=1
    -artifact_prefix="build-fuzz/$1-" "build-fuzz/corpus/$1")
  if [[ $1 != fuzz_canary ]]; then
    "${command[@]}"
  elif "${command[@]}" >build-fuzz/canary.log 2>&1; then
    fail "the canary's planted bug was not found; see build-fuzz/canary.log"
  fi
}
