#!/bin/sh
# npm run release: has the launcher install Node and the npm packages if they are missing, then runs main.ts.
set -eu
cd "$(dirname "$0")/../.."
./shoal link
for folder in "$PWD"/node_modules/node-linux-*/bin; do PATH=$folder:$PATH; done
exec node --disable-warning=ExperimentalWarning .ci/release/main.ts "$@"
