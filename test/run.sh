#!/bin/sh
# npm test: installs what is missing, then runs types, lint, house rules, units, a short simulation and a real cluster.
# With arguments it runs those parts instead; test/runner/parts.ts has them all, and CONTRIBUTING.md says which runs when.
set -eu
cd "$(dirname "$0")/.."
WITH_TEST_PACKAGES=true ./shoal prepare
# Debian leaves the folders of nft, losetup and mke2fs out of an ordinary user's PATH.
PATH=$PWD/node_modules/.bin:$PATH:/usr/sbin:/sbin
export PATH
exec node test/runner/main.ts "$@"
