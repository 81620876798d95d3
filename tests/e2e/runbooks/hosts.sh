# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Lets the runbooks' commands, which are written for real machines, run on the practice cluster.
# A hidden step of each runbook sources this file. The functions below stand in for ssh, scp, sudo
# and systemctl, and translate between the two worlds in arguments and in output:
#
#   a.example, b.example, ...      127.0.0.1, 127.0.0.2, ...; the hosts of r1, r2, ...
#   new.example                    127.0.0.33; a new host for r3
#   the ports 7000, 9400 and 6379  770N, 970N and 670N
#   /etc/parley, /var/lib/parley   The node's folder, and `data` in it
#
# Hidden steps choose the machine with `on_host NODE` or `on_host cluster`.

practice_dir= # Set by the file below.
# shellcheck source=/dev/null
. docs/runbooks/practice.sh

declare -A node_on=([a.example]=r1 [b.example]=r2 [c.example]=r3 [d.example]=r4 [e.example]=r5
  [new.example]=r3)
declare -A ip_of=([a.example]=127.0.0.1 [b.example]=127.0.0.2 [c.example]=127.0.0.3
  [d.example]=127.0.0.4 [e.example]=127.0.0.5 [new.example]=127.0.0.33)

# For `parley --ssh`, a host is reachable once its node's folder exists.
export STAND_IN_HOSTS=$practice_dir/hosts
PATH=$SOURCE_DIR/tests/e2e/ssh/stand_ins:$PATH
mkdir "$STAND_IN_HOSTS"
for host in "${!ip_of[@]}"; do ln -s "../${node_on[$host]}" "$STAND_IN_HOSTS/${ip_of[$host]}"; done

# stop_service HOST: stops a node that `parley apply --ssh` has started.
stop_service() { command ssh "${ip_of[$1]}" "systemctl stop parley@${node_on[$1]}" </dev/null; }

on_host() {
  present_host=$1
  mkdir -p "$practice_dir/$1" && cd "$practice_dir/$1" || return
}

on_leader() {
  local node
  node=$(eventually leader) && on_host "$node"
}

# to_practice < TEXT
to_practice() {
  local host script="s,/etc/parley,$PWD,g; s,/var/lib/parley,$PWD/data,g;"
  for host in "${!ip_of[@]}"; do script+="s/\b$host/${ip_of[$host]}/g;"; done
  sed -z "$script"
}

# from_practice < TEXT
from_practice() {
  local host script="s,$practice_dir/r[0-9]/data,/var/lib/parley,g;"
  script+="s,$practice_dir/r[0-9],/etc/parley,g; s,$practice_dir,/home/user,g;"
  script+='s/:770[1-5]\b/:7000/g; s/:970[1-5]\b/:9400/g; s/:670[1-5]\b/:6379/g;'
  for host in "${!ip_of[@]}"; do script+="s/${ip_of[$host]}\b/$host/g;"; done
  sed "$script"
}

translated() {
  local arguments
  mapfile -d '' arguments < <(printf '%s\0' "$@" | to_practice)
  command "${arguments[@]}" 2>&1 | from_practice
}

# A hidden step that starts a node in the background writes `command parley`.
parley() { translated parley "$@"; }

sudo() {
  if [ "$1" = systemctl ]; then "$@"; else translated "$@"; fi
}

# systemctl start|stop|restart parley@NODE, or systemctl enable --now parley@NODE
systemctl() {
  local unit=${*: -1}
  [ "$unit" = "parley@$present_host" ] || { echo "$unit is not on this host" && return 1; }
  case $1 in
    start | enable) start_node "$present_host" ;;
    stop) stop_node "$present_host" ;;
    restart) stop_node "$present_host" && start_node "$present_host" ;;
    *) return 1 ;;
  esac
}

# ssh -t HOST COMMANDS
ssh() {
  local origin=$present_host status=0
  on_host "${node_on[$2]}"
  eval "$3" || status=$?
  on_host "$origin"
  return "$status"
}

# scp FILE HOST:
scp() {
  local folder=$practice_dir/${node_on[${2%:}]}
  mkdir -p "$folder" && cp "$1" "$folder"
}

# redis-cli -h HOST COMMAND..., or with a port as usual
redis-cli() {
  if [ "$1" = -h ] && [ -n "${node_on[$2]:-}" ]; then
    redis "${node_on[$2]}" "${@:3}"
  else
    command redis-cli "$@"
  fi
}

on_host cluster
