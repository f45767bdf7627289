#!/bin/sh
# draft.sh TAG: uploads dist/ as a draft release of this GitHub repository, which a maintainer then publishes.
set -eu
cd "$(dirname "$0")/../../dist"
sha256sum --check --quiet SHA256SUMS
gh release create "$1" --draft --verify-tag --title "Shoal ${1#v}" --notes-file NOTES.md ./*
