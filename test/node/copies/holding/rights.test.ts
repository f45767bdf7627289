// What a holder lets each machine do with its repositories, request by request. desk.test.ts has the ways between them.
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { deepEqual, equal, ok } from 'node:assert/strict'
import { type Asked, Desk } from '../../../../node/copies/holding/desk.ts'
import { guestExtraBytes, guestFileLeastBytes, guestSizeFactor } from '../../../../node/copies/limits.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { rangeIn, targetOf } from '../../../../node/copies/repository/rest-paths.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { MemoryHolder } from '../memory-holder.ts'
import { copiedVolume, makeAssignment, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'

const own = `${testKey}-1`
const [source, former] = ['00000000000000bb-1', '00000000000000cc-1']
const from = (repository: string) => fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository }])
const volumes = [
  copiedVolume({ home: 'guest', assignment: makeAssignment(), annotations: { ...from(former), [copiedAt]: 'then' } }),
  copiedVolume({ home: 'guest', annotations: from(source) }),
]

describe('copies / holding / rights', () => {
  let holder: MemoryHolder
  let desk: Desk
  const deskOf = (self: string): Desk =>
    new Desk({
      volumesDirectory: '/none/volumes',
      self,
      holders: { filesOf: async () => holder },
      readers: { read: async () => '' },
      seeder: { seed: async ({ repository }) => void holder.files.set(`${repository}/config/`, 1) },
      isFullPeer: (node) => node === 'b',
      volumes: () => volumes,
    })

  async function status(method: string, path: string, asked: Partial<Asked> = {}, body = ''): Promise<number> {
    await using server = createServer(
      (incoming, response) =>
        void desk.answer({ machine: 'guest', holder: 'b', path, ...asked }, { request: incoming, response }),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    ok(typeof address === 'object' && address !== null)
    const [answer] = await once(
      request({ host: '127.0.0.1', port: address.port, method, agent: false }).end(body),
      'response',
    )
    answer.resume()
    return answer.statusCode
  }

  beforeEach(() => {
    holder = new MemoryHolder()
    desk = deskOf('b')
  })

  it('tells only full peers about host folders', async () => {
    const ask = (machine?: string) => status('POST', 'host-folder', { machine }, '{"path":"/none/data"}')
    deepEqual([await ask('b'), await ask('guest'), await ask()], [200, 403, 403])
  })

  it('seeds only a repository that the guest may write', async () => {
    for (const method of ['GET', 'POST']) equal(await status(method, `${source}/seed`), 403)
    equal(await status('POST', `${own}/seed`), 200)
    deepEqual(await holder.repositories(), [own])
  })

  for (const [who, repository, asked, methods] of [
    ['a full peer', former, { machine: 'b' }, 'GET HEAD DELETE'],
    ['an administrator', former, { machine: undefined }, 'GET HEAD DELETE'],
    ['the guest of the volume', own, {}, 'GET HEAD DELETE'],
    ['that guest at another holder', own, { holder: 'c' }, ''],
    ['another guest', own, { machine: 'visitor' }, ''],
    ['a guest that fills a volume from it', source, {}, 'GET HEAD'],
    ['a guest that fills one from another holder', source, { holder: 'c' }, ''],
    ['a guest that has finished filling', former, {}, ''],
  ] as const) {
    it('lets a guest have only its own copies read, which removes nothing', async () => {
      holder.files.set(`${testKey}-1/config/`, 1)
      equal(await status('POST', `${former}/read/abcdef12`), 403)
      equal(await status('DELETE', `${testKey}-1/read/abcdef12`), 200)
      equal(holder.files.size, 1)
    })

    it(`${who} may [${methods}]`, async () => {
      const allowed: string[] = []
      for (const method of ['GET', 'HEAD', 'DELETE'])
        if ((await status(method, `${repository}/config`, asked)) !== 403) allowed.push(method)
      equal(allowed.join(' '), methods)
    })
  }

  it('a guest lists no holder and passes no request on', async () => {
    deepEqual([await status('GET', ''), await status('GET', '../x')], [403, 400])
    equal(await status('GET', '', { machine: 'b', holder: 'c' }), 200)
    desk = deskOf('c')
    deepEqual(
      [await status('GET', '', { machine: 'b', holder: 'c' }), await status('GET', '', { machine: 'b' })],
      [200, 403],
    )
  })

  it("counts a guest's files against the limit of its volume, and anew when it has removed some", async () => {
    const large = `${own}/data/${'a'.repeat(64)}`
    holder.files
      .set(large, guestSizeFactor * 2 ** 30 + guestExtraBytes - 2 * guestFileLeastBytes)
      .set(`${source}/config/`, 1)
    const file = (digit: string): string => `${own}/locks/${digit.repeat(64)}`
    deepEqual([await status('POST', file('1')), await status('POST', file('2'))], [200, 507])
    equal(await status('POST', file('2'), { machine: 'b' }), 200)
    deepEqual([await status('DELETE', large), await status('POST', file('3'))], [200, 200])
  })

  it('takes only the paths of a repository, and ranges within a file', () => {
    const digest = 'a'.repeat(64)
    deepEqual(
      [own, `${own}/keys/`, `${own}/keys/${digest}`].map((path) => targetOf(path)?.is),
      ['repository', 'folder', 'file'],
    )
    for (const path of [
      '../config',
      `${own}/..`,
      `${own}//x`,
      `${own}/config/x`,
      `${own}/keys/..`,
      `${own}/keys/${digest}/x`,
    ])
      equal(targetOf(path), undefined, path)
    deepEqual(
      ['1-1', '1-', '2-1', '1-3'].map((range) => rangeIn(`bytes=${range}`, 3)?.end),
      [1, 2, undefined, undefined],
    )
  })

  it('saves a file only if its name is its digest', async () => {
    const saved: string[] = []
    holder.save = async (_repository, _file, content) => {
      const chunks: Uint8Array[] = []
      for await (const chunk of content) chunks.push(chunk)
      saved.push(Buffer.concat(chunks).toString())
    }
    const long = 'x'.repeat(200_000)
    const path = `${own}/data/${hash('sha256', long)}`
    deepEqual(
      [
        await status('POST', path, {}, 'changed'),
        await status('POST', path, {}, long),
        await status('POST', `${own}/config`),
      ],
      [400, 200, 200],
    )
    deepEqual(
      saved.map(({ length }) => length),
      [long.length, 0],
    )
  })
})
