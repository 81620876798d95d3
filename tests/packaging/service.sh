# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Installs the package parley in $root, and runs its service on three copies of that root.
# Source it after hosts.sh.
root=${work:?}/root
unit=/usr/lib/systemd/system/parley@.service
password=$work/a/root/cluster/redis.password

# install_runtime PACKAGE_FOLDER
install_runtime() {
  cp "$1"/*.deb "$root/tmp"
  in_root "$root" sh -c 'apt-get install -y --no-install-recommends /tmp/parley_*.deb'
  prints 'parley:parley 700' in_root "$root" stat -c '%U:%G %a' /var/lib/parley
  # The command loads every plugin, so each finds the libraries that it needs.
  in_root "$root" parley plugins list --json | jq -e 'tostring | contains("refused") | not'
  if in_root "$root" sh -c 'find /usr/lib/parley -name "*.so" | xargs ldd' | grep 'not found'; then
    fail "a plugin needs a library that the package does not depend on"
  fi
  in_root "$root" parley_node config check /usr/share/parley/configs/kvlock.toml
  local plugin
  for plugin in "$root"/usr/lib/parley/plugins/*/*.so; do
    prints "parley-sha256 $(head -c -80 "$plugin" | sha256sum | cut -c -64)" tail -n 1 "$plugin"
  done
  in_root "$root" apt-get install -y --no-install-recommends redis-tools
}

# unit_command SETTING NODE: prints the words of that command of the unit, one per line.
unit_command() { sed -n "s/%i/$2/; s/^$1=//p" "$root$unit" | xargs -n 1; }

start_node() {
  local command
  mapfile -t command < <(unit_command ExecStart "$2")
  start "$1" --as "$(sed -n 's/^User=//p' "$root$unit")" "${command[@]}"
}

start_cluster() {
  local host number=0
  new_hosts "$root" a.example b.example c.example
  on a parley init /root/cluster --hosts a.example,b.example,c.example
  for host in a b c; do
    cp "$work/a/root/cluster/bundles/r$((++number)).tar" "$work/$host/root"
    on "$host" tar -C /etc/parley -xf "/root/r$number.tar"
    start_node "$host" "r$number"
  done
  for host in a b c; do eventually get "$host" 9400 /readyz; done
  prints OK redis c a.example "$password" SET greeting hello
  prints hello redis a b.example "$password" GET greeting
  prints NOAUTH on a redis-cli -h b.example GET greeting
  prints tls on a parley config explain /etc/parley/parley.toml r1 r2
  on a parley status /etc/parley/parley.toml
}
