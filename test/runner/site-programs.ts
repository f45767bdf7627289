// Downloads what the tests of test/e2e/sites, kubernetes and unattended need, unless it is there: they run in network
// namespaces that reach nothing.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { officialPostgresImage, postgresAndNodeImage, postgresImage } from '../support/images/postgres-image.ts'

for (const name of ['pebble', 'containerd', 'restic', 'python3-lexicon'])
  execFileSync(join(import.meta.dirname, '../later-package.sh'), ['forky', name], { stdio: 'inherit' })
await postgresImage()
await postgresAndNodeImage()
await officialPostgresImage()
