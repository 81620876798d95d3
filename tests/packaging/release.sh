# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# The part of chart.sh that operates a release as docs/operating/kubernetes.md describes. The real
# controller manager makes the pods, and kubelet.py runs them. The upgrades begin with the charts of
# earlier releases. Their pods run the present programs, unless a variable such as
# PARLEY_BUILD_0_5_0 names a build of that release.
# shellcheck source=/dev/null
source "${source_dir:?}/tests/scripts/release.sh"
readonly earlier_charts=(0.3.0 0.4.0 0.5.0)

start_controllers() {
  local version release images=()
  version=$(parley --version)
  for release in "${earlier_charts[@]}"; do
    images+=("parley:$release=$(release_build "$release" "${build:?}")")
  done
  mkdir -p /run/netns
  mount -t tmpfs netns /run/netns
  ip link add pods up type bridge
  ip address add 192.0.2.1/24 dev pods
  touch hosts unschedulable
  mount --bind hosts /etc/hosts
  kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --controllers statefulset,daemonset,deployment,job,replicaset,garbagecollector,pvc-protection \
    >logs/kube-controller-manager 2>&1 &
  python3 -B "${source_dir:?}/tests/packaging/kubelet.py" "${work:?}" "${version/ /:}=${build:?}" \
    "${images[@]}" "haproxy=$build" >logs/kubelet 2>&1 &
  parley init cluster --schema 2 \
    --hosts "$(seq 0 6 | sed 's/.*/parley-&=parley-&/' | paste -s -d ,)"
  deliver
}

deliver() {
  parley keys bundle cluster/parley.toml
  kubectl create secret generic parley-keys --from-file=cluster/bundles --dry-run=client -o yaml |
    kubectl apply --server-side -f -
}

# redis POD COMMAND...
redis() { REDISCLI_AUTH=$(<cluster/redis.password) timeout 20 redis-cli -e -h "$@"; }

# get POD PATH
get() { curl --noproxy '*' -fsS --max-time 5 "http://$1:9400$2"; }

# in_pod POD COMMAND...: like `kubectl exec`.
in_pod() {
  local process
  for process in $(ip netns pids "$1"); do
    grep -q -a -P '^parley\x00run' "/proc/$process/cmdline" || continue
    nsenter -t "$process" --mount --net --root --wd -S 10001 -G 10001 \
      env -i PATH=/image:/usr/bin "${@:2}"
    return
  done
  return 1
}

status() { in_pod parley-0 parley status /etc/parley/parley.toml; }

# Changes whenever one of the first three pods is replaced, or one of their containers restarts.
incarnations() {
  kubectl get pods parley-{0,1,2} \
    -o 'jsonpath={range .items[*]}{.metadata.uid} {..restartCount}{"\n"}{end}'
}

no_pod_has_restarted() { diff incarnations.txt <(incarnations); }

revision() { get parley-0 /metrics | sed -n 's/^parley_apply_revision //p'; }

has_pods() { (($(find /run/netns -name 'parley-[0-9]' | wc -l) == $1)); }

upgrade() { helm upgrade parley "${chart:?}" --reuse-values "$@"; }

# fails_test TEXT
fails_test() {
  refuses failed helm test parley
  prints "$1" tail -n 1 logs/parley-test
}

# settles REPLICAS: the release is in effect, and has kept its data.
settles() {
  helm test parley
  eventually has_pods "$1"
  eventually prints "$1 of $1 nodes are ready" status
  prints hello redis "parley-$(($1 - 1))" GET greeting
}

# under_writer COMMAND...: no acknowledged increment may be lost or repeated.
under_writer() {
  local writer
  touch writing
  while [[ -e writing ]]; do
    redis parley-0 INCR counter 2>&1 || echo failed
    sleep 0.1
  done >replies &
  writer=$!
  eventually grep -q '^[0-9]' replies
  "$@"
  rm writing
  wait "$writer"
  redis parley-1 INCR counter >>replies
  grep '^[0-9]' replies | sort -n -u -c
  echo "$*: $(grep -c '^[0-9]' replies) writes, $(grep -c '^failed' replies) failed" >>writes
}

