#!/bin/sh
# The steps of `shoal add` on a machine. The text comes by standard input for each step, so the machine needs nothing of
# Shoal. What a step reads, an archive or an invitation, follows it there. Every step but `user` runs as root, and may
# be repeated.
#   machine.sh LAUNCHER STEP [ARGUMENT…]
set -eu
shoal=$1 step=$2
shift 2
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH
umask 022
cd /
options=/etc/default/shoal
copies=/var/cache/shoal-add

fail() { echo "$*" >&2; exit 1; }

# The value of a variable in the daemon's options; as for systemd, the last line counts.
option() {
  [ -r "$options" ] || return 0
  sed -n "s/^[[:space:]]*$1[[:space:]]*=//p" "$options" | tail -n 1 | tr -d "\"' \t\r"
}
own_data=$(option SHOAL_DATA_DIR)
data=${own_data:-/var/lib/shoal}

# The launcher begins its progress lines with this, and carry-out.ts passes them on.
export shoal_progress_tag=shoal-progress

# With the folder named, a cluster of `shoal up` on the same machine does not answer in the daemon's place.
ask() { "$shoal" "$@" --data-dir "$data"; }
state() { ask state 2> /dev/null || echo silent; }
service_runs() { systemctl show --property=ActiveState shoal.service 2> /dev/null | grep -qE '=(active|activating|reloading)$'; }

# How the daemon stands, once it has started, and has ended a join that an interrupted run began. Waits up to $1
# seconds.
settled_state() {
  deadline=$(($(date +%s) + $1))
  while :; do
    now=$(state)
    case $now in
      fresh | member) break ;;
      silent) service_runs || break ;;
    esac
    [ "$(date +%s)" -lt "$deadline" ] || break
    sleep 0.5
  done
  echo "$now"
}

# Prints nothing for a copy that is not there, or too broken to tell: that one is installed anew.
installed_build() {
  for node in /opt/shoal/node_modules/node-linux-*/bin/node; do
    "$node" -e 'import("/opt/shoal/node/platform/build.ts").then((m) => m.buildIn("/opt/shoal")).then((b) => console.log(b.id))' 2> /dev/null || true
  done
}

step_user() {
  echo "uid=$(id -u)"
  echo "sudo=$(command -v sudo || true)"
}

step_root() { :; }

step_survey() {
  # shellcheck disable=SC1091
  [ ! -r /etc/os-release ] || . /etc/os-release
  echo "system=${ID:-unknown}"
  echo "like=${ID_LIKE:-}"
  echo "release=${VERSION_ID:-}"
  # Not the kernel's word: a 64-bit kernel may run a 32-bit system.
  echo "architecture=$(dpkg --print-architecture 2> /dev/null || uname -m)"
  [ ! -d /run/systemd/system ] || echo systemd=yes
  echo "hostname=$(uname -n)"
  # Copies of an image share the first, containers of a host the second; both together with the network are one
  # machine's.
  echo "identity=$(cat /etc/machine-id /proc/sys/kernel/random/boot_id 2> /dev/null | tr -d '\n')$(readlink /proc/self/ns/net)"
  echo "addresses=$(awk '/32 host LOCAL/ { printf "%s ", last } { last = $2 }' /proc/net/fib_trie 2> /dev/null)"
  echo "name=$(option SHOAL_NAME)"
  echo "address=$(option SHOAL_ADDRESS)"
  echo "installed=$(installed_build)"
  # shellcheck disable=SC2012 # Only the ids of builds matter, and they are hexadecimal.
  echo "received=$(ls "$copies" 2> /dev/null | tr '\n' ' ')"
  daemon=$(settled_state 60)
  echo "daemon=$daemon"
  [ ! -e "$data/cluster.json" ] || echo "peer=$(tr -d '\n' < "$data/cluster.json")"
  if [ "$daemon" = member ]; then
    status=$(ask status --json)
    echo "status=$(printf %s "$status" | tr -d '\n')"
  fi
}

# The step of an interrupted run may still be at work.
alone() {
  exec 9> /run/shoal-add.lock
  flock 9
}

# receive BUILD: unpacks the archive. A part of one never bears the name of the build.
step_receive() {
  alone
  rm -rf "$copies"
  mkdir -p "$copies/part"
  tar -xzf - --no-same-owner --warning=no-timestamp -C "$copies/part"
  mv "$copies/part" "$copies/$1"
}

# At the first boot cloud-init may still replace apt's sources and upgrade packages. It writes its result when it ends.
# The launcher cannot wait for that, since cloud-init may be what runs it.
cloud_init_runs() { [ -e /run/cloud-init/status.json ] && [ ! -e /run/cloud-init/result.json ]; }
wait_for_cloud_init() {
  cloud_init_runs || return 0
  echo "$shoal_progress_tag: waiting for cloud-init to finish, for up to 300 s"
  deadline=$(($(date +%s) + 300))
  while cloud_init_runs && [ "$(date +%s)" -lt "$deadline" ]; do sleep 1; done
}

# install BUILD: installs the copy that was received; without one, finishes the installation of the one in /opt/shoal.
step_install() {
  alone
  wait_for_cloud_init
  launcher=$copies/$1/shoal/shoal
  [ -x "$launcher" ] || launcher=$shoal
  if [ -e /var/lib/dpkg/info/shoal.prerm ]; then set -- --deb; else set --; fi
  "$launcher" install "$@" < /dev/null 9>&-
  # A package leaves units alone that somebody has disabled or stopped.
  service_runs || systemctl enable --now shoal-containerd.service shoal-warden.service shoal.service shoal-shutdown.service 9>&-
  rm -rf "$copies"
}

# configure [NAME=VALUE…]: adds options, and waits for a daemon that has read them all and belongs to no cluster.
step_configure() {
  # The file may lack its last line break.
  # shellcheck disable=SC2016 # The backquotes are text.
  [ $# = 0 ] || printf '\n# Set by `shoal add`.\n' >> "$options"
  for line; do echo "$line" >> "$options"; done
  [ "$(settled_state 300)" != silent ] || fail "the daemon does not answer"
  # A daemon makes its socket when it starts. This also finds options that an interrupted run has left unread.
  if [ $# != 0 ] || [ -n "$(find "$options" -newer "$data/shoal.sock" 2> /dev/null)" ]; then systemctl restart shoal.service; fi
  now=$(settled_state 300)
  [ "$now" = fresh ] || fail "the daemon is $now, and should wait for a cluster"
}

# A daemon that has become a peer and then fails to come up, as on a very busy machine, does not try again until it is
# restarted.
become() {
  "$shoal" "$@" ${own_data:+--data-dir "$own_data"} && return
  [ -e "$data/cluster.json" ] || return 1
  systemctl restart shoal.service
  [ "$(settled_state 180)" = member ]
}

step_init() { become init "$@"; }
step_join() { become join -; }
step_invite() { ask token create "$@"; }
step_kubeconfig() { ask kubeconfig; }

# The status of `doctor` is also 1 if it has a report in which something is broken.
step_doctor() {
  report=$(ask doctor --json) || [ -n "$report" ] || return 1
  printf '%s\n' "$report"
}

# What came before this line was printed by the user's login scripts.
printf '\n%s\n' '--- shoal add ---'
"step_$step" "$@"
