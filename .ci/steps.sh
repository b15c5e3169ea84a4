# Runs the steps of .ci/run with time limits, and prints the summary. A failed step does not stop the
# run, so that one run shows every failure.

failures=""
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
  [ "$code" -eq 0 ] || fail "the run stopped early (exit code $code)"
  # The last line must report a failure even if the failed step ran no tests.
  if [ -n "$failures" ] && [ "$failed" -eq 0 ]; then failed=1; fi
  printf '%s%s passed, %s failed\n' "$failures" "$passed" "$failed"
  exit $((failed > 0))
}

# fail REASON: makes the run fail at its end.
fail() {
  failures+="FAILED: $1"$'\n'
}

# skip_stage REASON: reports the current stage as skipped.
skip_stage() {
  skip_reason=$1
}

run_stage() {
  local began=$SECONDS checkout=$PWD skip_reason="" stage_details=""
  "stage_$1"
  cd "$checkout"
  if [ -n "$skip_reason" ]; then
    summary+="stage $1: skipped, because $skip_reason"$'\n'
  else
    summary+="stage $1: $((SECONDS - began)) s"$'\n'$stage_details
  fi
}

# try_step NAME SECONDS COMMAND...: runs a command, kills it after the time limit, records a failure
# and returns the exit code.
try_step() {
  local name=$1 limit=$2 began=$SECONDS code=0
  shift 2
  printf '\n== %s: %s\n' "$name" "$*"
  timeout --kill-after=10 "$limit" "$@" 2>&1 </dev/null | tee "$logs/last" || code=$?
  [ "$code" -ne 124 ] || echo "not done within $limit s"
  printf -- '-- %s: %s s\n' "$name" "$((SECONDS - began))"
  if [ "$code" -ne 0 ]; then
    fail "$name (exit code $code)"
    # A log viewer may show only the last lines, so repeat the end of the step's output there.
    failures+=$(tail -n 20 "$logs/last" | sed 's/^/  /')$'\n'
  fi
  return "$code"
}

# step NAME SECONDS COMMAND...: like try_step, for a step that no other step depends on.
step() {
  try_step "$@" || true
}

# tests NAME COMMAND...: runs a step and adds its test counts to the totals, even if it fails. The
# summary repeats the counts and the costliest files below the time of the stage.
tests() {
  local name=$1 code=0 ok bad known costliest
  try_step "tests on $name" 4200 "${@:2}" || code=$?
  # The totals start in the first column. The output of individual files is indented.
  read -r ok bad known < <(awk '
    /^[0-9]+ passed, [0-9]+ failed$/ { ok = $1; bad = $3 }
    /^ℹ known_issues / { known = $3 }
    END { print ok + 0, bad + 0, known + 0 }' "$logs/last")
  [ "$bad" -eq 0 ] || failures+=$(first_failure)$'\n'
  stage_details+="  $name: $ok passed, $bad failed, $known known issues"$'\n'
  costliest=$(sed -n '/^Costliest files/,/^$/s/^./  &/p' "$logs/last")
  [ -z "$costliest" ] || stage_details+=$costliest$'\n'
  passed=$((passed + ok))
  failed=$((failed + bad))
  if [ "$code" -eq 0 ] && { [ "$ok" -eq 0 ] || [ "$bad" -ne 0 ]; }; then
    fail "tests on $name (exit code 0, but $ok tests passed and $bad failed)"
  fi
}

# Prints the start of the first failed test's report, which can be thousands of lines from the end.
first_failure() {
  awk '
    /^test\/.*: ✖ / { found = 1 }
    found && (/^(✔|✖) / || ++lines > 25) { exit }
    found { print "  " substr($0, 1, 300) }' "$logs/last"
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
