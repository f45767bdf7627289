#!/bin/sh
# Has the daemon stop the Pods before the machine goes down (node/cli/installing/systemd/shoal-shutdown.service runs
# it).
#   watch.sh watch    holds logind's delay lock, so that Pods stop while everything else still runs, and takes a cancelled shutdown back
#   watch.sh stop     when the unit stops: does the same if the machine goes down, for shutdowns that logind has not announced
# It does nothing when only the daemon or this unit is stopped or started anew.
set -u
socket=${SHOAL_DATA_DIR:-/var/lib/shoal}/shoal.sock
mark=/run/shoal/shutting-down
lock=

ask() { printf '%s HTTP/1.0\r\n\r\n' "$1" | socat -t 300 - "UNIX-CONNECT:$socket,shut-none" 2> /dev/null; }

# Says it again to a daemon that starts, or ends meanwhile. A witness and a machine that has joined no cluster have no
# Pods.
tell() {
  for _ in $(seq 60); do
    state=$(ask 'GET /state')
    case $(ask "$1 /shutdown") in
      'HTTP/1.1 200'*) return ;;
      HTTP*) case $state in *'"member"'* | *'"fresh"'*) return ;; esac ;;
      *) case $(systemctl is-active shoal.service) in inactive | failed) break ;; esac ;;
    esac
    sleep 1
  done
  echo 'the daemon does not answer' >&2
}

stop_pods() {
  mkdir -p "${mark%/*}"
  : > "$mark"
  tell POST
}

resume() {
  [ -e "$mark" ] || return 0
  rm "$mark"
  tell DELETE
}

# Prints a property's type and value; fails without logind.
logind() { busctl --system get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager "$1" 2> /dev/null; }
is_preparing() { [ "$(logind PreparingForShutdown)" = 'b true' ]; }

# By what logind says now, not by what a signal said.
follow() {
  if is_preparing; then
    stop_pods
    [ -z "$lock" ] || kill "$lock"
    lock=
    # Not every version of logind says so when the shutdown fails to begin.
    while is_preparing; do sleep 2; done
  fi
  [ "$(systemctl is-system-running)" != stopping ] || return 0
  resume
  [ -z "$lock" ] || return 0
  systemd-inhibit --what=shutdown --mode=delay --who=Shoal --why='Pods stop first' sleep infinity < /dev/null &
  lock=$!
}

watch() {
  if ! delay=$(logind InhibitDelayMaxUSec); then
    resume
    exec sleep infinity
  fi
  # It may not have read yet what the installation has put into logind.conf.d. Where it gives less time, `stop` waits
  # for the rest.
  [ "$delay" = 't 300000000' ] || systemctl kill --signal=HUP systemd-logind.service
  # Its first line says that it listens.
  busctl --system monitor --match="type='signal',interface='org.freedesktop.login1.Manager',member='PrepareForShutdown'" 2>&1 | while read -r line; do
    case $line in Monitoring* | *PrepareForShutdown*) follow ;; esac
  done
}

case ${1:-} in
  watch) watch ;;
  stop) [ "$(systemctl is-system-running)" != stopping ] || stop_pods ;;
  *) sed -n '2,/^set/s/^# \?//p' "$0"; exit 2 ;;
esac
