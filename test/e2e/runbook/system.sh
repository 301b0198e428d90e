# The start of each shell on a machine of the runbook. These functions stand in for the programs that would change the
# real system. Each takes only the arguments that it can imitate.
set -o errexit -o nounset -o pipefail
umask 022

unknown() { echo "The test of the runbook cannot imitate: $*" >&2; exit 1; }
unit() { sed --quiet "s| /etc/| $ROOT/etc/|; s|^$1=||p" "$ROOT/etc/systemd/system/$UNIT.service"; }
uid_of() { cat "$ROOT/etc/user-$1"; }

npm() {
  case "$*" in
    'install --global ./rxraft-'*'.tgz rxjs') ln --symbolic "$PREFIX/rxraft.mjs" "$ROOT/bin/rxraft" ;;
    'root --global') echo "$PREFIX/node_modules" ;;
    *) unknown npm "$@" ;;
  esac
}

useradd() {
  [ "$1" = --system ] || unknown useradd "$@"
  echo "$SERVICE_UID" > "$ROOT/etc/user-$2"
}

runuser() {
  [ "$1 $3 $4" = '--user -- rxraft' ] || unknown runuser "$@"
  local uid
  uid=$(uid_of "$2")
  RUN_AS=$uid "${@:4}"
}

chown() { command chown "$(uid_of "$1")" "${@:2}"; }

install() {
  local words=()
  while [ $# -gt 0 ]; do
    if [ "$1" = --owner ]; then words+=(--owner "$(uid_of "$2")") && shift; else words+=("$1"); fi
    shift
  done
  command install "${words[@]}"
}

start_unit() {
  [ ! -e "$ROOT/pid" ] || return 0
  [ -z "$(unit StateDirectory)" ] || grep --quiet "\"$ROOT/var/lib/$(unit StateDirectory)/" "$ROOT/etc/rxraft/rxraft.config.json" ||
    unknown 'data outside the StateDirectory'
  local uid variables=()
  uid=$(uid_of "$(unit User)")
  [ -z "$(unit EnvironmentFile)" ] || readarray -t variables < "$(unit EnvironmentFile)"
  # `read` returns when the id of the process is in its file.
  read -r < <(
    exec 2>> "$ROOT/journal"
    env --chdir "$ROOT" --unset RXRAFT_CONFIG RUN_AS="$uid" "${variables[@]}" $(unit ExecStart) >&2 &
    echo $! > "$ROOT/pid" && echo
    wait $! && echo 0 > "$ROOT/status" || echo $? > "$ROOT/status"
    rm "$ROOT/pid"
  )
}

stop_unit() {
  [ -e "$ROOT/pid" ] || return 0
  kill -s "${1:-TERM}" "$(cat "$ROOT/pid")" || true
  while [ -e "$ROOT/pid" ]; do sleep 0.05; done
}

systemctl() {
  case "$*" in
    "start $UNIT" | "enable --now $UNIT") start_unit ;;
    "stop $UNIT") stop_unit "$(unit KillSignal)" ;;
    "restart $UNIT") stop_unit "$(unit KillSignal)"; start_unit ;;
    "kill --signal "*" $UNIT") stop_unit "$3" ;;
    *) unknown systemctl "$@" ;;
  esac
}

journalctl() {
  [ "$*" = '--unit rxraft' ] || unknown journalctl "$@"
  cat "$ROOT/journal"
}

if [ -e "$ROOT/etc/profile.d/rxraft.sh" ]; then source "$ROOT/etc/profile.d/rxraft.sh"; fi
