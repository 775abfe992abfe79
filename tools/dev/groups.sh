#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# For tools/check: one line per group, the output of a group only if it failed.
set -uo pipefail

root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)"
cd "$root" || exit 1
logs="$root/build/check"
mkdir -p "$logs"
failed=()
tests_passed=0
tests_failed=0
started=$SECONDS
# The ctest labels of the tests that run real processes, and of those that need the release build.
process_labels='cli|networks|walk|crash'
release_labels='install|bench'
# One cache for all clones of the project: paths below this folder count as relative to it.
export CCACHE_BASEDIR="${CCACHE_BASEDIR:-$root}" CCACHE_NOHASHDIR="${CCACHE_NOHASHDIR:-1}"

# group NAME COMMAND...: runs it, says ok or FAILED and the seconds, remembers a failure.
group() {
  local name="$1" log="$logs/${1// /-}.log" from=$SECONDS word=ok note=
  shift
  "$@" >"$log" 2>&1 </dev/null || { word=FAILED; failed+=("$name"); }
  local total bad skipped
  # ctest ends with "97% tests passed, 3 tests failed out of 120".
  read -r bad total < <(sed -n 's/^[0-9]*% tests passed, \([0-9]*\) tests\? failed out of \([0-9]*\)$/\1 \2/p' "$log" | tail -1) || true
  if [ -n "${total:-}" ]; then
    skipped="$(grep -c '\*\*\*Skipped' "$log")"
    tests_passed=$((tests_passed + total - bad - skipped))
    tests_failed=$((tests_failed + bad))
    note="$total tests"
    [ "$skipped" -eq 0 ] || note+=", $skipped skipped"
  fi
  printf '%-7s%-24s%5d s  %s\n' "$word" "$name" $((SECONDS - from)) "$note"
  if [ "$word" = FAILED ]; then
    # Of tests only what failed: a flaky one is found by its name, and 700 that passed say nothing.
    grep -vE '^ +Start +[0-9]+: |\.\. +Passed +[0-9.]+ sec$' "$log" | sed -n '1,400s/^/    /p'
    echo "    (all of it: $log)"
    return 1
  fi
}

# tests NAME BUILD LABELS: the tests of a build whose label matches, one of them at least.
tests() {
  group "$1" ctest --test-dir "$2" --output-on-failure --no-tests=error -j "$(nproc)" "${@:3}"
}

# configure PRESET: configures its build folder, once per run.
declare -A configured
configure() {
  [ -n "${configured[$1]:-}" ] || { group "configure $1" cmake --preset "$1" && configured[$1]=1; }
}

# static_checks: the checks that need no build. build/sanitize must be configured.
static_checks() {
  group format tools/dev/format --check
  group layers tools/dev/layers.py --check
  group "flake8 and mypy" tools/dev/lint.py --only python
  group "eslint and tsc" tools/dev/web/lint
  group "house rules" tools/dev/tidy.py
  group clang-tidy tools/dev/lint.py --only cpp
}

# beside FUNCTION: runs its groups in the background, on the processor time that the others leave. finish waits for it.
beside() {
  (renice 19 "$BASHPID" >/dev/null; failed=(); "$1"; [ ${#failed[@]} -eq 0 ]) >"$logs/beside.log" 2>&1 &
  beside_pid=$! beside_name=$1
  trap 'kill "$beside_pid" 2>/dev/null' EXIT
}

# The last line counts tests; a failed group without tests counts as one.
finish() {
  if [ -n "${beside_pid:-}" ]; then
    wait "$beside_pid" || failed+=("$beside_name")
    trap - EXIT
    cat "$logs/beside.log"
  fi
  local count=${#failed[@]}
  if [ "$count" -gt 0 ]; then
    [ "$tests_failed" -gt 0 ] || tests_failed=$count
    echo "failed: ${failed[*]} (after $((SECONDS - started)) s)"
  else
    echo "all groups passed in $((SECONDS - started)) s"
  fi
  echo "$tests_passed passed, $tests_failed failed"
  [ "$count" -eq 0 ]
}
