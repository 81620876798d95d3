#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Checks the Prometheus configuration and the rules, runs the rules' tests, and checks that a node's
# /metrics is well formed, has every metric that a rule names, and has none that the reference
# lacks. tests/e2e/monitor tests the dashboards and the runbook.
# Usage: monitoring.sh SOURCE_DIR BUILD_DIR
set -euo pipefail

source_dir=$(readlink -f "$1")
parley=$(readlink -f "$2")/bin/parley
monitoring=$source_dir/monitoring

if ! command -v promtool >/dev/null; then
  echo "skipped: there is no promtool; ./dev test --all installs it (Debian package prometheus)" >&2
  exit 1
fi

scratch=$(mktemp -d)
node=
clean_up() {
  if [[ -n $node ]]; then
    kill "$node" 2>/dev/null || true
    wait "$node" || true
  fi
  rm -rf "$scratch"
}
trap clean_up EXIT

fail() {
  echo "monitoring: $*" >&2
  exit 1
}

check_files() {
  promtool check config "$monitoring/prometheus.yml"
  promtool check rules "$monitoring"/rules/*[!t].yml
  promtool test rules "$monitoring"/rules/*_test.yml
  python3 "$source_dir/tests/e2e/monitor/conditions.py"
  python3 "$source_dir/tests/e2e/monitor/verdicts.py"
  python3 -B "$source_dir/tests/e2e/monitor/inhibition.py"
  # Users copy only the job. At Prometheus's default interval, alerts precede their inhibitors.
  grep -qE '^    scrape_interval: ([1-9]|1[0-5])s' "$monitoring/prometheus.yml" ||
    fail "expected the job in prometheus.yml to set a scrape_interval of at most 15s"
}

# Effect: the metrics of one node are there, once all nodes of its deployment run and `prepare`
# was done.
gather() {
  local config=$1 endpoint=http://$2 prepare=$3 tenths
  "$parley" run "$scratch/configs/$config.toml" "${@:4}" >"$scratch/log" 2>&1 &
  node=$!
  for ((tenths = 0; tenths < 1200; ++tenths)); do
    if curl -fs -o /dev/null "$endpoint/readyz"; then break; fi
    kill -0 "$node" 2>/dev/null || break
    sleep 0.1
  done
  if ! curl -fs -o /dev/null "$endpoint/readyz"; then
    cat "$scratch/log" >&2
    fail "the node of $config was not ready in time"
  fi
  $prepare
  curl -fsS "$endpoint/metrics" >"$scratch/$config.metrics"
  promtool check metrics <"$scratch/$config.metrics"
  cat "$scratch/$config.metrics" >>"$scratch/metrics"
  kill "$node"
  wait "$node" || true
  node=
}

# A name that no node exports makes a rule that never fires.
check_names() {
  local name missing=0
  for name in $(sed -E 's/^ *(record|alert|summary|description):.*//; s/^ *#.*//' \
    "$monitoring/rules/node.yml" |
    grep -oE '(^|[^:a-z_])(parley|process)_[a-z_]+[a-z]' |
    grep -oE '(parley|process)_[a-z_]+' | sort -u); do
    case $name in
      parley_node_records | parley_node_conditions | parley_node_alerts) continue ;;
    esac
    # A healthy node has no condition. tests/e2e/health/readiness_test.cc checks this name.
    if [[ $name == parley_condition ]]; then continue; fi
    grep -qE "^$name[ {]" "$scratch/metrics" || {
      echo "rules: expected metrics that a node exports, found $name" >&2
      missing=1
    }
  done
  ((missing == 0)) || fail "they name what does not exist"
}

# The reference is generated from the source, which could declare a metric in a way that the
# generator overlooks. It cannot list the counters of a program's transitions.
check_reference() {
  local name type
  while read -r _ _ name type; do
    grep -qE "^# HELP $name .* fired\.$" "$scratch/metrics" ||
      grep -qF "| \`$name\` | $type |" "$source_dir/docs/reference/metrics.md" ||
      grep -qF "| \`$name\` |" "$source_dir"/docs/reference/metrics/*.md ||
      fail "docs/reference lacks the $type $name; see tests/e2e/references/README.md"
  done < <(grep '^# TYPE' "$scratch/metrics" | sort -u)
}

# Only the leader exports the lag of its followers, and any node may be the leader.
gather_leader() {
  local tenths
  redis-cli -p 6401 SET watched yes  # The position is exported after the first decision.
  for ((tenths = 0; tenths < 1200; ++tenths)); do
    curl -fsS "http://127.0.0.1:941[1-3]/metrics" >>"$scratch/metrics"
    if grep -q '^parley_follower_lag_entries' "$scratch/metrics"; then return; fi
    sleep 0.1
  done
}

check_files
cp -r "$source_dir/configs" "$source_dir/apps" "$scratch"
# Only a node with TLS links exports the expiry of its certificate.
printf '[[link]]\nbetween = "* <-> *"\nkind = "tls"\n' >>"$scratch/configs/kv.toml"
printf '[backup]\ndirectory = "backups"\n' >>"$scratch/configs/kv.toml"
gather kv 127.0.0.1:9411 gather_leader
# The Redis port borrows a certificate that the first run has generated.
tls=$scratch/var/kv/keys/r1/tls
sed -i -e "/^\[resp\]/a tls_certificate_file = \"$tls/certificate.pem\"" \
  -e "/^\[resp\]/a tls_key_file = \"$tls/key.pem\"" "$scratch/configs/kv.toml"
sed -i 's/^r1 = { /&listen = { sentinel = "127.0.0.1:26401" }, /' "$scratch/configs/kv.toml"
printf '[[frontend]]\ntype = "sentinel"\ntls_certificate_file = "%s"\ntls_key_file = "%s"\n' \
  "$tls/certificate.pem" "$tls/key.pem" >>"$scratch/configs/kv.toml"
gather kv 127.0.0.1:9411 true
gather kv 127.0.0.1:9411 true --follow
# Only a frontend plugin has notes.
sed -e 's|var/kv|var/etcd|; s/type *= "kv"/type = "mvcc"/; /^\[resp\]/,$d' \
  -e 's/resp = \("[^"]*"\)/listen = { etcd = \1 }/' "$source_dir/configs/kv.toml" \
  >"$scratch/configs/etcd.toml"
printf '[[frontend]]\ntype = "etcd"\nobject = "kv"\n' >>"$scratch/configs/etcd.toml"
gather etcd 127.0.0.1:9411 true
gather reliable_broadcast 127.0.0.1:9471 true
gather coordinated_phases 127.0.0.1:9491 true
check_names
check_reference
echo "ok: $(grep -h '^# TYPE' "$scratch/metrics" | sort -u | wc -l) families of metrics"
