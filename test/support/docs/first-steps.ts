// Makes a test of each block of commands in docs/start.md.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { report } from '../clusters/cluster.ts'
import type { LaptopAndServer } from './laptop-and-server.ts'
import { missingLines, pageBlocks } from './start-page.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/start.md'), 'utf8')

/** The name in the page's table of DNS records. */
const recordName = /^\| `(\S+)` \| `A` \|/m.exec(page)?.[1] ?? ''

/** Adds the tests to the current suite. */
export function firstSteps({ type, addDnsRecord }: LaptopAndServer, blockTimeoutMs?: number): void {
  for (const block of pageBlocks(page)) {
    it(block.commands.trim().split('\n')[0] ?? '', async () => {
      if (block.commands.startsWith('getent')) await addDnsRecord(recordName)
      const startMs = performance.now()
      const output = await type(block.commands, blockTimeoutMs)
      report('typed', startMs)
      deepEqual(missingLines(block, output), [], output)
    })
  }
}
