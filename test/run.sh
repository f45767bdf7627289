#!/bin/sh
# npm test: installs what is missing, then runs types, lint, house rules, units, simulation, and clusters of real peers.
# With arguments it runs those parts instead; test/runner/parts.ts has them all, and CONTRIBUTING.md says which runs when.
set -eu
cd "$(dirname "$0")/.."
WITH_TEST_PACKAGES=true ./shoal prepare
# One test is an ordinary user, whom root does not need otherwise, and others have a firewall.
if [ "$(id -u)" = 0 ] && ! { command -v newuidmap && command -v iptables; } > /dev/null; then
  # A fresh machine has no list of packages yet.
  apt-get update -qq > /dev/null
  apt-get install -y -qq --no-install-recommends uidmap iptables > /dev/null
fi
# Debian leaves the folders of nft, losetup and mke2fs out of an ordinary user's PATH.
PATH=$PWD/node_modules/.bin:$PATH:/usr/sbin:/sbin
export PATH
exec node test/runner/main.ts "$@"
