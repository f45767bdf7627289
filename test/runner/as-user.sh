#!/bin/sh
# as-user.sh PART…: root runs these parts of the tests as an ordinary user, in a copy of the checkout that belongs to
# that user.
set -eu
user=shoal-tester
id "$user" > /dev/null 2>&1 || useradd --create-home --shell /bin/bash "$user"
copy=$(mktemp -d /tmp/shoal-rootless.XXXXXX)
trap 'rm -rf "$copy"' EXIT
cp -a README.md LICENSE package.json package-lock.json tsconfig.json .mocharc.json .oxlintrc.json .oxfmtrc.json .prettierignore .ci shoal node protocol sim test docs node_modules "$copy/"
# Of the cache only what is finished: other jobs write into the rest.
cp -a --parents .cache/e2e-images .cache/kubectl .cache/forky/containerd "$copy/"
chown -R "$user" "$copy"
su "$user" -c "cd '$copy' && CI=${CI:-} npm test -- $*"
