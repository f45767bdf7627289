#!/bin/sh
# unit.sh JOB WORKERS UID: runs the files of the job `unit` or `integration`, so many at a time.
# UID is that of the user who asked for them: an ordinary user runs this as root of a user namespace.
set -eu
job=$1 workers=$2 uid=$3
# With this Node removes the types of each file once, for all workers and the programs that tests start.
export NODE_COMPILE_CACHE="$PWD/.cache/compile"
files=$(node test/runner/unit-files.ts "$job")
set --
for file in $files; do
  if [ "$uid" != 0 ]; then
    case $file in
      */cgroups.test.ts | */pod-cgroups.test.ts | */cri-cgroups.test.ts)
        echo "  - $file (skipped: a user namespace has no cgroups)"
        continue
        ;;
    esac
  fi
  set -- "$@" "$file"
done
# Where no udev runs, only root may open that device.
if [ "$uid" != 0 ] && ! [ -w /dev/fuse ]; then
  grep -H '(FUSE)' "$@" | sed 's|^\([^:]*\):.*|  - a test of \1 (skipped: this user may not open /dev/fuse)|'
  set -- "$@" --invert --fgrep '(FUSE)'
fi
exec mocha --parallel --jobs "$workers" "$@"
