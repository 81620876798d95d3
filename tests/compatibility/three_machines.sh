#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Grows a store of `parley start` to three machines, as docs/runbooks/grow-cluster.md says. Each
# machine is a folder and a network namespace. The script's own namespace is the first machine.
# Usage, in an empty folder: unshare --net three_machines.sh PARLEY
set -euo pipefail

parley=$1
declare -A space=()

end() {
  local status=$? running
  mapfile -t running < <(jobs -p)
  kill "${running[@]}" 2>/dev/null || true
  wait
  ((status == 0)) || tail -n 20 ../*.log
}

eventually() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "still failing: $*" && return 1; }
    sleep 0.1
  done
}

# replies HOST REPLY COMMAND...
replies() { [[ $(redis-cli -h "$1" "${@:3}" 2>&1) == $2* ]]; }
has_own_network() { [[ $(readlink "/proc/$1/ns/net") != "$(readlink /proc/self/ns/net)" ]]; }

add_machine() {
  unshare --net sleep 600 &
  space[$1]=$!
  eventually has_own_network $!
  ip link add "to$1" type veth peer name eth0 netns $!
  ip link set "to$1" master switch up
  nsenter --net --target $! sh -c \
    "ip link set lo up && ip address add 192.0.2.$1/24 dev eth0 && ip link set eth0 up"
}

start_store() {
  "$parley" start >>../r1.log 2>&1 &
  store=$!
}

mkdir first && cd first
trap end EXIT
trap 'echo "line $LINENO failed"' ERR
ip link set lo up
ip link add switch type bridge
ip address add 192.0.2.1/24 dev switch
ip link set switch up
add_machine 2
add_machine 3

start_store
eventually replies 127.0.0.1 OK SET lock alice NX
exec 3<>/dev/tcp/127.0.0.1/6379
sed -i 's/^replicas = .*/& # my comment/' parley.toml

if "$parley" grow --hosts 192.0.2.2,192.0.2.3; then exit 1; fi # This machine is missing.
"$parley" grow --hosts 192.0.2.1,192.0.2.2,192.0.2.3 --data-dir data
grep -x 'founding = "never"' parley.toml
grep -x 'replicas = \["r1", "r2", "r3"\] # my comment' parley.toml
for n in 2 3; do
  mkdir "../r$n" && tar -C "../r$n" --no-same-owner -xf "bundles/r$n.tar"
  nsenter --net --target "${space[$n]}" "$parley" run "../r$n/parley.toml" --node "r$n" \
    >"../r$n.log" 2>&1 &
done
for n in 2 3; do eventually grep -q 'waiting for peers' "../r$n.log"; done

# Another server has the Redis port on one of the interfaces, so the change is refused.
python3 -c 'import socket, time; s = socket.create_server(("192.0.2.1", 6379)); print(1, flush=True)
time.sleep(600)' >../other &
other=$!
eventually test -s ../other
if "$parley" apply 2>../refusal; then exit 1; fi
grep 'cannot listen on 192.0.2.1:6379' ../refusal
replies 127.0.0.1 alice GET lock
if kill $other; then wait $other || true; fi

"$parley" apply --timeout 60s
printf 'PING\r\n' >&3 && read -r pong <&3 && [[ $pong == +PONG* ]]
for n in 1 2 3; do replies "192.0.2.$n" NOAUTH GET lock; done
REDISCLI_AUTH=$(<redis.password)
export REDISCLI_AUTH
for n in 1 2 3; do eventually replies "192.0.2.$n" alice GET lock; done

kill $store && wait $store
eventually replies 192.0.2.2 OK SET without-r1 yes
start_store
eventually replies 127.0.0.1 yes GET without-r1
eventually "$parley" status

# Different directories are no change, whichever host applies the file.
at_r2() { nsenter --net --target "${space[2]}" env -C ../r2 "$parley" "$@"; }
at_r2 config get --output fetched.toml
[[ $(at_r2 plan fetched.toml) == *'Nothing to do'* ]]
sed -i '/^.resp.$/a clients_max = 98' ../r2/fetched.toml
[[ $(at_r2 plan fetched.toml) != *data_dir* ]]

# Different directories cause no warning, but a different setting does.
files_differ() { [[ $("$parley" status --json) == *files_differ* ]]; }
files_agree() { "$parley" status && ! files_differ; }
reload_r2() { nsenter --net --target "${space[2]}" "$parley" reload ../r2/parley.toml; }
sed -i '/^.resp.$/a clients_max = 99' ../r2/parley.toml
reload_r2
eventually files_differ
sed -i '/^clients_max = 99/d' ../r2/parley.toml
echo '[check]' >>../r2/parley.toml # An empty table sets nothing.
reload_r2
eventually files_agree

# A reload must not confirm a path that only a copy of the file has.
sed '/^.keys.$/,/^directory/s|^\(directory = ".*\)"|\1/."|' ../r2/parley.toml >../r2/copy.toml
[[ $("$parley" reload ../r2/copy.toml 2>&1) == *'put the changes there'* ]]

# A later bundle must not point a host away from its data.
cp "$(dirname "$0")/../fixtures/format_19/data_dir" parley-data/keys/r3
"$parley" keys bundle
tar -xOf bundles/r1.tar parley.toml | cmp - parley.toml
tar -xOf bundles/r2.tar parley.toml | grep '^data_dir = "data"'
tar -xOf bundles/r3.tar parley.toml | grep '^data_dir = "/var/lib/parley"'
warnings=$("$parley" keys bundle 2>&1)
[[ $warnings == *'r2 has the relative data_dir'* && $warnings != *'r'[13]' has the relative'* ]]

# A second growth does not correct the first, and three nodes on one host need a remedy.
[[ $("$parley" grow --hosts 192.0.2.9 2>&1) != *'also adds'* ]]
warnings=$("$parley" grow --hosts r5=192.0.2.1,r6=192.0.2.1 2>&1)
[[ $warnings == *'remove r5, r6 from the file'*'also adds r4 on 192.0.2.9'* ]]
