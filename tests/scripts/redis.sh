# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev redis`: the checks of tests/compatibility/README.md. Sourced by `dev`.

# Debian's Python packages are installed for this interpreter, which need not be first in PATH.
readonly python=/usr/bin/python3
readonly node_clients=(redis@6.4.0 ioredis@6.2.0 bullmq@6.9.14 redlock@4.2.0
  rate-limiter-flexible@11.10.0)
# Applications still use the previous major versions, which speak RESP2 and fail over differently.
readonly node_previous_clients=(redis@5.12.5 ioredis@5.11.1)

# The libraries that the test suite runs.
ensure_test_applications() {
  ensure_packages python3 python3-redis python3-celery python3-pymemcache
  ensure_node_packages node_clients "${node_clients[@]}"
  ensure_node_packages node_previous_clients "${node_previous_clients[@]}"
}

# bee-queue needs an earlier node-redis than the other tests.
ensure_proxied_queues() { ensure_node_packages node_queues bull@4.16.5 bee-queue@2.0.0; }

# Debian has no huey. Without a Python of its own, the package lands directly in the prefix.
ensure_huey() {
  if [[ -d build/huey/huey ]] || ! command -v micromamba >/dev/null; then return; fi
  micromamba create -y -q -p "$PWD/build/huey" -c conda-forge --no-deps huey=2.6.0
}

# ensure_debian_source RELEASE PACKAGE VERSION_PREFIX FOLDER: unpacks a source package. apt gets a
# list of sources and a state of its own, so that the system's configuration stays as it is.
ensure_debian_source() {
  local release=$1 package=$2 version=$3 target=$4
  [[ ! -d $target ]] || return 0
  local folder=$PWD/build/debian_source
  local apt=(apt-get -q -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder/cache")
  say "downloading the source of $package to $target"
  rm -rf "$folder"
  mkdir -p "$folder/lists/partial" "$folder/cache" "$folder/source" "$(dirname "$target")"
  apt-get indextargets --format "deb-src \$(REPO_URI) $release main" 'Identifier: Packages' \
    'Label: Debian' 'Component: main' | sort -u >"$folder/sources.list"
  [[ -s $folder/sources.list ]] || fail "apt knows no Debian repository; run 'apt-get update'"
  (cd "$folder" && "${apt[@]}" update && "${apt[@]}" source --download-only "$package")
  compgen -G "$folder/${package}_$version*.orig.tar.?z" >/dev/null ||
    fail "expected $package $version in Debian $release, found another version"
  tar -x -f "$folder"/*.orig.tar.?z -C "$folder/source" --strip-components 1
  mv "$folder/source" "$target"
  rm -rf "$folder"
}

# Debian 12 has no go-redis, and its Go is too old for it.
ensure_failover_clients() {
  local root=$PWD/build/go_clients
  ensure_test_applications
  ensure_node_packages node_glide @valkey/valkey-glide@2.6.2
  ensure_packages php-cli php-redis golang-github-cespare-xxhash-dev
  if [[ ! -d $root/toolchain ]] && command -v micromamba >/dev/null; then
    micromamba create -y -q -p "$root/toolchain" -c conda-forge go-nocgo
  fi
  ensure_debian_source sid golang-github-redis-go-redis 9. "$root/src/github.com/redis/go-redis/v9"
  ensure_debian_source sid golang-github-dgryski-go-rendezvous 0. \
    "$root/src/github.com/dgryski/go-rendezvous"
  local go=(env "PATH=$root/toolchain/bin:$PATH" CGO_ENABLED=0 GO111MODULE=off
    "GOPATH=$root:/usr/share/gocode" go)
  "${go[@]}" vet tests/compatibility/libraries/failover_client.go
  "${go[@]}" build -o "$root/failover_client" tests/compatibility/libraries/failover_client.go
}

verb_redis() {
  local name=${1:-} options=()
  local names='suite|valkey-suite|applications|failover|outages|proxy|migration|follows|commands'
  [[ $name =~ ^($names)$ ]] || fail "redis: expected one of ${names//|/, }; found '$name'"
  shift
  verb_setup
  ensure_redis_server
  ensure_packages python3
  case $name in
    suite)
      ensure_packages tcl
      ensure_debian_source bookworm redis 7.0. build/redis_suite/source
      ln -sf "$(command -v redis-cli)" "$(command -v redis-server)" build/redis_suite/source/src
      options=(--source build/redis_suite/source)
      ;;
    valkey-suite)
      ensure_packages tcl
      ensure_current_servers
      [[ -d build/current_servers/valkey ]] || fail "redis valkey-suite needs micromamba"
      ensure_debian_source sid valkey 9. build/valkey_suite/source
      ln -sf "$PWD"/build/current_servers/valkey/bin/valkey-* build/valkey_suite/source/src
      name=suite options=(--server valkey --source build/valkey_suite/source)
      ;;
    failover)
      ensure_failover_clients
      options=(--faults kill cut-off --all)
      ;;
    proxy)
      ensure_test_applications
      ensure_proxied_queues
      ensure_packages haproxy iproute2 nftables openssl
      ;;
    migration | follows) ensure_current_servers ;;
    applications | outages)
      ensure_test_applications
      ensure_packages python3-django-redis python3-rq ruby-sidekiq
      ensure_huey
      ;;
  esac
  configure_gcc
  compile build parley every_plugin
  if [[ $name == applications ]] && (($# == 0)); then
    local status=0
    "$python" -B tests/compatibility/applications.py || status=$?
    "$python" -B tests/compatibility/outages.py || ((status != 0)) || status=1
    return "$status"
  fi
  exec "$python" -B "tests/compatibility/$name.py" "${options[@]}" "$@"
}
