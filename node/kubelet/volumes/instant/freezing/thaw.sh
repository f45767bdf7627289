#!/bin/bash
# Thaws the Pods that are frozen for an instant of a volume: `thaw.sh NOTE` at once, `thaw.sh NOTE SECONDS` when a line
# arrives, when its input ends because the daemon was killed, or after so many seconds because the daemon hangs. The
# note (freeze-note.ts) has a line for all that may be frozen. It starts no process: the machine may have none to spare.
set -u
note=$1 seconds=${2:-}

thaw() {
  local lines index word target
  [ -e "$note" ] || return 0
  # First, so that the daemon never takes for one instant what was copied after this.
  echo thawed >> "$note"
  mapfile -t lines < "$note"
  # Children before their parents, which so never see them stopped.
  for ((index = ${#lines[@]} - 1; index >= 0; index--)); do
    word=${lines[index]%% *} target=${lines[index]#* }
    case $word in
      thawed) ;;
      CONT) kill -CONT "$target" ;;
      *) [ -e "$target" ] && echo "$word" > "$target" ;;
    esac 2> /dev/null
  done
}

if [ -n "$seconds" ]; then
  read -r _ && echo 'ready.'
  # A daemon that hung may go on freezing when it wakes, so this goes on too. A status above 128 says that the time is
  # over.
  until read -rt "$seconds" _ || [ $? -le 128 ]; do
    thaw
    seconds=1
  done
fi
thaw
echo 'thawed.'
