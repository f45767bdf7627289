// The guide "Running your application", typed as it stands, with a real PostgreSQL. After `shoal add` the laptop has
// neither ssh nor kubectl. Needs root.
import { deepEqual, equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { missingLines, pageBlocks } from '../../support/docs/start-page.ts'
import { officialPostgresImage } from '../../support/images/postgres-image.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/running.md'), 'utf8')

describe('e2e / running your application', function () {
  this.timeout(600_000)
  this.bail(true)
  const { laptop, type, addDnsRecord } = laptopAndServer()

  before(async () => {
    const [image] = await Promise.all([
      officialPostgresImage(),
      type('export PATH=$PWD:$PATH; shoal add root@server.example.org', this.timeout()),
    ])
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
})
