#!/bin/bash
# compose.sh FILE…: runs these tests of clusters in compose, with versions 1 and 2 of docker-compose. They use the Docker
# daemon that answers, or one of their own that leaves nothing behind. Root only. `npm test -- compose` installs Docker.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" = 0 ] || { echo "test:compose needs root: it starts a Docker daemon and makes a base image" >&2; exit 2; }
# Version 2 of docker-compose is in later releases of Debian only.
client=$PWD/.cache/compose-client
if [ ! -x "$client/docker-compose" ]; then
  package=$(test/later-package.sh trixie docker-compose)
  mkdir -p "$client"
  install "$(find "$package/usr" -name docker-compose -type f -size +1M)" "$client/docker-compose"
  rm -r "$package"
fi
exec mocha --timeout 360000 --require ./test/support/compose/setup.ts "$@"
