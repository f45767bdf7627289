#!/bin/bash
# conda-programs.sh: installs the programs of conda-forge that tests run against, and prints their folder. It is done
# once a checkout; remove .cache/conda for newer ones. It needs micromamba, which neither users nor `npm test` need.
set -euo pipefail
packages=(docker-compose etcd grpcurl k9s kubernetes-client=1.34.3 kubernetes-helm kubernetes-server=1.34.3 runc seaweedfs traefik)
cache=$(cd "$(dirname "$0")/.." && pwd)/.cache
# `conda-programs.sh actionlint`, `ntfy` or `rclone` installs only that one, apart from the large ones.
# So does a package with a version, such as `postgresql=17`.
case "${1:-}" in actionlint | ntfy | rclone | *=*) packages=("$1") cache=$cache/${1/=/-} ;; esac
mkdir -p "$cache"
exec 9> "$cache/conda.lock"
flock 9
if [ "$(cat "$cache/conda/packages" 2> /dev/null)" != "${packages[*]}" ]; then
  rm -rf "$cache/conda"
  if ! said=$(micromamba create --yes --quiet --prefix "$cache/conda" --override-channels --channel conda-forge "${packages[@]}" 2>&1); then
    echo "the programs of conda-forge that these tests need are not to be had:" >&2
    echo "$said" >&2
    exit 1
  fi
  echo "${packages[*]}" > "$cache/conda/packages"
fi
echo "$cache/conda/bin"