# job_prints REVISION TEXT
job_prints() { eventually grep -r -q "$2" logs --include "parley-found-$1-*"; }

# job_succeeds REVISION
job_succeeds() { kubectl wait --for condition=Complete --timeout 2m "job/parley-found-$1"; }

# The Job waits for a pod that cannot be scheduled, and an upgrade meanwhile replaces it.
install_release() {
  echo parley-2 >unschedulable
  helm install parley "$chart" --set 'schema=2,keys.mechanisms={ghash_aes,hmac_sha256}'
  job_prints 1 'no answer from parley-2,'
  upgrade
  : >unschedulable
  job_succeeds 2
  upgrade --wait
  [[ -z $(kubectl get jobs -o name) ]] || fail "an upgrade must remove the finished Job"
  eventually prints OK redis parley-0 SET greeting hello
  settles 3
  incarnations >incarnations.txt
  [[ $(in_pod parley-0 ls /run/parley/keys/) == parley-0 ]] || fail "a node sees another's keys"
}

roll_back_to_installation() {
  helm rollback parley 1 --wait
  job_succeeds 1
  grep -r -q 'exists already' logs --include 'parley-found-1-*'
  settles 3
  no_pod_has_restarted
}

lose_every_volume() {
  local pod
  printf '%s\n' parley-{0,1,2} >unschedulable
  kubectl delete pods parley-{0,1,2} --grace-period 1
  rm -r claims
  : >unschedulable
  for pod in parley-{0,1,2}; do eventually prints 'condition="no_data"' get "$pod" /metrics; done
  prints Founded in_pod parley-0 parley apply /etc/parley/parley.toml --found
  eventually prints OK redis parley-2 SET greeting hello
}

# The DaemonSet has a pod only while there is a Node.
use_proxy() {
  local proxy leader waiter
  kubectl create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "clients"}}'
  kubectl patch node clients -p '{"spec": {"taints": []}}'
  upgrade --set proxy.enabled=true,proxy.image=haproxy --wait
  proxy=$(kubectl get pods -l parley/proxies=parley -o 'jsonpath={.items[0].metadata.name}')
  eventually prints parley_role:owner redis "$proxy" INFO parley
  leader=$(redis "$proxy" INFO parley | tr -d '\r' | sed -n 's/^node://p')
  redis "$proxy" BLPOP absent 0 >waiter.log 2>&1 &
  waiter=$!
  eventually prints blocked_clients:1 redis "$leader" INFO clients
  ip link set "$leader" down
  if wait "$waiter"; then fail "expected the blocked client to lose its connection"; fi
  grep -E 'closed the connection|reset by peer' waiter.log
  eventually prints hello redis "$proxy" GET greeting
  ip link set "$leader" up
  upgrade --set proxy.enabled=false
  settles 3
  no_pod_has_restarted
}

scale() {
  upgrade --set "replicas=$1"
  settles "$1"
  no_pod_has_restarted
}

change_object_and_setting() {
  local before
  before=$(revision)
  upgrade --wait --set 'objects.jobs.type=queue,resp.clients_max=77'
  prints 77 redis parley-4 CONFIG GET maxclients
  settles 5
  prints jobs status
  (($(revision) == before + 1)) || fail "expected revision $((before + 1)), found $(revision)"
}

roll_back() {
  helm rollback parley --wait
  fails_test apply.delete
  prints 10000 redis parley-4 CONFIG GET maxclients
  grep 'keeps jobs' logs/parley-0
  prints jobs status
  upgrade --set 'apply.delete={jobs}'
  settles 5
  refuses '' grep '^jobs ' <(status)
  refuses 'without their data' upgrade --set config.deployment.data_dir=/var/lib/parley/other
  upgrade --set apply.delete=null,objects.kv.store.use=memory
  fails_test apply.delete
  refuses '' grep 'hand over' logs/parley-0
  helm rollback parley
  settles 5
  no_pod_has_restarted
}

