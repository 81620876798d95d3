#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: chart.sh BUILD_DIRECTORY
#
# Validates configs/kubernetes with Helm and against a real API server, which listens on the
# loopback interface of a private network namespace. release.sh then installs and changes a release
# there, with the programs of the build directory.
# shellcheck source=/dev/null
source "$(dirname "$0")/steps.sh"
if ! available helm kubectl; then
  skip "needs helm and kubectl"
  exit 0
fi
isolate --net
cd "${work:?}" || exit

chart=${source_dir:?}/configs/kubernetes/parley
export KUBECONFIG=$work/kubeconfig HOME=$work
# A build of only parley_node suffices.
mkdir bin
for program in parley_node parley; do
  [[ ! -x ${build:?}/bin/$program ]] || ln -sf "$build/bin/$program" bin/parley
done
PATH=$work/bin:$PATH
every_value=(--set 'schema=2,replicas=5,store=rocksdb,antiAffinity=preferred'
  --set 'serviceMonitor.enabled=true,serviceMonitor.labels.release=prometheus,keys.epoch=2'
  --set 'resp.clients_max=1000000,resp.memory_quota=1GiB,persistence.storageClass=fast'
  --set 'nodeSelector.disk=ssd,tolerations[0].operator=Exists,podAnnotations.team=a: b'
  --set 'imagePullSecrets[0].name=pull' --set-string keys.secretName=123
  --set 'objects.jobs.type=queue,objects.kv.backend.lease=100ms,config.check.scrub_rate=1MiB'
  --set 'config.deployment.spread_leaders=false,apply.delete={old},apply.pod=1'
  --set $'extraConfig=[limits]\nframe_size_max = "8MiB"')
optional_values=(--set 'zoneSpread=required,clientTlsSecret=tls,sourceVolume.configMap.name=sources'
  --set 'pluginVolume.persistentVolumeClaim.claimName=plugins'
  --set 'backupVolume.persistentVolumeClaim.claimName=backups,config.backup.retention=24h'
  --set 'backupSecret=bucket,backupCaConfigMap=authority,serviceAccountName=backups'
  --set 'env[0].name=AWS_REGION,env[0].value=eu-west-1'
  --set 'proxy.enabled=true,proxy.image=registry/haproxy:2.6,proxy.nodeSelector.role=web'
  --set 'resp.ordered_pipelines=false,resp.serve={kv}' --set-string helperPodLabels.client=true)

check_optional_values() {
  local text
  helm template parley "$chart" >default.yaml
  helm template parley "$chart" "${optional_values[@]}" >optional.yaml
  for text in DoNotSchedule 'ordered_pipelines = false' 'serve = ["kv"]' 'claimName: plugins' \
    'tls_key_file = "/run/parley-tls/tls.key"' 'directories = ["/opt/parley/plugins"]' \
    'directory = "/var/backups/parley"' 'retention = "24h"' \
    'secretName: "bucket"' 'value: /run/parley-s3/credentials' 'mountPath: /run/parley-s3' \
    'name: "authority"' 'value: /run/parley-s3-ca/ca.crt' 'mountPath: /run/parley-s3-ca' \
    'internalTrafficPolicy: Local' 'image: "registry/haproxy:2.6"' '{"role":"web"}' \
    'serviceAccountName: "backups"' '{"name":"AWS_REGION","value":"eu-west-1"}' \
    'mountPath: '{/run/parley-tls,/var/backups/parley,/opt/parley/plugins,/opt/parley/sources}; do
    grep -q -F "$text" optional.yaml || fail "expected $text"
    if grep -q -F "$text" default.yaml; then fail "the defaults must not render $text"; fi
  done
  prints parley-wait helm template parley "$chart" --set apply=null
  refuses '' grep parley-wait <(helm template parley "$chart" --set apply.wait=false)
  refuses zoneSpread helm template parley "$chart" --set zoneSpread=always
  refuses pluginVolume helm template parley "$chart" --set pluginVolume.claimName=plugins
}

# The chart's schema must accept every table and every key of [resp] that a value may set.
check_schema() {
  diff <(parley config schema | jq '.properties | [
      keys - ["object", "schema"], (.resp.properties | keys - ["object", "auth_file"])]') \
    <(jq '.properties | [(.config.propertyNames.enum | sort), (.resp.properties | keys)]' \
      "$chart/values.schema.json")
}

