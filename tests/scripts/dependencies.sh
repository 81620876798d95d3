# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Installs what the commands of `dev` need, or lists it on a system without apt. Sourced by `dev`.
#
# A requirement is a Debian package, or alternatives that are separated by '|'. Any installed
# alternative satisfies it. Otherwise the first one that the system offers is installed.

any_of() { (IFS='|' && echo "$*"); }

# The system's own g++ brings the C library's headers and the C compiler; see also toolchain.sh.
# Versions of Boost conflict with each other. The oldest is usually the system's default.
readonly build_packages=(
  g++ ninja-build 'pkgconf|pkg-config' ccache mold git curl
  "$(any_of libboost1.{81..99}-dev)" 'libbotan-3-dev|libbotan-2-dev'
  libtomlplusplus-dev prometheus-cpp-dev librocksdb-dev
  libjemalloc-dev libssl-dev libxxhash-dev libzstd-dev libmd4c-dev libmd4c-html0-dev
  libcli11-dev libfmt-dev libspdlog-dev nlohmann-json3-dev liblua5.1-0-dev liblzf-dev
  'libcurl4-openssl-dev|libcurl4-gnutls-dev' libpugixml-dev libnghttp2-dev libprotozero-dev
  libgtest-dev libgmock-dev libbenchmark-dev redis-tools libhiredis-dev jq parallel libjs-chart.js)
readonly clang_versions=(22 23 24)
# While this script exits with 101, installing a package starts no service (invoke-rc.d(8)).
readonly service_policy=/usr/sbin/policy-rc.d
package_lists_are_current=false

has_apt() { type -P apt-get dpkg-query >/dev/null; }

# evidence_of PACKAGE: prints "KIND NAME", by which a system without apt shows that it has it.
evidence_of() {
  case $1 in
    libboost*) echo header boost/url.hpp ;; # Boost has had this header since 1.81.
    libtomlplusplus-dev) echo header toml++/toml.h ;;
    prometheus-cpp-dev) echo header prometheus/registry.h ;;
    librocksdb-dev) echo header rocksdb/db.h ;;
    libcli11-dev) echo header CLI/CLI.hpp ;;
    libprotozero-dev) echo header protozero/pbf_reader.hpp ;;
    nlohmann-json3-dev) echo header nlohmann/json.hpp ;;
    libmd4c-html0-dev) echo module md4c-html ;;
    liblua5.1-0-dev) echo module lua5.1-c++ ;;
    libcurl4-*-dev) echo module libcurl ;;
    libuv1-dev) echo module libuv ;;
    libssl-dev | libxxhash-dev | libzstd-dev | liblzf-dev | libnghttp2-dev)
      echo module "${1%-dev}"
      ;;
    # The build works without the first three. The others come with another tool, or are data.
    ccache | mold | libjs-chart.js | libclang-rt-* | python3-typeshed | fonts-*) echo optional ;;
    lib*-dev) echo module "${1:3:-4}" ;;
    python3-*) echo python "${1#python3-}" ;;
    g++) echo command "${CXX:-c++}" ;;
    clang-*[0-9] | etcd-server | ninja-build | man-db) echo command "${1%-*}" ;;
    llvm-*) echo command llvm-symbolizer ;;
    redis-tools) echo command redis-cli ;;
    iproute2) echo command ip ;;
    nftables) echo command nft ;;
    postgresql) echo command pg_config ;;
    etcd-client) echo command etcdctl ;;
    coq) echo command coqc ;;
    tcl) echo command tclsh ;;
    ruby-sidekiq) echo command sidekiq ;;
    librsvg2-bin) echo command rsvg-convert ;;
    default-jre-headless) echo command java ;;
    *) echo command "$1" ;;
  esac
}

is_present() {
  local kind name
  read -r kind name <<<"$(evidence_of "$1")"
  case $kind in
    command) command -v "$name" || command -v "$1" ;;
    module) pkg-config --exists "$name" ;;
    header) "${CXX:-c++}" -E -xc++ - <<<"#if !__has_include(<$name>)"$'\n#error\n#endif' ;;
    python) /usr/bin/python3 -c "import ${name//-/_}" ;;
  esac >/dev/null 2>&1
}

