#!/bin/bash
# later-package.sh RELEASE PACKAGE: takes a package of another Debian release apart, without touching what is installed,
# and prints the folder. Tests run such programs where this release has another version. It is done once a checkout; remove
# .cache/RELEASE for newer ones.
set -euo pipefail
release=$1 package=$2
cache=$(cd "$(dirname "$0")/.." && pwd)/.cache/$release
mkdir -p "$cache"
# Jobs that run side by side ask for the same package. An ordinary user may only read the folder.
exec 9< "$cache"
flock 9
if [ ! -d "$cache/$package" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  mkdir -p "$work/lists/partial" "$work/archives/partial"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${DEBIAN_MIRROR:-http://deb.debian.org/debian} $release main" > "$work/sources.list"
  apt=(apt-get -qq -o APT::Sandbox::User=root -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o Dir::State::Status=/dev/null)
  cd "$work"
  if ! { "${apt[@]}" -o APT::Update::Error-Mode=any update && "${apt[@]}" download "$package" && dpkg -x "$package"_*.deb unpacked; } > said 2>&1; then
    echo "the package $package of Debian $release, which tests need, is not to be had:" >&2
    cat said >&2
    exit 1
  fi
  mv unpacked "$cache/$package"
fi
echo "$cache/$package"
