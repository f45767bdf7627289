#!/bin/sh
# unit.sh JOBS UID: all tests that need no cluster and do not wait for long, so many files at a time. UID is that of who asked for them:
# an ordinary user runs this as root of a user namespace.
set -eu
jobs=$1 uid=$2
set -- 'test/{tidy,protocol,contract,compare,generate,golden,integration,bench,mutants,chaos,runner,node,sim}/**/*.test.ts' \
  --ignore test/sim/seeds.test.ts --ignore test/integration/kubelet-containerd.test.ts --ignore 'test/node/**/*.long.test.ts'
if [ "$uid" != 0 ]; then
  # A user namespace has no cgroups, neither for tests nor for Pods.
  set -- "$@" --ignore test/node/platform/cgroups.test.ts --ignore test/node/kubelet/pod-cgroups.test.ts --ignore test/node/kubelet/runtime/cri-cgroups.test.ts
  # Where no udev runs, that device is root's alone.
  if ! [ -w /dev/fuse ]; then
    echo "the tests of mounts that hang are left to root: this user may not open /dev/fuse"
    set -- "$@" --invert --fgrep '(FUSE)'
  fi
fi
# Many tests start programs from the sources: with this Node removes the types of each file once.
export NODE_COMPILE_CACHE="$PWD/.cache/compile"
exec mocha --parallel --jobs "$jobs" "$@"
