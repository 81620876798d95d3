# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev campaign etcd`: the simulated clients of etcd's API. Sourced by `dev`.

# The patches of tests/planted that the simulator must catch. It opens a connection for each call,
# so only a unit test catches etcd_limits_stream_resets.
readonly etcd_bugs=(mvcc_restore_lowers_revision mvcc_lease_runs_in_outage
  etcd_rejects_url_as_authority etcd_watch_begins_in_the_past etcd_hides_own_write
  etcd_progress_overtakes_events etcd_resumed_watch_skips_changes)

# Writes the plans and deployments, which follow from those of other tests, to build/etcd.
write_etcd_plans() {
  local name
  mkdir -p build/etcd
  for name in multi_paxos raft proved_paxos; do
    if [[ $name == multi_paxos ]]; then
      cp tests/sim/etcd/store.toml "build/etcd/$name.toml"
    else
      sed "s/^backend = .*/backend = \"$name\"/" tests/sim/etcd/store.toml >"build/etcd/$name.toml"
    fi
    sed "s/store.toml/$name.toml/" tests/sim/etcd/plan.toml >"build/etcd/plan_$name.toml"
  done
  for name in multi_paxos raft chain pbft other_members; do
    sed 's/^type = "kv"/type = "mvcc"/' "tests/sim/apply/$name.toml" >"build/etcd/apply_$name.toml"
    printf '[[frontend]]\ntype = "etcd"\nobject = "kv"\n' >>"build/etcd/apply_$name.toml"
    sed -e "s/multi_paxos.toml/apply_$name.toml/" -e 's/"redis"/"etcd"/' \
      tests/sim/apply/redis_plan.toml >"build/etcd/plan_apply_$name.toml"
  done
}

# simulate_etcd PLAN SEEDS [OPTION...]: prints a row, and the violations.
simulate_etcd() {
  local report=build/etcd/report.json status=0
  build/bin/parley simulate "build/etcd/plan_$1.toml" --seeds "$2" "${@:3}" --no-digest \
    --no-properties --jobs "${PARLEY_JOBS:-$(nproc)}" --json >"$report" || status=1
  printf '%6s %8s %10s  %s\n' "$(number_in "$report" runs)" "$(excused_in "$report")" \
    "$(grep -c '"command":' "$report" || true)" "$1 ${*:3}"
  grep -E '"(invariant|message|command)":' "$report" || true
  return "$status"
}

# simulate_etcd_pasts SEEDS
simulate_etcd_pasts() {
  PARLEY_PAST_SEEDS=$1 build/bin/simulation_tests --area=sim/node --gtest_filter='EtcdPastTest.*' \
    --gtest_brief=1
}

# Prints the first violation that the plugins in `build` cause, or nothing.
first_etcd_violation() {
  local output
  output=$(simulate_etcd multi_paxos 40 2>&1) || output=$(grep -m 1 '"message":' <<<"$output")
  if [[ $output != *'"message":'* ]]; then
    output=$(simulate_etcd_pasts 20 2>&1 | grep -m 1 '^seed ' || true)
  fi
  echo "$output"
}

# shellcheck disable=SC2154 # planted.sh sets planted_tree.
campaign_etcd() {
  local seeds=${PARLEY_SIMULATE_SEEDS:-500} status=0 name pair bug found
  local few=$(((seeds + 9) / 10))
  compile build sim_node_test
  write_etcd_plans
  printf '%6s %8s %10s  %s\n' seeds excused violations plan
  simulate_etcd multi_paxos "$seeds" || status=1
  for name in raft proved_paxos; do
    # These repair a lost disk by a renewal, which simulated nodes make only under --apply.
    simulate_etcd "$name" "$few" --apply "build/etcd/$name.toml" --renew meta || status=1
  done
  for pair in multi_paxos:raft raft:pbft pbft:chain chain:other_members; do
    simulate_etcd "apply_${pair%:*}" "$few" --apply "build/etcd/apply_${pair#*:}.toml" || status=1
  done
  simulate_etcd apply_pbft "$few" --byzantine 1 || status=1
  simulate_etcd_pasts "$few" || status=1
  mkdir -p "$planted_tree"
  copy_for_planting
  { configure_gcc && compile build parley sim_node_test; } >build.log 2>&1 ||
    fail "the copy does not build; see $planted_tree/build.log"
  write_etcd_plans
  for bug in "${etcd_bugs[@]}"; do
    git apply "tests/planted/$bug.patch"
    compile build object_mvcc frontend_etcd >build.log 2>&1 ||
      fail "$bug does not build; see $planted_tree/build.log"
    git reset -q --hard
    found=$(first_etcd_violation)
    echo "$bug: ${found:-SURVIVED}"
    [[ -n $found ]] || status=1
  done
  return "$status"
}
