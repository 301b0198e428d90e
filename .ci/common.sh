# What `.ci/run` and `.ci/release` share: a scratch folder, Node 24, and ways to get programs and to run steps.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

scratch=$(mktemp -d)

# A script may define `report` anew. It is called last, with the exit status.
report() { :; }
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

count_cores() { node -p 'Math.min(os.availableParallelism(), 8)'; }

# The Node that users have.
use_node_24() {
  [ "$(node -p 'parseInt(process.versions.node)')" = 24 ] && return
  from_conda node24 nodejs=24
  PATH=$scratch/node24/bin:$PATH
}
