# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev bench smoke`: runs every benchmark briefly to show that it still measures something.
# A benchmark passes if it exits with 0 and reports positive results. No speed is required.
# Sourced by `dev`. For each program bench_NAME there is a function smoke_NAME.

readonly smoke_folder=build/bench/smoke
readonly smoke_seconds_max=900 # It only ends a benchmark that hangs.

# run_briefly NAME ARGUMENT...: runs bench_NAME and keeps its output in NAME.txt.
run_briefly() {
  timeout --kill-after=10 "$smoke_seconds_max" "build/bin/bench_$1" "${@:2}" 2>&1 |
    tee "$smoke_folder/$1.txt"
}

# expect_rows NAME PATTERN COLUMN: the output has rows that match PATTERN, and each of them has a
# positive number in COLUMN.
expect_rows() {
  awk -v pattern="$2" -v column="$3" '
    $0 ~ pattern { rows++; if ($column !~ /^[0-9.]+$/ || $column + 0 <= 0) empty++ }
    END { exit rows == 0 || empty > 0 }
  ' "$smoke_folder/$1.txt" && return
  echo "bench_$1: expected rows that match '$2', with a positive number in column $3" >&2
  return 1
}

# expect_values NAME FILTER...: each jq FILTER selects values in NAME.json, all positive numbers.
expect_values() {
  local filter
  for filter in "${@:2}"; do
    jq -e "[$filter] | length > 0 and all(type == \"number\" and . > 0)" \
      "$smoke_folder/$1.json" >/dev/null && continue
    echo "bench_$1: expected positive numbers at $filter in $smoke_folder/$1.json" >&2
    return 1
  done
}

smoke_core() {
  run_briefly core --benchmark_min_time=0.02 --benchmark_out="$smoke_folder/core.json" &&
    expect_values core '.benchmarks[] | .iterations, .real_time, .items_per_second // 1'
}

smoke_link() { run_briefly link --seconds 0.03 && expect_rows link '^ +[0-9]+ +[0-9]+ ' 6; }

smoke_kv() {
  run_briefly kv --quick --seconds 0.3 --keys 20000 --out "$smoke_folder" \
    --systems multi_paxos,etcd,redis,redis_replicated,valkey_replicated,floor,pbft &&
    expect_values kv '.throughput.rows[].per_second.median' '.idle[].seconds' \
      '.targets.rows[].parley[]' '.overhead[].ratio' '.ado[].ratio' \
      '.backends, .peers, .latency | .rows[].per_second.median' \
      '.background.rows[].ratio.median' '.timeline[].longest_seconds' \
      '.applications, .realistic | .rows[].per_second.median' \
      '.footprint[] | .parley, .redis | .reported' \
      '.memory[].keys_written' '.recovery[].seconds' '.failover[].median' \
      '.byzantine.puts[].ratio' '.byzantine.memory[].samples[].replica_bytes' \
      '.catch_up | .seconds, .puts_per_second_after' || return
  # In the cloud profile, no replicated write can be faster than a round trip and a sync.
  run_briefly kv --quick --only peers --profile cloud --out "$smoke_folder" \
    --systems redis_replicated,valkey_replicated,floor &&
    expect_values kv '.peers.rows[] | select(.workload | startswith("SET")) | .p50_ms.min - 3.8'
}

smoke_deployments() {
  run_briefly deployments --seconds 0.6 tests/bench/deployments/{01,04,16}_*.toml &&
    expect_rows deployments '^(baseline|digests) +[0-9]' 4 &&
    grep -q '^  error.D0053' "$smoke_folder/deployments.txt"
}

smoke_tune() {
  run_briefly tune --seconds 0.2 --vary batch &&
    expect_rows tune '^(lan|wan|thin_uplink) ' 7 && expect_rows tune '^(baseline|rsa) ' 3
}

smoke_propose() {
  run_briefly propose --seconds 0.3 --rounds 1 &&
    expect_rows propose '^parley +[0-9]' 3 && expect_rows propose '^libraft +[0-9]' 3
}

smoke_mommie() {
  run_briefly mommie --quick --seconds 0.3 --out "$smoke_folder/mommie.json" &&
    expect_values mommie '.price[].calls_per_second[]' '.costs[].frames' '.pool[][]' \
      '.compile[] | .to_cpp_s, .to_plugin_s' '.check[].states' '.trace[].events'
}

smoke_hierarchy() { run_briefly hierarchy 512 10 && expect_rows hierarchy '^ +512 ' 9; }

smoke_growth() { run_briefly growth 1000 && expect_rows growth '^(constant|linear) ' 3; }

smoke_tokens() { run_briefly tokens 0.3 && expect_rows tokens '^ *(plain|hmac_sha256) ' 3; }

smoke_components() {
  run_briefly components --components 8 --processes 4 --program cleanup --seconds 1 --every 0 \
    --batch 10 &&
    sed -i -E 's/^[^ ].*  nothing /nothing /' "$smoke_folder/components.txt" &&
    expect_rows components '^nothing ' 2
}

# The run is too short for memory to level off, so the limit on its growth is lifted. Kills are
# further apart than the failure detector's timeout, or ordered mode would deliver nothing.
smoke_multicast() {
  run_briefly multicast --processes 7 --rate 200 --seconds 12 --every 4 --no-warm-up \
    --growth-max 10000 && expect_rows multicast '^(reliable|ordered) ' 2
}

# Memory still grows this soon after the start, so its limit is lifted.
smoke_steady() {
  run_briefly steady --seconds 3 --growth-max 10000 &&
    sed -i -E '/^ +[012] /d' "$smoke_folder/steady.txt" &&
    expect_rows steady '^ +[0-9]+ +[0-9]+ ' 3
}

smoke_storms() {
  run_briefly storms --schedules 100 --nodes 16 --seconds 2 && expect_rows storms '^ +all ' 4
}

smoke_experiments() {
  rm -rf "$smoke_folder/experiments"
  run_briefly experiments --only ET --line phases --x 1 --seeds 1 --seconds 2 \
    --out "$smoke_folder/experiments" && expect_rows experiments '^ +phases +1 ' 3
}

run_smoke() {
  local name=$1 start=$SECONDS
  declare -F "smoke_$name" >/dev/null ||
    fail "bench_$name has no function smoke_$name in tests/scripts/bench_smoke.sh"
  say "bench_$name"
  "smoke_$name" || return
  echo "bench_$name passed in $((SECONDS - start)) s"
}

benchmark_names() {
  ninja -C build -t targets all | sed -n -E 's/^bin\/bench_([a-z_]+): .*/\1/p' | sort -u
}

# prepare_benchmarks [NAME...]: sets `names`, by default to every bench_NAME that the build defines.
prepare_benchmarks() {
  verb_setup
  ensure_peers
  ensure_packages libraft-dev libuv1-dev spin jq
  configure_gcc
  names=("$@")
  if (($# == 0)); then mapfile -t names < <(benchmark_names); fi
  ((${#names[@]} > 0)) || fail "the build defines no benchmarks"
  compile build every_plugin parley "${names[@]/#/bench_}"
}

# bench_smoke [NAME...]
bench_smoke() {
  local name names failed=()
  prepare_benchmarks "$@"
  mkdir -p "$smoke_folder"
  for name in "${names[@]}"; do
    run_smoke "$name" || failed+=("bench_$name")
  done
  for name in "${failed[@]}"; do tail -v -n 10 "$smoke_folder/${name#bench_}.txt"; done
  ((${#failed[@]} == 0)) || fail "these benchmarks failed or measured nothing: ${failed[*]}"
  say "all ${#names[@]} benchmarks measured something"
}
