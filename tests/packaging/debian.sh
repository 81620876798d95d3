#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: debian.sh BUILD_DIRECTORY
#
# Checks the Debian packages, installs them in a fresh root, and follows docs/operating/install.md
# on three hosts. No systemd runs there, so the test runs the commands of the installed unit.
# shellcheck source=/dev/null
source "$(dirname "$0")/steps.sh"
isolate
source "$(dirname "$0")/hosts.sh"
source "$(dirname "$0")/service.sh"
source "$(dirname "$0")/bucket.sh"
: "${work:?}" "${build:?}" "${root:?}" "${password:?}"

check_unit() {
  local output
  output=$(in_root "$root" systemd-analyze verify --man=no parley@r1.service 2>&1)
  [[ -z $output ]] || fail "$output"
  # The exposure ranges from 0 to 100.
  in_root "$root" systemd-analyze security --offline=true --threshold=15 parley@r1.service
}

check_manual() {
  local verb option verbs
  verbs=$(in_root "$root" parley __complete '' | grep -v '^-')
  [[ $verbs == *run* ]] || fail "expected subcommands, found '$verbs'"
  for verb in $verbs; do
    MANWIDTH=200 man -M "$root/usr/share/man" "parley-$verb" >"$work/page"
    for option in $(in_root "$root" parley __complete "$verb" '' | grep -v -x -e --help); do
      grep -q -F -e "$option" "$work/page" || fail "parley-$verb(1) does not mention $option"
    done
  done
}

check_completion() {
  local share=$root/usr/share
  # shellcheck disable=SC2016 # The inner shell expands these.
  prints simulate in_root "$root" bash -c 'source /usr/share/bash-completion/completions/parley
    COMP_WORDS=(parley simu) COMP_CWORD=1; _parley; echo "${COMPREPLY[@]}"'
  export PATH=$root/usr/bin:$PATH HOME=$work
  prints simulate fish --no-config -c \
    "source $share/fish/vendor_completions.d/parley.fish; complete -C 'parley simu'"
  prints simulate zsh -f -c "fpath=($share/zsh/vendor-completions); autoload _parley
    compadd() { print -- \$@ }; _files() { }; words=(parley simu); CURRENT=2; _parley"
}

# shellcheck disable=SC2016 # The inner shell expands it.
check_examples() {
  in_root "$root" sh -e -c 'cp -r /usr/share/parley /tmp/examples; cd /tmp/examples
    for file in configs/*.toml; do parley config check "$file"; done
    parley simulate configs/two_phase_commit.toml --seeds 1
    test -s monitoring/rules/node.yml; test -s docs/operating/install.md'
}

# A run path to a folder of the machine that built the packages would be searched on every host.
check_run_paths() {
  local paths
  paths=$(find "$root"/usr/{bin/parley*,lib/libparley*,lib/parley} -type f ! -name '*.txt' \
    -exec readelf --dynamic {} + | sed -n -E 's/.*\((RUN|R)PATH\).*\[(.*)\]/\2/p' | sort -u)
  [[ -z $paths || $paths == "\$ORIGIN/../lib/parley" ]] || fail "found the run paths $paths"
  [[ ! -e $root/usr/lib/parley/libstdc++.so.6 ]] ||
    grep 'GCC RUNTIME LIBRARY EXCEPTION' "$root/usr/share/parley/licenses/libstdc++.txt"
}

develop_in_c() {
  in_root "$root" sh -e -c 'cd /tmp; apt-get install -y --no-install-recommends ./parley-dev_*.deb
    parley plugins new --kind authenticator --language c in_c
    cc -O2 -shared -fPIC -o in_c.so in_c/in_c.c
    parley plugins validate in_c.so'
}

# lend_compiler DRIVER: makes the compiler of the build the root's default, in another folder than
# it has on this machine.
lend_compiler() {
  mkdir "$root/opt/compiler"
  mount --bind -o ro "${1%/bin/*}" "$root/opt/compiler"
  printf '#!/bin/sh\nexec /opt/compiler/bin/%s --sysroot=/ "$@"\n' "${1##*/}" >"$root/usr/sbin/c++"
  chmod +x "$root/usr/sbin/c++"
}

# The templates need a later CMake than Debian's.
lend_cmake() {
  local command
  command=$(sed -n 's/^CMAKE_COMMAND:INTERNAL=//p' "$build/CMakeCache.txt" | xargs -d '\n' realpath)
  mkdir "$root/opt/cmake"
  mount --bind -o ro "${command%/bin/*}" "$root/opt/cmake"
  ln -s /opt/cmake/bin/cmake "$root/usr/sbin"
}