# installed_packages REQUIREMENT...: prints the alternatives that are installed, one per line.
installed_packages() {
  local packages package
  IFS='| ' read -r -a packages <<<"$*"
  if has_apt; then
    dpkg-query -W -f '${Package} ${db:Status-Status}\n' "${packages[@]}" 2>/dev/null |
      sed -n 's/ installed$//p' || true
  else
    for package in "${packages[@]}"; do
      if is_present "$package"; then echo "$package"; fi
    done
  fi
}

# offered_packages REQUIREMENT...: prints the alternatives that apt can install, one per line.
offered_packages() {
  local packages
  IFS='| ' read -r -a packages <<<"$*"
  LC_ALL=C flock -o dev apt-cache -o APT::Cmd::Pattern-Only=true policy "${packages[@]}" |
    awk -F ': *' '/^[^ ]/ { name = $1 } /^ +Candidate:/ && $2 != "(none)" { print name }'
}

# first_among REQUIREMENT LINES: prints the first alternative that is one of the lines, or fails.
first_among() {
  local package
  for package in ${1//|/ }; do
    if [[ $'\n'$2$'\n' == *$'\n'"$package"$'\n'* ]]; then echo "$package" && return; fi
  done
  return 1
}

# fail_without REASON REQUIREMENT...
fail_without() {
  local requirement name lines=$1
  for requirement in "${@:2}"; do
    name=${requirement//|/ or }
    if [[ $name == libboost* ]]; then name="${name%% *} or later"; fi
    lines+=$'\n'"  $name ($(evidence_of "${requirement%%|*}"))"
  done
  fail "$lines"
}

as_root() {
  if ((EUID == 0)); then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo "$@"
  else
    fail "this needs root, but sudo is not installed: $*"
  fi
}

# apt_get ARGUMENT...: waits for as long as another process, such as unattended-upgrades, holds one
# of apt's locks. apt's own timeout would cover dpkg's lock, but not that of the package lists.
# The lock on `dev` keeps the two commands that .ci/run starts from reading half-written lists.
apt_get() {
  local errors status reported='' busy=$'Could not get lock [^\n]*'
  while true; do
    status=0
    { errors=$(as_root flock -o dev env DEBIAN_FRONTEND=noninteractive LC_ALL=C PARLEY_SETUP=1 \
      apt-get -q "$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
    [[ $status != 0 && $errors =~ $busy ]] || break
    if [[ ${BASH_REMATCH[0]} != "$reported" ]]; then
      reported=${BASH_REMATCH[0]}
      say "waiting until another process has finished with apt: $reported"
    fi
    sleep 5
  done
  [[ -z $errors ]] || printf '%s\n' "$errors" >&2
  return "$status"
}

# ensure_packages REQUIREMENT...
ensure_packages() {
  local requirement known package missing=() chosen=() unavailable=()
  known=$(installed_packages "$@")
  for requirement in "$@"; do
    first_among "$requirement" "$known" >/dev/null || missing+=("$requirement")
  done
  ((${#missing[@]} > 0)) || return 0
  has_apt || fail_without \
    "this system has no apt; install its equivalents of these Debian packages:" "${missing[@]}"
  $package_lists_are_current || apt_get update
  package_lists_are_current=true
  known=$(offered_packages "${missing[@]}")
  for requirement in "${missing[@]}"; do
    if package=$(first_among "$requirement" "$known"); then
      chosen+=("$package")
    else
      unavailable+=("$requirement")
    fi
  done
  ((${#unavailable[@]} == 0)) ||
    fail_without "the apt sources of this system do not offer:" "${unavailable[@]}"
  say "installing ${chosen[*]}"
  apt_get install -y --no-install-recommends "${chosen[@]}"
}

# versioned_command NAME VERSION...: prints the first NAME-VERSION on the PATH, or else NAME.
versioned_command() {
  local version
  for version in "${@:2}"; do
    if command -v "$1-$version" >/dev/null; then echo "$1-$version" && return; fi
  done
  echo "$1"
}

ensure_clang() { ensure_packages "$(any_of "${clang_versions[@]/#/clang-}")"; }
clang_command() { versioned_command clang++ "${clang_versions[@]}"; }

# Installs packages without starting the services that they contain.
ensure_packages_quietly() {
  if [[ -e $service_policy ]] || ! has_apt; then
    ensure_packages "$@"
  else
    (
      trap 'as_root rm -f "$service_policy"' EXIT
      # An upgrade that apt_get waits for must still be able to restart its own services.
      printf '#!/bin/sh\nif printenv PARLEY_SETUP >/dev/null; then exit 101; fi\n' |
        as_root tee "$service_policy" >/dev/null
      as_root chmod 755 "$service_policy"
      ensure_packages "$@"
    )
  fi
}

disable_service() {
  as_root update-rc.d "$1" disable
  as_root service "$1" stop >/dev/null || true
}

# An existing installation and its service are left unchanged.
ensure_promtool() {
  if command -v promtool >/dev/null; then return; fi
  ensure_packages_quietly 'promtool|prometheus'
  if [[ -z $(installed_packages promtool) ]]; then disable_service prometheus; fi
}

# ensure_service NAME: for a package whose command and service have its name. Starts nothing.
ensure_service() {
  if command -v "$1" >/dev/null; then return; fi
  ensure_packages_quietly "$1"
  disable_service "$1"
}

# The test starts an sshd of its own. An existing installation and its service are left unchanged.
ensure_ssh_server() {
  ensure_packages openssh-client sudo iproute2 nftables openssl redis-tools
  if [[ -x /usr/sbin/sshd ]] || command -v sshd >/dev/null; then return; fi
  ensure_packages_quietly openssh-server
  disable_service ssh
}

# The tests compare Parley's replies with those of Redis.
ensure_redis_server() { ensure_service redis-server; }

# Debian has neither Redis 8 nor Valkey 9. Without micromamba, the tests that need them are skipped.
ensure_current_servers() {
  local package folder
  command -v micromamba >/dev/null || return 0
  for package in redis-server=8.8 valkey-server=9.1; do
    folder=build/current_servers/${package%-*}
    [[ ! -x $folder/bin/${package%=*} ]] || continue
    say "installing $package in $folder"
    micromamba create -y -q -p "$PWD/$folder" -c conda-forge "$package"
  done
}

# Debian has no S3 server. Without micromamba, the tests of backups in a bucket are skipped.
ensure_s3_server() { ensure_conda_programs minio minio minio-server=2025.01; }

# ensure_conda_programs FOLDER PROGRAM PACKAGE...: without micromamba, those on the PATH are used.
ensure_conda_programs() {
  local folder=build/current_servers/$1
  if [[ -x $folder/bin/$2 ]] || ! command -v micromamba >/dev/null; then return; fi
  say "installing ${*:3} in $folder"
  micromamba create -y -q -p "$PWD/$folder" -c conda-forge "${@:3}"
}

# Debian's server comes with a service. The manual's examples need at least the client.
ensure_etcd() {
  ensure_conda_programs etcd etcdctl etcd=3.4
  [[ -x build/current_servers/etcd/bin/etcdctl ]] || ensure_packages etcd-client
}

# Debian has no kube-apiserver.
ensure_kubernetes() {
  ensure_conda_programs kubernetes kubectl kubernetes-server=1.34 kubernetes-client=1.34
}

# The tests start servers of their own. Existing installations and their services stay unchanged.
ensure_patroni() {
  if [[ -z $(installed_packages postgresql) ]]; then
    ensure_packages_quietly postgresql
    disable_service postgresql
  fi
  ensure_packages python3-etcd
  ensure_service patroni
}

# ensure_node_packages FOLDER PACKAGE@VERSION...: installs these versions under build/FOLDER.
ensure_node_packages() {
  local folder=build/$1 package installed missing=()
  shift
  ensure_node
  for package in "$@"; do
    installed=$(node -p 'require(process.argv[1]).version' \
      "./$folder/node_modules/${package%@*}/package.json" 2>/dev/null) || true
    [[ $installed == "${package##*@}" ]] || missing+=("$package")
  done
  ((${#missing[@]} > 0)) || return 0
  say "installing ${missing[*]} in $folder"
  mkdir -p "$folder"
  npm install --no-audit --no-fund --loglevel=error --omit=peer --prefix "$folder" "$@"
}

# The systems that `bench kv` compares with. Existing installations are left unchanged.
ensure_peers() {
  ensure_redis_server
  ensure_current_servers
  if ! command -v etcd >/dev/null; then
    ensure_packages_quietly etcd-server
    disable_service etcd
  fi
}

build_package_versions() {
  local packages
  mapfile -t packages < <(installed_packages "${build_packages[@]}")
  dpkg-query -W libc6 libstdc++6 "${packages[@]}"
  ${CXX:-c++} --version
  cmake --version
}

verb_setup() {
  ensure_toolchain
  ensure_packages "${build_packages[@]}"
}
