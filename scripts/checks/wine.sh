#!/usr/bin/env bash
# Runs troupe on the Windows build of Node under Wine. Run `npm run build` first.
#
#   scripts/checks/wine.sh                  smoke test of the command line
#   scripts/checks/wine.sh test [ARG...]    the default test tier; arguments go to scripts/test.mjs
#   scripts/checks/wine.sh node [ARG...]    node.exe with these arguments
#
# Requires x86-64 Debian 13, which has Wine 10, and micromamba. If Wine is missing, the script
# installs it with apt-get, which requires root. Node comes from conda-forge, unless the directory
# TROUPE_WINE_DIR already contains node/node.exe.
#
# Node and the Wine prefix take about 800 MB in a temporary directory. Set TROUPE_WINE_DIR to a
# directory outside the checkout to keep them between runs.
#
# Wine exercises drive letters, named pipes and case-insensitive names. It does not reproduce virus
# scanners, delayed change notifications, the timer resolution of Windows, or PowerShell.
set -euo pipefail
cd "$(dirname "$0")/../.."
checkout=$PWD
wine=/usr/lib/wine/wine64
wineserver=/usr/lib/wine/wineserver

fail() {
  echo "error: $*" >&2
  exit 1
}

install_programs() {
  if [ ! -x "$wine" ] || [ ! -x "$wineserver" ]; then
    [ "$(id -u)" -eq 0 ] || fail "Wine is not installed. Run: sudo apt-get install wine wine64"
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 wine wine64 >/dev/null
  fi
  if [ ! -f "$scratch/node/node.exe" ]; then
    command -v micromamba >/dev/null || fail "micromamba is required to download Node for Windows."
    micromamba create --yes --quiet --platform win-64 --prefix "$scratch/node" \
      --override-channels --channel conda-forge nodejs=26 ||
      fail "micromamba could not install Node 26 for Windows from conda-forge."
  fi
}

start_wine() {
  export WINEPREFIX=$scratch/prefix WINEARCH=win64 WINEDEBUG=-all LANG=C.UTF-8 NO_COLOR=1
  # Keep Wine from downloading Mono and Gecko, and from adding menu entries.
  export WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe=d'
  # Windows programs inherit these variables, but cannot use the Linux paths in them.
  unset DISPLAY WAYLAND_DISPLAY XDG_RUNTIME_DIR XDG_STATE_HOME NODE_EXTRA_CA_CERTS NODE_OPTIONS LC_ALL
  mkdir -p "$WINEPREFIX"
  # A persistent server does not shut down between two commands.
  "$wineserver" --persistent </dev/null >>"$scratch/wine.log" 2>&1
  {
    "$wine" wineboot --init
    # Node refuses to start on Windows 7, which is Wine's default.
    "$wine" reg add 'HKCU\Software\Wine' /v Version /d win10 /f
  } </dev/null >>"$scratch/wine.log" 2>&1 || fail "Wine did not start: $(cat "$scratch/wine.log")"
  node_exe --eval 0 ||
    fail "Node does not start under $("$wine" --version). Node 26 needs the Wine 10 of Debian 13."
}

clean_up() {
  # Stops the programs of this prefix only.
  if [ "${WINEPREFIX-}" = "$scratch/prefix" ]; then
    "$wineserver" --kill || true
    "$wineserver" --wait || true
  fi
  cd /
  rm -rf "$work"
  [ -n "${TROUPE_WINE_DIR-}" ] || rm -rf "$scratch"
}

# node_exe ARG...: runs Node with $INPUT as standard input, and leaves the output in $work/out.
# The standard streams are files, because Node under Wine cannot open a Unix pipe.
node_exe() {
  printf '%b' "${INPUT-}" >"$work/in"
  : >"$work/out"
  "$wine" "$scratch/node/node.exe" "$@" <"$work/in" >>"$work/out" 2>&1 &
  local pid=$!
  tail --lines=+1 --follow --sleep-interval=0.1 --pid="$pid" "$work/out"
  wait "$pid"
}

# expect PATTERN ARG...: runs `troupe ARG...`, which must succeed and print a match of PATTERN.
expect() {
  local pattern=$1
  shift
  printf '\n> troupe %s\n' "$*"
  node_exe "Z:$checkout/dist/src/cli/main.js" "$@" || fail "troupe $1 exited with code $?."
  grep -qE -- "$pattern" "$work/out" || fail "The output of troupe $1 does not match: $pattern"
}

smoke_test() {
  local folder
  folder=$(mktemp -d "$WINEPREFIX/drive_c/Ana María-XXXX")
  cd "$folder"
  mkdir -p own .config/Private drive
  printf '*.pem\nprivate/\n' >.config/.troupeignore
  for name in own/notes.txt .config/{app.ini,SERVER.PEM,Private/diary.txt} drive/film.mp4; do
    echo "$name" >"$name"
    # A file that was written just now is not shared at once.
    touch -d '1 hour ago' "$name"
  done
  ln -sfn "$folder/drive" "$WINEPREFIX/dosdevices/e:"

  expect '"ok": ?true' doctor --json
  expect smoke up --detach --name smoke --peers 3 --profile wan --share peer-2=own --downloads got
  expect smoke ps
  INPUT='share .\\.config\r\nshare E:\\film.mp4\r\nlist my\r\n' expect '^film\.mp4 ' attach 2
  grep -q '^app\.ini ' "$work/out" || fail "The folder .config is not shared."
  if grep -qE '^(SERVER|Private)' "$work/out"; then fail "Ignore rules did not ignore case."; fi
  INPUT='get notes.txt\r\n' expect 'notes\.txt' attach 1
  cmp own/notes.txt got/peer-1/notes.txt
  expect peer-3 crash 3
  expect peer-3 logs --level all --lines 20 3
  expect smoke down
  expect . run "Z:$checkout/examples/scenarios/tracker_crash.yaml" --sim --runs 1
  expect . report
  node_exe "Z:$checkout/scripts/test.mjs" /folder_spelling. ||
    fail "A folder does not work if its name is typed in another case."
  printf '\nThe smoke test passed under Wine.\n'
}

mode=${1-smoke}
case $mode in
  smoke | test | node) ;;
  *) fail "Unknown mode \"$mode\". Use smoke, test or node." ;;
esac
[ -f dist/src/cli/main.js ] || fail "troupe is not built. Run: npm run build"

scratch=$(realpath -m "${TROUPE_WINE_DIR:-$(mktemp -d)}")
work=$(mktemp -d)
trap clean_up EXIT
trap 'exit 130' INT TERM
mkdir -p "$scratch"
install_programs
start_wine
case $mode in
  smoke) smoke_test ;;
  test) node_exe scripts/test.mjs "${@:2}" ;;
  node) node_exe "${@:2}" ;;
esac