change_password() {
  local old pod
  old=$(<cluster/redis.password)
  echo 'a new password' >cluster/redis.password
  deliver
  for pod in parley-{0..4}; do
    eventually prints hello redis "$pod" GET greeting
    refuses WRONGPASS redis-cli -e -h "$pod" AUTH "$old"
  done
  no_pod_has_restarted
}

certificate_expiry() { get "$1" /metrics | grep '^parley_link_certificate_expiry'; }

has_new_certificate() { [[ $(certificate_expiry parley-1) > $1 ]]; }

replace_keys() {
  local expiry
  expiry=$(certificate_expiry parley-1)
  parley keys renew cluster/parley.toml
  deliver
  eventually has_new_certificate "$expiry"
  sed -i 's/^\[keys\]$/&\nepoch = 2/' cluster/parley.toml
  parley keys gen cluster/parley.toml
  # The cluster refuses the new epoch until its keys arrive.
  upgrade --set keys.epoch=2
  fails_test refused
  deliver
  eventually prints 'parley_key_epoch 2' get parley-0 /metrics
  rm -r cluster/keys/*/*/epoch_1
  deliver
  eventually prints 'parley_key_epochs_accepted 1' get parley-4 /metrics
  settles 5
  no_pod_has_restarted
}

is_ready_again() { [[ $(incarnations) != "$(<incarnations.txt)" ]] && get "$1" /readyz; }

refuse_bad_value() {
  local before
  before=$(revision)
  upgrade --set objects.kv.backend.use=nonesuch,resp.clients_max=55
  fails_test refused
  prints nonesuch grep refused logs/parley-0
  prints 'state="refused"' get parley-0 /metrics
  prints 'refused the followed file' status
  no_pod_has_restarted
  kubectl delete pod parley-1
  eventually is_ready_again parley-1
  prints 10000 redis parley-1 CONFIG GET maxclients
  helm rollback parley
  settles 5
  (($(revision) == before)) || fail "expected revision $before, found $(revision)"
  incarnations >incarnations.txt
}

# The same options without --wait succeed in refuse_bad_value.
wait_for_refusal() {
  local before bad=(--set 'objects.kv.backend.use=nonesuch,resp.clients_max=55')
  before=$(revision)
  refuses parley-wait upgrade "${bad[@]}" --wait --timeout 10s
  eventually grep -r -q 'refused the file' logs --include 'parley-wait-*'
  refuses parley-wait upgrade "${bad[@]}" --wait --timeout 5s
  helm rollback parley "$(helm history parley -o json | jq '.[-3].revision')" --wait
  refuses 'has been rolled back' upgrade "${bad[@]}" --atomic --timeout 40s
  settles 5
  prints 10000 redis parley-1 CONFIG GET maxclients
  (($(revision) == before)) || fail "expected revision $before, found $(revision)"
  no_pod_has_restarted
}

change_while_down() {
  ip link set parley-4 down
  upgrade --set resp.clients_max=66
  eventually prints 66 redis parley-0 CONFIG GET maxclients
  ip link set parley-4 up
  settles 5
  prints 66 redis parley-4 CONFIG GET maxclients
}

# The first change waits for ever for two pods that are never scheduled.
supersede_stuck_change() {
  printf '%s\n' parley-{3,4} >unschedulable
  upgrade --set replicas=5
  eventually prints 'state="applying"' get parley-0 /metrics
  helm rollback parley
  settles 3
  : >unschedulable
}

# The four new pods are a majority of the seven in their file, and have had keys from the start.
grow_while_cut_off() {
  local pod
  rm -rf claims/data-parley-[3-6]
  for pod in parley-{0,1,2}; do ip link set "$pod" down; done
  upgrade --set replicas=7
  for pod in parley-{3..6}; do eventually prints 'condition="no_data"' get "$pod" /metrics; done
  refuses '' compgen -G 'claims/data-parley-[3-6]/*/cluster.toml'
  for pod in parley-{0,1,2}; do ip link set "$pod" up; done
  settles 7
}

