#!/bin/sh
# rotate-logs.sh FILE…: limits log files where there is no journald. A file above 8 MiB is emptied, and its last 8 MiB
# are kept as FILE.1. Its writer keeps it open for appending, so it is not renamed.
set -u
max_bytes=8388608

for file in "$@"; do
  [ "$(wc -c < "$file")" -gt $max_bytes ] || continue
  # On a full disk the copy fails, and emptying the file matters all the more.
  tail -c $max_bytes "$file" > "$file.1"
  : > "$file"
done