# rendered_file NAME OPTION...: prints the ConfigMap's entry NAME.toml.
rendered_file() {
  helm template big "$chart" "${@:2}" --show-only templates/configmap.yaml |
    kubectl annotate --local -f - a=b -o "jsonpath={.data.$1\\.toml}"
}

# The pods of earlier charts must get the same file without the key that they do not know.
check_founding() {
  prints 'founding = "all"' rendered_file deployment
  prints 'founding = "all"' rendered_file deployment --set founding=null
  prints 'founding = "never"' rendered_file deployment --set founding=never
  prints 'allow_founding = false' rendered_file parley --set allowFounding=false
  diff <(rendered_file deployment | grep -v '^founding') <(rendered_file parley)
  refuses founding helm template parley "$chart" --set founding=some
}

has_job() { grep -q '^kind: Job' <<<"$(helm template parley "$chart" "$@")"; }

check_second_schema() {
  local options
  diff <(rendered_file deployment) <(rendered_file deployment --set schema=null,founding=all)
  prints 'schema = 1' rendered_file deployment
  prints 'schema = 2' rendered_file deployment --set schema=2
  refuses '' grep -E 'founding|on_outage' <(rendered_file deployment --set schema=2)
  prints 'founding = "all"' rendered_file deployment --set schema=2,founding=all
  refuses schema helm template parley "$chart" --set schema=3
  has_job --set schema=2 || fail "expected a Job in the first installation"
  for options in --set=schema=1 --is-upgrade --set=founding={all,never} \
    --set=config.deployment.founding=never --set=allowFounding=false; do
    if has_job --set schema=2 "$options"; then fail "expected no Job with $options"; fi
  done
  for options in plugins sources; do
    prints "mountPath: /opt/parley/$options" helm template parley "$chart" --set schema=2 \
      "${optional_values[@]}" --show-only templates/found.yaml
  done
}

# A release that names no mechanisms may have a Secret without the keys of ghash_aes.
check_mechanisms() {
  prints '["hmac_sha256"]' rendered_file deployment
  prints '["hmac_sha256"]' rendered_file deployment --set keys.mechanisms=null
  prints '"ghash_aes"' rendered_file deployment --set 'keys.mechanisms={ghash_aes,hmac_sha256}'
}

# The chart's proxy differs from the command's only in the names, and in needing all of them.
check_proxy() {
  parley config haproxy big.toml --bind 0.0.0.0:6379 >haproxy.cfg
  diff <(sed '/^ *#/d; s/[.]big-peers//; s/,none//' haproxy.cfg) \
    <(helm template big "$chart" "${every_value[@]}" --set proxy.enabled=true \
      --show-only templates/proxy.yaml | kubectl annotate --local -f - a=b -o json |
      jq -j '.. | .["haproxy.cfg"]? // empty')
}

# rendered_objects OPTION...: prints a release that has every kind of pod, as JSON objects.
rendered_objects() {
  helm template parley "$chart" --set schema=2,proxy.enabled=true "$@" |
    kubectl annotate --local -f - a=b -o json | jq '.items[]? // .'
}