uninstall() {
  helm uninstall parley
  eventually has_pods 0
  rm -r claims
}

# An earlier step has retired the first keys.
apply_manifests() {
  helm template parley "$chart" --skip-tests --set schema=2,keys.epoch=2 "$@" | kubectl apply -f -
}

use_plain_manifests() {
  apply_manifests --set replicas=5
  eventually prints '5 of 5 nodes are ready' status
  prints OK redis parley-4 SET greeting hello
  incarnations >incarnations.txt
  apply_manifests --is-upgrade --set resp.clients_max=44
  eventually prints 44 redis parley-2 CONFIG GET maxclients
  eventually prints '3 of 3 nodes are ready' status
  # The two pods return with the volumes from before their removal.
  eventually has_pods 3
  apply_manifests --is-upgrade --set replicas=5
  eventually prints '5 of 5 nodes are ready' status
  prints hello redis parley-4 GET greeting
  no_pod_has_restarted
  helm template parley "$chart" --skip-tests --set schema=2 | kubectl delete -f -
  eventually has_pods 0
  rm -r claims
}

# upgrade_earlier_chart RELEASE COMMIT
upgrade_earlier_chart() {
  mkdir "$1"
  git -C "$source_dir" archive "$2:configs/kubernetes" parley | tar -x -C "$1"
  helm install parley "$1/parley" --wait --set apply.pod=1,keys.epoch=2
  eventually prints OK redis parley-0 SET greeting hello
  [[ $1 != 0.3.0 ]] || refuses 'upgrade the chart first' upgrade --set replicas=5
  refuses 'upgrade the chart first' upgrade --set schema=2
  upgrade --set helperPodLabels.role=client --wait
  prints pod/parley-wait kubectl get pods -l role=client -o name
  settles 3
  incarnations >incarnations.txt
  if [[ $1 == 0.3.0 ]]; then scale 5; fi
  upgrade --set schema=2,founding= --wait
  prints cluster_enabled:0 redis parley-2 INFO cluster
  prints hello redis parley-2 GET greeting
  uninstall
}

install_first_schema() {
  prints schema=2 helm install parley "$chart" --wait --set keys.epoch=2
  eventually prints OK redis parley-0 SET greeting hello
  uninstall
}

step "the controller manager, and a stand-in for the kubelet" start_controllers
step "the chart installs" install_release
step "a rollback to the installation keeps the store" roll_back_to_installation
if available haproxy; then
  step "the proxy prefers the leader, and closes the connections of a dead pod" use_proxy
else
  skip "the proxy needs haproxy"
fi
step "it grows from 3 to 5 pods under a writer" under_writer scale 5
step "a new object and a setting make one revision" change_object_and_setting
step "a rollback finishes, and deletes data only if apply.delete names it" roll_back
step "a new password reaches running pods" change_password
step "so do new certificates and keys" replace_keys
step "a bad value stops no pod and changes nothing, also across a restart" refuse_bad_value
step "--wait fails for a bad value, and --atomic rolls it back" wait_for_refusal
step "a pod that is down does not block a change" change_while_down
step "it shrinks from 5 to 3 pods under a writer" under_writer scale 3
step "a rollback supersedes a change that is stuck" supersede_stuck_change
step "new pods found no second store while the first ones are unreachable" grow_while_cut_off
step "it shrinks from 7 to 3 pods under a writer" under_writer scale 3
step "pods that have all lost their volumes wait for the operator" lose_every_volume
step "it uninstalls" uninstall
step "under schema 1, the pods found the store" install_first_schema
step "plain manifests install, shrink and grow" use_plain_manifests
for release in "${earlier_charts[@]}"; do
  commit=${release_commits[$release]:?}
  if git -C "$source_dir" cat-file -e "$commit"; then
    step "a release of the chart of $release upgrades" upgrade_earlier_chart "$release" "$commit"
  else
    skip "the upgrade from $release needs the commit $commit"
  fi
done
cat writes
