// Records what a command line sends to the control socket. It also runs in a checkout of an earlier release.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { TestCommand } from './command.ts'

/** Answers that let a command go on to its next request. Any other request is refused, which ends the command. */
const answers: { readonly [line: string]: unknown } = {
  'GET /state': {},
  'GET /status': { peers: [] },
  'GET /backup/policy': {},
  'GET /tokens': [],
  'GET /keys/rotation': { tokenSecrets: [] },
  'GET /volumes': { volumes: [] },
  'GET /volumes/deleted': { deleted: [{ claim: 'shop/db', volume: 'pvc-1', peer: 'beta', key: 'k', ageMs: 1 }] },
  'GET /volumes/claim': {
    claim: { metadata: { namespace: 'shop', name: 'db' } },
    volume: { metadata: { name: 'pvc-1' } },
    pods: [],
    siblings: [],
  },
  'GET /recovery': { incarnation: 3, chosen: 'alpha', survivors: [], missing: [], ahead: [] },
}

/** Each request as a line: method, target, Shoal's headers, and a JSON body with sorted keys. DIR is a temporary folder. */
export async function recordRequests(commandLine: string): Promise<readonly string[]> {
  const command = new TestCommand()
  const { directory } = command
  const requests: string[] = []
  writeFileSync(join(directory, 'passphrase'), 'a long & secret wörd')
  writeFileSync(join(directory, 'file'), gzipSync('data'))
  await command.serve({
    '*': async ({ line, headers = {}, stream }) => {
      const head = `${line?.method} ${line?.target}`
      const own = Object.entries(headers).filter(([name]) => name.startsWith('x-shoal-'))
      const content = await text(stream)
      const body = headers['content-type'] === 'application/json' ? sortedJson(content) : '(stream)'
      requests.push([head, ...own.flat(), body].join(' ').trim())
      return answers[head.replace(/\?.*/, '')] ?? Promise.reject(new RangeError('recorded'))
    },
  })
  await command.ask(...commandLine.split(' ').map((word) => word.replace('DIR', directory)))
  await command.end()
  return requests.map((request) =>
    request.replaceAll(directory, 'DIR').replaceAll(encodeURIComponent(directory), 'DIR'),
  )
}

function sortedJson(json: string): string {
  if (json === '') return ''
  const entries = Object.entries(JSON.parse(json)).toSorted(([a], [b]) => a.localeCompare(b))
  return JSON.stringify(Object.fromEntries(entries))
}
