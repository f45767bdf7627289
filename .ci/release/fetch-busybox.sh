#!/bin/bash
# fetch-busybox.sh FOLDER: downloads Debian's busybox-static into FOLDER/amd64 and FOLDER/arm64, and its source code
# into FOLDER/busybox-source. It needs no root, and leaves the system's apt settings alone.
set -euo pipefail
folder=$1
mkdir -p "$folder"/{lists/partial,amd64,arm64,busybox-source}
options='arch=amd64,arm64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg'
for type in deb deb-src; do
  echo "$type [$options] ${DEBIAN_MIRROR:-http://deb.debian.org/debian} bookworm main"
done > "$folder/sources.list"
apt=(
  apt-get -qq -o APT::Sandbox::User=root -o 'APT::Architectures=amd64,arm64' -o Acquire::Languages=none
  -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=/dev/null
  -o "Dir::State::Lists=$folder/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$folder"
)
"${apt[@]}" -o APT::Update::Error-Mode=any update
for architecture in amd64 arm64; do
  (cd "$folder/$architecture" && "${apt[@]}" download "busybox-static:$architecture")
done
cd "$folder/busybox-source"
"${apt[@]}" source --download-only busybox
