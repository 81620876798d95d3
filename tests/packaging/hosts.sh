# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Test hosts: each is a network namespace with a Debian root, $work/HOST, and a name that the
# other hosts can resolve. Source it after calling `isolate` of steps.sh.
mkdir -p /run/netns "${work:?}/logs"
# The names of the namespaces are then private to this test, and vanish with it.
mount -t tmpfs netns /run/netns

# new_root FOLDER [RELEASE]: a minimal Debian from this machine's mirror, by default of its own
# release. The result of debootstrap is kept as an archive, which the tests of one day share.
new_root() {
  local own mirror
  own=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  local release=${2:-$own}
  local archive=${build:?}/debootstrap_$release.tar
  if [[ -n $(find "$archive" -mtime -1 2>/dev/null) ]]; then
    mkdir "$1"
    tar -C "$1" --numeric-owner -xf "$archive"
  else
    # shellcheck disable=SC2016 # apt expands this.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $own" 'Origin: Debian' |
      sed -n 1p)
    [[ -n $mirror ]] || fail "apt knows no mirror of Debian $own; run apt-get update"
    debootstrap --variant=minbase "$release" "$1" "$mirror"
    tar -C "$1" --numeric-owner --exclude='*.deb' -cf "$archive.new" .
    mv "$archive.new" "$archive"
  fi
  cp /etc/hosts /etc/resolv.conf "$1/etc"
  apt-config dump | sed -n '/^Acquire::https\?::Proxy/p' >"$1/etc/apt/apt.conf.d/proxy"
  echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/unsafe-io"
  mount -t proc proc "$1/proc"
}

# in_root FOLDER COMMAND...: runs as root with this machine's network, to install packages.
in_root() {
  env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
    ${http_proxy:+"http_proxy=$http_proxy"} chroot "$@"
}

# new_hosts ROOT HOST[.DOMAIN]...: connects the hosts to a switch. Each gets a copy of the root,
# made of hard links, so a host must replace a file instead of changing it.
new_hosts() {
  local root=$1 switch=switch-$2 name host number=0
  shift
  ip netns add "$switch"
  ip -n "$switch" link add name bridge0 up type bridge
  echo '127.0.0.1 localhost' >"$work/hosts"
  for name in "$@"; do echo "192.0.2.$((++number)) $name" >>"$work/hosts"; done
  number=0
  for name in "$@"; do
    host=${name%%.*}
    cp -a --link --one-file-system "$root" "$work/$host"
    cp --remove-destination "$work/hosts" "$work/$host/etc/hosts"
    mount -t proc proc "$work/$host/proc"
    ip netns add "$host"
    ip -n "$switch" link add name "$host" type veth peer name eth0 netns "$host"
    ip -n "$switch" link set dev "$host" master bridge0 up
    ip -n "$host" address add "192.0.2.$((++number))/24" dev eth0
    ip -n "$host" link set eth0 up
    ip -n "$host" link set lo up
  done
}

# on HOST [--as USER] [NAME=VALUE...] COMMAND...: runs it with only these variables.
on() {
  local host=$1 user=0:0
  shift
  if [[ $1 == --as ]]; then
    user=$2
    shift 2
  fi
  ip netns exec "$host" chroot --userspec="$user" "$work/$host" \
    env -i PATH=/usr/bin LANG=C.UTF-8 "$@"
}

# start HOST ARGUMENT...: like `on`, but in the background and with a log.
start() { on "$@" >>"$work/logs/$1" 2>&1 & }

# stop HOST SIGNAL: ends the processes in the host's namespace, and waits for that.
stop() {
  ip netns pids "$1" | xargs kill "-$2"
  eventually is_idle "$1"
}

is_idle() { [[ -z $(ip netns pids "$1") ]]; }

# get HOST PORT PATH: succeeds if the status is 200, as a probe does.
get() { ip netns exec "$1" curl --noproxy '*' -fsS --max-time 5 "http://127.0.0.1:$2$3"; }

# redis HOST PEER PASSWORD_FILE COMMAND...: a client on one host talks to the node on another.
redis() { on "$1" "REDISCLI_AUTH=$(<"$3")" redis-cli -h "$2" "${@:4}"; }
