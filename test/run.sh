#!/bin/sh
# npm test: installs what is missing, then types, lint, house rules, units, simulation, and clusters of real peers.
# With an argument only those parts: unit, sim, cluster; apart, which has containerd 2, what `up` and `down` leave behind whatever was
# killed, the fields of Pods, damaged disks, backups, mirrors, volumes, witnesses, guests, autoscaling, packages for npm and Debian, upgrades, what benchmarks stand on, long waits, and
# machines that are made a cluster of by hand; browser, which needs Debian's chromium; compose, which needs Docker; packaged, upgrades of
# machines that have the Debian package, which take long; or machines, whole ones with a kernel of their own, which need root, and machine, the
# shortest case of these. The last six are not in npm test, which is to end within ten minutes. It stops at the first that fails.
# `rootless` has the few of cluster and apart in which it matters most who makes the machines, root or an ordinary user.
set -eu
cd "$(dirname "$0")/.."
./shoal prepare
# One test is an ordinary user, whom root does not need otherwise, and others have a firewall.
if [ "$(id -u)" = 0 ] && ! { command -v newuidmap && command -v iptables; } > /dev/null; then
  # A fresh machine has no list of packages yet.
  apt-get update -qq > /dev/null
  apt-get install -y -qq --no-install-recommends uidmap iptables > /dev/null
fi
# Debian leaves the folders of nft, losetup and mke2fs out of an ordinary user's PATH.
PATH=$PWD/node_modules/.bin:$PATH:/usr/sbin:/sbin
export PATH
parts=${1:-"types unit sim+cluster"}
# Units make mounts and networks of their own: an ordinary user is root of a user namespace for them. Control groups are not to be had
# there, neither for tests nor for Pods.
namespace=
without=
if [ "$(id -u)" != 0 ]; then
  namespace='unshare --user --map-root-user --map-auto --mount'
  without='--ignore test/node/platform/cgroups.test.ts --ignore test/node/kubelet/pod-cgroups.test.ts --ignore test/node/kubelet/runtime/cri-cgroups.test.ts'
  # Where no udev runs, that device is root's alone.
  if ! [ -w /dev/fuse ]; then
    echo "the tests of mounts that hang are left to root: this user may not open /dev/fuse"
    without="$without --invert --fgrep (FUSE)"
  fi
fi
# Real containers have the machine for themselves: beside other tests they measure these.
containers=test/integration/kubelet-containerd.test.ts
packaged=test/e2e/apart/packaged-machines.test.ts
# Peers in one process that have to wait for long, as for a server that falls silent.
long='test/node/**/*.long.test.ts'
# These hold no time against a bound, so they run two at a time; the longest comes first.
paired=$(printf 'test/e2e/apart/%s.test.ts ' installed packed policies debian-package new-keys csi backup stolen-machine signing undo devices recipes trust)
start=$(date +%s)
for part in $parts; do
  case $part in
    types)
      tsc --noEmit
      tsc --noEmit -p node/dashboard
      oxlint
      ;;
    unit) $namespace mocha --parallel --jobs 3 'test/{tidy,protocol,contract,generate,golden,integration,bench,mutants,chaos}/**/*.test.ts' 'test/node/**/*.test.ts' 'test/sim/**/*.test.ts' --ignore 'test/sim/seeds.test.ts' --ignore "$containers" --ignore "$long" $without ;;
    sim) nice -n 19 mocha --timeout 300000 test/sim/seeds.test.ts ;;
    sim+cluster)
      # Clusters wait much, and the simulator takes the time that they leave.
      said=$(mktemp)
      test/run.sh sim > "$said" 2>&1 &
      failed=0
      test/run.sh cluster || failed=$?
      wait $! || failed=$?
      cat "$said"
      rm "$said"
      [ "$failed" = 0 ] || exit "$failed"
      ;;
    cluster)
      $namespace mocha "$containers"
      mocha --timeout 180000 'test/e2e/**/*.test.ts' --ignore 'test/e2e/{apart,compose}/**'
      ;;
    apart)
      newer=$(test/later-package.sh forky containerd)/usr/bin
      PATH=$newer:$PATH $namespace mocha "$containers" test/node/kubelet/runtime/cri.test.ts test/node/kubelet/images/pulling.test.ts
      $namespace mocha --parallel --jobs 3 "$long"
      mocha --timeout 180000 'test/e2e/apart/*.test.ts' --ignore "$packaged" $(printf -- '--ignore %s ' $paired)
      mocha --parallel --jobs 2 --timeout 360000 $paired
      ;;
    rootless)
      $namespace mocha "$containers"
      newer=$(test/later-package.sh forky containerd)/usr/bin
      PATH=$newer:$PATH $namespace mocha "$containers"
      mocha --timeout 180000 test/e2e/apart/pods.test.ts test/e2e/apart/machine.test.ts
      ;;
    packaged) mocha --timeout 400000 "$packaged" ;;
    browser) mocha --timeout 60000 'test/browser/*.test.ts' ;;
    machines) mocha --timeout 1800000 'test/machines/*.test.ts' ;;
    machine) mocha --timeout 900000 test/machines/ufw.test.ts --fgrep 'documented ports' ;;
    compose) mocha --parallel --jobs 2 --timeout 360000 --require ./test/support/compose/setup.ts 'test/e2e/compose/*.test.ts' ;;
    *) echo "unknown part $part" >&2; exit 2 ;;
  esac
  echo "$part: done after $(($(date +%s) - start)) s"
done
