#!/bin/sh
# Runs ShellCheck on every shell script that is not listed in .prettierignore. Arguments are passed on to it.
set -eu
cd "$(dirname "$0")/../.."

if ! command -v shellcheck > /dev/null; then
  echo 'shellcheck is missing. Install it: sudo apt-get install shellcheck' >&2
  exit 1
fi

# The scripts of the Debian package have no file extension, so the first line counts too. Golden files are output.
scripts() {
  find shoal install.sh .ci node protocol sim test -type f ! -name '*.ts' ! -path 'test/golden/*' -exec \
    awk '/^#!.*[\/ ](ba)?sh( |$)/ || FILENAME ~ /\.sh$/ { print "/" FILENAME } { nextfile }' {} +
}

scripts | grep -vxFf .prettierignore | cut -c2- | xargs -d '\n' shellcheck "$@"
