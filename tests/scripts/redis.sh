# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev redis`: the checks of docs/testing/redis-compatibility.md. Sourced by `dev`.

# Debian's Python packages are installed for this interpreter, which need not be first in PATH.
readonly python=/usr/bin/python3
readonly node_applications=(ioredis@5.9.3 bullmq@6.9.0 redlock@4.2.0 rate-limiter-flexible@11.7.1)
readonly redis_source=build/redis_suite/source

# The libraries that the test suite runs.
ensure_test_applications() {
  ensure_packages python3 python3-redis
  ensure_node_packages node_clients "${node_applications[@]}"
  # In Cluster mode, node-redis 5 never looks for another node after it has lost a connection.
  ensure_node_packages node_redis_6 redis@6.4.0
}

# Debian has no huey. Without a Python of its own, the package lands directly in the prefix.
ensure_huey() {
  if [[ -d build/huey/huey ]] || ! command -v micromamba >/dev/null; then return; fi
  micromamba create -y -q -p "$PWD/build/huey" -c conda-forge --no-deps huey=2.6.0
}

# Unpacks Debian's source package of Redis. apt gets a list of sources and a state of its own, so
# that the system's configuration stays as it is.
ensure_redis_source() {
  [[ ! -f $redis_source/tests/test_helper.tcl ]] || return 0
  local folder=$PWD/build/redis_suite/apt
  local apt=(apt-get -q -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder/cache")
  say "downloading the source of Redis to $redis_source"
  rm -rf "$folder" "$redis_source"
  mkdir -p "$folder/lists/partial" "$folder/cache" "$redis_source"
  # shellcheck disable=SC2016 # apt expands these fields.
  apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main' 'Identifier: Packages' \
    'Origin: Debian' 'Component: main' | sort -u >"$folder/sources.list"
  [[ -s $folder/sources.list ]] || fail "apt knows no Debian repository; run 'apt-get update'"
  (cd "$folder" && "${apt[@]}" update && "${apt[@]}" source --download-only redis)
  compgen -G "$folder/redis_7.0.*.orig.tar.gz" >/dev/null ||
    fail "redis suite needs the source of Redis 7.0, which Debian 12 offers"
  tar -x -f "$folder"/redis_7.0.*.orig.tar.gz -C "$redis_source" --strip-components 1
  rm -rf "$folder"
}

verb_redis() {
  local name=${1:-} options=()
  [[ $name =~ ^(suite|applications|outages|migration|follows|commands)$ ]] ||
    fail "redis: expected suite, applications, outages, migration, follows or commands; \
found '$name'"
  shift
  verb_setup
  ensure_redis_server
  ensure_packages python3
  case $name in
    suite)
      ensure_packages tcl
      ensure_redis_source
      ln -sf "$(command -v redis-cli)" "$redis_source/src/redis-cli" # The suite tests it too.
      options=(--source "$redis_source")
      ;;
    migration | follows) ensure_current_servers ;;
    applications | outages)
      ensure_test_applications
      ensure_packages python3-django-redis python3-rq python3-celery ruby-sidekiq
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
