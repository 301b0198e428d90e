# What `.ci/run` and `.ci/release` share: a scratch folder, and ways to get programs and to run phases.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

scratch=$(mktemp -d)

# The last words of a run, with its exit status: the times of its test files and phases, and the numbers of its tests.
report() {
  [ -f "$scratch/phases" ] || return 0
  node tools/testSummary.js "$1" "$scratch"/tests-*.json > "$scratch/summary"
  sed '$d' "$scratch/summary"
  echo "The phases:"
  cat "$scratch/phases"
  echo "In all: $SECONDS s"
  tail -n 1 "$scratch/summary"
}
finish() {
  local status=$?
  [ -z "$(jobs -pr)" ] || kill $(jobs -pr) || true
  report "$status"
  rm -rf "$scratch"
}
trap finish EXIT

# Runs two rows of steps side by side: most steps use one core. What the second prints is shown after the first.
both() {
  local first second status=0
  "$1" &
  first=$!
  "$2" > "$scratch/$2" 2>&1 &
  second=$!
  wait "$first" || status=$?
  wait "$second" || status=$?
  cat "$scratch/$2"
  return "$status"
}

# Real clocks have real timeouts, so nothing may take a core from the first row of steps. But those steps often wait.
# Linux gives the second row only that idle time, so it must have no short time limit, and must change no file that
# tests read. Without an idle priority, the second row runs first.
with_idle_time() {
  idle_row=$2
  if chrt --idle 0 true 2> /dev/null; then both "$1" in_idle_time; else "$2"; "$1"; fi
}
in_idle_time() {
  chrt --idle --pid 0 "$BASHPID"
  "$idle_row"
}

# A time limit ends a hang, so it is at least twice the usual time. A failed test may leave something that never ends.
within() {
  local status=0
  timeout --kill-after=10 "$@" || status=$?
  [ "$status" != 124 ] || echo "This step did not end within $1, and was stopped: ${*:2}"
  return "$status"
}

from_conda() {
  command -v micromamba > /dev/null || { echo "This check gets ${*:2} from conda-forge: install micromamba." && exit 1; }
  micromamba create --yes --quiet --prefix "$scratch/$1" --channel conda-forge "${@:2}"
}

# Installs the package of Debian that has a program, if the program is missing.
from_debian() {
  command -v "$1" > /dev/null && return
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq)
  [ "$EUID" = 0 ] || apt=(sudo "${apt[@]}")
  { "${apt[@]}" update && "${apt[@]}" install -y --no-install-recommends "$2"; } > "$scratch/apt" 2>&1 || { cat "$scratch/apt" && exit 1; }
}

# Unpacks a package of Debian into a folder of that name in $scratch.
unpack_debian() {
  local apt=(apt-get -qq -o "Dir::State::lists=$scratch/lists" -o "Dir::Cache=$scratch/lists" -o APT::Sandbox::User=root)
  mkdir -p "$scratch/lists/partial"
  (cd "$scratch" && "${apt[@]}" update && "${apt[@]}" download "$1" && dpkg -x "$1"_*.deb "$1")
}

count_cores() { node -p 'Math.min(os.availableParallelism(), 8)'; }

# Some builds of Node 26 lack Temporal, such as conda-forge's. There the tests of its values could not run.
require_node() {
  node -e 'process.exit(parseInt(process.versions.node) >= 26 && "Temporal" in globalThis ? 0 : 1)' && return
  echo "These checks need Node 26 with Temporal, which this one ($(node --version)) is not: install the build of nodejs.org." >&2
  exit 2
}

install_test_programs() {
  from_debian curl curl
  command -v rclone > /dev/null || keep_rclone
}

# The tests of the archive start `rclone serve s3`, which Debian's version lacks. Later runs find it.
keep_rclone() {
  from_conda rclone rclone
  mkdir -p "$kept"
  cp "$scratch/rclone/bin/rclone" "$kept/rclone.$$"
  mv "$kept/rclone.$$" "$kept/rclone"
}

run_tests() { within "$1" npm run "$2" -- --json --outputFile="$(mktemp -u "$scratch/tests-XXXXXX").json" "${@:3}"; }

# Runs phases one after another, also after one has failed. Each is a job, because `set -e` has no effect before `||`.
run_phases() {
  local phase began result
  for phase in "$@"; do
    began=$SECONDS
    result=passed
    "phase_$phase" &
    wait $! || result=FAILED
    printf 'Phase %-12s %s in %4d s\n' "$phase" "$result" "$((SECONDS - began))" | tee -a "$scratch/phases"
  done
}
stop_if_failed() { if grep -q FAILED "$scratch/phases"; then exit 1; fi; }

# Checks that its arguments are among the script's `phases`, and prepares them.
begin() {
  local phase
  for phase in "$@"; do
    declare -F "phase_$phase" > /dev/null || { echo "\"$phase\" is not a phase. Choose from: ${phases[*]}" >&2 && exit 2; }
  done
  require_node
  touch "$scratch/phases"
  cores=$(count_cores)
  kept=${XDG_CACHE_HOME:-${HOME:-$scratch}/.cache}/rxraft
  PATH=$PATH:$kept
  # The tests start the same programs many times.
  export NODE_COMPILE_CACHE=$scratch/compiled
}
