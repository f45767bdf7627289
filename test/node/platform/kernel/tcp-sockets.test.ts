// Clients that wait for a server: by tables as the kernel writes them, and by real sockets in a network of their own.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { hasUnreadConnections, hasUnreadIn } from '../../../../node/platform/kernel/tcp-sockets.ts'

const head = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n'
const row = (port: string, state: string, unread: number, address = '0500F40A'): string =>
  `   0: ${address}:${port} 0100F40A:C350 ${state} 00000000:${unread.toString(16).toUpperCase().padStart(8, '0')} 00:00000000 00000000     0        0 4711 1\n`

describe('platform / kernel / TCP sockets', () => {
  const listening = row('0050', '0A', 0, '00000000')
  const cases = [
    ['nobody is connected', [listening], false],
    ['all is read', [listening, row('0050', '01', 0)], false],
    ['connections wait to be accepted', [row('0050', '0A', 10)], true],
    ['a handshake is under way', [listening, row('0050', '03', 0)], true],
    ['a request is not read', [listening, row('0050', '01', 78)], true],
    [
      'the same over IPv6',
      [row('0050', '0A', 0, '0'.repeat(32)), row('0050', '01', 78, '0000000000000000FFFF00000500F40A')],
      true,
    ],
    ['an answer to its own request is not read', [listening, row('9C40', '01', 78)], false],
    ['the client has left', [listening, row('0050', '08', 1)], false],
  ] as const
  for (const [what, rows, waits] of cases)
    it(`${what}: ${waits}`, () => equal(hasUnreadIn(head + rows.join('')), waits))

  it('sees a real request until it is read', () => {
    const program = `
      import { once } from 'node:events'
      import { connect, createServer } from 'node:net'
      import { hasUnreadConnections } from '${join(import.meta.dirname, '../../../../node/platform/kernel/tcp-sockets.ts')}'
      const server = createServer({ pauseOnConnect: true }).listen(80)
      const seen = [await hasUnreadConnections(process.pid)]
      const client = connect(80, '127.0.0.1')
      const [[socket]] = await Promise.all([once(server, 'connection'), new Promise((resolve) => client.write('GET', resolve))])
      seen.push(await hasUnreadConnections(process.pid))
      await once(socket.resume(), 'data')
      console.log(JSON.stringify([...seen, await hasUnreadConnections(process.pid)]))
      process.exit()`
    const said = execFileSync(
      'unshare',
      [
        '--net',
        'sh',
        '-c',
        'ip link set lo up && exec "$@"',
        'sh',
        process.execPath,
        '--input-type=module',
        '--eval',
        program,
      ],
      { stdio: 'pipe' },
    )
    deepEqual(JSON.parse(said.toString()), [false, true, false])
  })

  it('nobody waits for a process that has ended', async () => {
    equal(await hasUnreadConnections(2 ** 22 + 1), false)
  })
})
