# Runs the steps of .ci/run with time limits, and prints the summary.

current=""
passed=0
failed=0
summary=""

start_report() {
  logs=$(mktemp -d)
  trap finish_report EXIT
}

finish_report() {
  local code=$?
  rm -rf "$logs"
  printf '\n%stotal: %s s\n' "$summary" "$SECONDS"
  if [ "$code" -ne 0 ]; then
    printf 'FAILED: %s (exit code %s)\n' "${current:-before the first step}" "$code"
    # The last line must report a failure even if the failed step ran no tests.
    [ "$failed" -gt 0 ] || failed=1
  fi
  printf '%s passed, %s failed\n' "$passed" "$failed"
}

run_stage() {
  local began=$SECONDS checkout=$PWD
  "stage_$1"
  cd "$checkout"
  summary+="stage $1: $((SECONDS - began)) s"$'\n'
}

# step NAME SECONDS COMMAND...: runs a command, and kills it after the time limit.
step() {
  current=$1
  local limit=$2 began=$SECONDS code=0
  shift 2
  printf '\n== %s: %s\n' "$current" "$*"
  timeout --kill-after=10 "$limit" "$@" 2>&1 </dev/null | tee "$logs/last" || code=$?
  [ "$code" -ne 124 ] || echo "not done within $limit s"
  printf -- '-- %s: %s s\n' "$current" "$((SECONDS - began))"
  return "$code"
}

# tests NAME COMMAND...: runs a step and adds its test counts to the totals, even if it fails.
tests() {
  local name=$1 code=0 ok bad known
  step "tests on $name" 1800 "${@:2}" || code=$?
  # The totals start in the first column. The output of individual files is indented.
  read -r ok bad known < <(awk '
    /^ℹ pass / { ok = $3 }
    /^ℹ (fail|cancelled) / { bad += $3 }
    /^ℹ known_issues / { known = $3 }
    END { print ok + 0, bad + 0, known + 0 }' "$logs/last")
  summary+="  $name: $ok passed, $bad failed, $known known issues"$'\n'
  passed=$((passed + ok))
  failed=$((failed + bad))
  if [ "$code" -eq 0 ] && { [ "$ok" -eq 0 ] || [ "$bad" -ne 0 ]; }; then
    echo "exit code 0, but $ok tests passed and $bad failed"
    code=1
  fi
  return "$code"
}

# install_packages NAME...: installs the Debian packages that are missing. On other systems, the
# tests report the programs that they cannot find.
install_packages() {
  command -v apt-get >/dev/null || return 0
  local package missing=() as_root=()
  for package in "$@"; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ "$(id -u)" -eq 0 ] || as_root=(sudo -n)
  step "package lists" 300 "${as_root[@]}" apt-get update -qq
  step "programs" 600 "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq --no-install-recommends "${missing[@]}"
}