# A selector cannot be changed, and a change of the StatefulSet's pods would restart the nodes. The
# labels must therefore reach the four helper pods, and nothing else.
check_helper_labels() {
  local name='helperPodLabels.app\.kubernetes\.io/name=parley'
  local instance='helperPodLabels.app\.kubernetes\.io/instance=parley'
  diff <(rendered_objects | jq -S '{client: "true", "app.kubernetes.io/instance": "parley"} as $new
    | if .kind == "Pod" then .metadata.labels += $new
      elif .kind | IN("Deployment", "Job", "DaemonSet") then .spec.template.metadata.labels += $new
      else . end') \
    <(rendered_objects --set-string "helperPodLabels.client=true,$instance" | jq -S .)
  prints 4 grep -c '"client": "true"' <(rendered_objects --set-string helperPodLabels.client=true)
  # The values of an earlier chart, which --reuse-values keeps, lack the key.
  diff <(rendered_objects) <(rendered_objects --set helperPodLabels=null)
  refuses 'count these pods as nodes' helm template parley "$chart" --set "$name,$instance"
  refuses parley/proxies helm template parley "$chart" --set helperPodLabels.parley/proxies=parley
  refuses helperPodLabels helm template parley "$chart" --set helperPodLabels.client=true
}

check_offline() {
  helm lint --strict "$chart"
  helm lint --strict "$chart" "${every_value[@]}"
  refuses replicas helm template parley "$chart" --set replicas=2
  refuses replicaCount helm template parley "$chart" --set replicaCount=5
  refuses memory_quota helm template parley "$chart" --set resp.memory_quota=lots
  refuses data_dir helm template parley "$chart" --set config.deployment.data_dir=/data
  refuses 'valid TOML' helm template parley "$chart" --set 'extraConfig=[log]'
  check_schema
  check_founding
  check_second_schema
  check_mechanisms
  rendered_file deployment "${every_value[@]}" >big.toml
  (umask 077 && echo secret >redis.password)
  sed -i "s,/run/parley,$work," big.toml
  prints big-4 parley config show big.toml
  check_proxy
  # The chart, the compose file and the Jobs name the image of this version.
  local version file
  version=$(parley --version)
  for file in <(helm template parley "$chart") "$source_dir"/configs/{kubernetes,container}/*.yaml
  do
    grep -q -F "${version/ /:}" "$file" || fail "$file: expected the image ${version/ /:}"
  done
}

start_api_server() {
  ip link set lo up
  mkdir logs
  openssl genrsa -out accounts.pem 2048
  local token
  token=$(openssl rand -hex 16)
  echo "$token,test,test,system:masters" >tokens.csv
  etcd --data-dir etcd >logs/etcd 2>&1 &
  kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --service-cluster-ip-range 198.51.100.0/24 --token-auth-file tokens.csv \
    --disable-admission-plugins ServiceAccount --enable-priority-and-fairness=false \
    --service-account-issuer test --service-account-key-file accounts.pem \
    --service-account-signing-key-file accounts.pem >logs/kube-apiserver 2>&1 &
  kubectl config set-cluster test --server https://127.0.0.1:6443 \
    --certificate-authority "$work/certificates/apiserver.crt"
  kubectl config set-credentials test --token "$token"
  kubectl config set-context test --cluster test --user test --namespace store
  kubectl config use-context test
  eventually kubectl get --raw /readyz
  kubectl create namespace store
  kubectl label namespace store pod-security.kubernetes.io/warn=restricted
}

# A stand-in for the Prometheus Operator's definition. It accepts any fields.
define_service_monitor() {
  kubectl apply -f - <<'YAML'
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: servicemonitors.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { plural: servicemonitors, kind: ServiceMonitor }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }
YAML
  eventually kubectl get servicemonitors
}

# A pod that breaks the "restricted" security standard causes a warning.
accepts() { kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f -; }

check_against_server() {
  define_service_monitor
  helm template parley "$chart" | accepts
  helm template big "$chart" "${every_value[@]}" | accepts
  accepts <optional.yaml
  helm template parley "$chart" --set schema=2 "${optional_values[@]}" | accepts
  accepts <"$source_dir/configs/kubernetes/simulate.yaml"
}

check_service_monitor() {
  local selector
  helm install watched "$chart" --set serviceMonitor.enabled=true
  selector=$(kubectl get servicemonitor watched -o json |
    jq -r '.spec.selector.matchLabels | to_entries | map("\(.key)=\(.value)") | join(",")')
  [[ $(kubectl get services -l "$selector" -o name) == service/watched-peers ]] ||
    fail "the ServiceMonitor must select only the headless service"
  kubectl annotate configmap watched 'parley/fixed-values=replicas=3 store=journal'
  refuses 'upgrade the chart first' helm upgrade watched "$chart" --set replicas=5
  helm uninstall watched
}

step "Helm accepts the chart and refuses wrong values; Parley accepts its TOML" check_offline
step "optional values are rendered only when they are set" check_optional_values
step "helperPodLabels reach every pod but the nodes, and no selector" check_helper_labels
if ! available etcd kube-apiserver openssl; then
  skip "validation by the API server needs etcd, kube-apiserver and openssl"
  exit 0
fi
step "an API server" start_api_server
step "it accepts the chart and the Jobs, under the restricted standard" check_against_server
step "the ServiceMonitor selects the headless service" check_service_monitor
if ! available kube-controller-manager python3 redis-cli; then
  skip "a running release needs kube-controller-manager, python3 and redis-cli"
  exit 0
fi
source "$source_dir/tests/packaging/release.sh"
