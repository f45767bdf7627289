// The page of first steps, typed as it stands on a laptop that is no peer: a server by ssh, a DNS record, an
// application on HTTPS. Needs root.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { report } from '../../support/clusters/cluster.ts'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { missingLines, pageBlocks } from '../../support/docs/start-page.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/start.md'), 'utf8')

/** The name in the page's table of DNS records. */
const recordName = /^\| `(\S+)` \| `A` \|/m.exec(page)?.[1] ?? ''

describe('e2e / first steps', function () {
  this.timeout(300_000)
  const { type, addDnsRecord } = laptopAndServer()

  for (const block of pageBlocks(page)) {
    it(block.commands.trim().split('\n')[0] ?? '', async () => {
      if (block.commands.startsWith('getent')) await addDnsRecord(recordName)
      const startMs = performance.now()
      const output = await type(block.commands)
      report('typed', startMs)
      deepEqual(missingLines(block, output), [], output)
    })
  }
})
