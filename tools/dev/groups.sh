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

# static_checks PRESET: the checks that need no build. The preset must be configured.
static_checks() {
  group format tools/dev/format --check
  group layers tools/dev/layers.py --check
  group "flake8 and mypy" tools/dev/lint.py --only python
  group "eslint and tsc" tools/dev/web/lint
  group "house rules" tools/dev/tidy.py --build "build/$1"
  group clang-tidy tools/dev/lint.py --only cpp --build "build/$1"
  configure wasm && group "clang-tidy for wasm" tools/dev/lint.py --only cpp --build build/wasm
}

# changed_checks FILE...: the same for these files. build/quick must be configured.
changed_checks() {
  local sources rules=' (\.clang-format|\.clang-tidy|\.flake8|\.mypy\.ini|tools/dev/lint-exempt\.txt) '
  if [[ " $* " =~ $rules ]]; then
    static_checks quick
    return
  fi
  mapfile -t sources < <(printf '%s\n' "$@" | grep -E '\.[ch]pp$')
  [ ${#sources[@]} -eq 0 ] || group format tools/dev/format --check "${sources[@]}"
  [ $# -eq 0 ] || group linters tools/dev/lint.py --build build/quick "$@"
  [[ ! " $*" =~ \ (node/page|tools/dev/web|tools/js|tests/js|tests/languages)/ ]] || group "eslint and tsc" tools/dev/web/lint
  group layers tools/dev/layers.py --check
  group "house rules" tools/dev/tidy.py --build build/quick
}

# beside FUNCTION [ARGUMENT...]: runs its groups in the background, on the processor time that the others leave.
# The variable niceness sets another priority.
declare -A beside_pids
beside() {
  [ -z "${beside_pids[$1]:-}" ] || return 0
  (renice "${niceness:-19}" "$BASHPID" >/dev/null; failed=(); "$@"; [ ${#failed[@]} -eq 0 ]) >"$logs/beside-$1.log" 2>&1 &
  beside_pids[$1]=$!
  trap 'kill "${beside_pids[@]}" 2>/dev/null' EXIT
}

# await FUNCTION: waits for that background function, and prints the lines of its groups.
await() {
  local status=0
  wait "${beside_pids[$1]}" || { status=1; failed+=("$1"); }
  unset "beside_pids[$1]"
  cat "$logs/beside-$1.log"
  return $status
}

# The last line counts tests; a failed group without tests counts as one.
finish() {
  local name
  for name in "${!beside_pids[@]}"; do await "$name"; done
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
