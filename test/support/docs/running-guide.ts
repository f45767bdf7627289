// The guide "Running your application", typed as it stands, with a real PostgreSQL. After `shoal add` the laptop has
// neither ssh nor kubectl.
import { deepEqual, equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LaptopAndServer } from './laptop-and-server.ts'
import { missingLines, pageBlocks } from './start-page.ts'
import { officialPostgresImage } from '../images/postgres-image.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/running.md'), 'utf8')

/** Adds a test for each block of the guide to the current suite. `addServer` is typed first. */
export function followRunningGuide({ laptop, type, addDnsRecord }: LaptopAndServer, addServer: string): void {
  before(async function () {
    const [image] = await Promise.all([officialPostgresImage(), type(addServer, this.timeout())])
    // The laptop's /usr is an overlay of its own.
    await laptop().sh('rm -f /usr/bin/ssh /usr/bin/kubectl /usr/local/bin/kubectl')
    equal(await type('hash -r; command -v ssh kubectl || true'), '')
    // No registry is there.
    await type(`shoal image load ${image}`)
    await type('git config --global user.name Reader; git config --global user.email you@example.org')
    for (const name of ['shop.example.org', 'staging.example.org']) await addDnsRecord(name)
  })

  for (const block of pageBlocks(page)) {
    const commands = block.commands.trim()
    it(/shoal .*/.exec(commands)?.[0] ?? commands, async () => {
      if (commands.endsWith(' sh')) {
        const output = await type(`echo 'tty; cat /www/index.html; exit' | script -qec '${commands}' /dev/null`)
        return match(output, /\/dev\/pts\/\d+\s+Welcome to the shop/)
      }
      // The shell's own input holds the commands that follow.
      const output = await type(`{\n${commands}\n} < /dev/null`)
      deepEqual(missingLines(block, output), [], output)
    })
  }
}