develop_in_cpp() {
  local compiler version driver
  local compile=(parley compile /usr/share/parley/apps/examples/kvlock/kvlock.ado --ado KV
    --name own_kv -o /tmp/own_kv.so)
  compiler=$(sed -n 's/^compiler //p' "$build/lib/parley/plugin_build.txt")
  version=$("$compiler" -dumpversion | cut -d . -f 1)
  lend_cmake
  in_root "$root" env -C /tmp parley plugins new --kind disseminator in_cpp
  if [[ $(in_root "$root" c++ -dumpversion) != "$version" ]]; then
    refuses "C++ plugins of GNU $version only" in_root "$root" cmake -S /tmp/in_cpp -B /tmp/refused
    refuses "gcc-$version, which built this parley" in_root "$root" "${compile[@]}"
    driver=$("$compiler" -v 2>&1 | sed -n 's/^COLLECT_GCC=//p')
    lend_compiler "$(realpath "$(type -P "$driver")")"
  fi
  in_root "$root" sh -e -c 'cd /tmp/in_cpp; cmake -S . -B build; cmake --build build -j 2
    parley plugins validate build/in_cpp.so'
  in_root "$root" "${compile[@]}"
  in_root "$root" parley plugins inspect /tmp/own_kv.so
}

# The tutorial's programs need no development package but parley-dev, and they run on a host that
# has only the package parley. Like those that were built for earlier releases, they come from
# Debian's compiler and CMake, and load Debian's libstdc++.
embed_node() {
  local host=$work/c/root
  mkdir "$root/tmp/embedded"
  awk -v folder="$root/tmp/" '/^This is `embedded/ { split($0, part, "`"); file = folder part[2] }
    /^```/ { if (inside) file = ""; inside = file != ""; next }
    inside { print > file }' "${source_dir:?}/docs/tutorials/embedding.md"
  sed -i '1s/VERSION [0-9.]*/VERSION 3.25/' "$root/tmp/embedded/CMakeLists.txt"
  in_root "$root" sh -e -c 'cd /tmp/embedded; cmake -S . -B build; cmake --build build
    sed -i "s/ COMPONENTS client node//" CMakeLists.txt; cmake -S . -B build'
  cp "$root"/tmp/embedded/{counter.toml,build/counter,build/add} "$host"
  # An empty name runs all three nodes.
  # shellcheck disable=SC2016 # The inner shell expands them.
  prints 3 on c sh -c 'cd /root; ./counter counter.toml "" >counter.log 2>&1 &
    ./add 3; status=$?; kill $!; wait $! && exit $status'
}

drop_in_plugin() {
  local command
  mapfile -t command < <(unit_command ExecReload r2)
  printf '[[dissemination]]\nfrom = "*"\nstages = ["in_cpp"]\n' >>"$work/b/etc/parley/parley.toml"
  refuses "named 'in_cpp'" on b --as parley "${command[@]}"
  cp "$root/tmp/in_cpp/build/in_cpp.so" "$work/b/etc/parley/plugins"
  on b --as parley "${command[@]}"
  prints OK redis a b.example "$password" SET after reload
}

purge_and_reinstall() {
  local host
  for host in a b c; do stop "$host" TERM; done
  in_root "$work/a" dpkg --purge parley
  [[ ! -e $work/a/usr/bin/parley && ! -e $work/a/usr/lib/parley ]] || fail "files were left behind"
  in_root "$work/a" sh -c 'dpkg --install /tmp/parley_*.deb'
  # Two nodes form a quorum only if both still have their data.
  start_node a r1
  start_node b r2
  eventually prints hello redis a a.example "$password" GET greeting
}

step "lintian has no error or warning" \
  lintian --allow-root --fail-on error,warning "$build"/packages/*.deb
step "a fresh root" new_root "$root"
step "the package parley installs with its dependencies" install_runtime "$build/packages"
step "no file refers to a library folder of this machine" check_run_paths
step "the unit is valid and hardened" check_unit
step "the manual covers every subcommand and option" check_manual
step "bash, fish and zsh complete a subcommand" check_completion
step "the installed examples work" check_examples
step "three hosts serve the store over TLS, as the service user" start_cluster
bucket_step
step "a plugin in C builds with the package parley-dev" develop_in_c
step "an application embeds a node with the package parley-dev" embed_node
step "plugins in C++ build with Parley's compiler, and another is refused" develop_in_cpp
step "the unit's reload command fails for a missing plugin, and loads a new one" drop_in_plugin
step "the data survives a purge" purge_and_reinstall
