// Requests for repositories between two full peers and two guests, over TLS: what arrives, what a guest may do, and
// what is passed on.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer, type RequestOptions, type Server } from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { openPlaceFiles } from '../../../../node/backup/restic/place-files.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { requestTo } from '../../../../node/apiserver/kubelets/kubelet-connection.ts'
import { createClient } from '../../../../node/client/client.ts'
import { holderFull } from '../../../../node/copies/errors.ts'
import { Desk } from '../../../../node/copies/holding/desk.ts'
import { Holders } from '../../../../node/copies/holding/holders.ts'
import { type FileName, pathOf, type RepositoryFiles } from '../../../../node/copies/repository/files.ts'
import { machineOf } from '../../../../node/kubelet/server/access.ts'
import { parseRequest } from '../../../../node/kubelet/server/requests.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { bucketHolder } from '../../../../node/copies/model/names.ts'
import { HandMembership } from '../../../support/controllers/control-plane.ts'
import {
  copiedVolume,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

const names = ['full', 'other', 'guest', 'visitor']
const own = `${testKey}-1-0`
const foreign = '00000000000000bb-1-0'
const source = '00000000000000cc-1-0'
const small = '00000000000000dd-1-0'
const volumes = [
  copiedVolume({
    home: 'guest',
    name: 'small',
    assignment: makeAssignment({ key: '00000000000000dd', holders: ['full'] }),
  }),
  copiedVolume({
    home: 'guest',
    assignment: makeAssignment({ holders: ['full', 'visitor', bucketHolder] }),
    record: { repositories: [makeRepository('other', [], { name: own })] },
  }),
  copiedVolume({
    home: 'guest',
    name: 'back',
    annotations: fillingFrom([{ ...makeSnapshot(1), holder: 'visitor', repository: source }]),
  }),
  copiedVolume({
    home: 'other',
    name: 'theirs',
    assignment: makeAssignment({ key: '00000000000000bb', holders: ['full', 'guest'] }),
  }),
]

const fileOf = (content: string): FileName => ({
  kind: 'data',
  name: createHash('sha256').update(content).digest('hex'),
})
const put = (files: RepositoryFiles, repository: string, content: string, file = fileOf(content)): Promise<void> =>
  files.save(repository, file, Readable.from([Buffer.from(content)]), content.length)

describe('copies / holding / desk', () => {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-desk-'))
  const servers = new Map<string, Server>()
  const machines = new Map<string, Holders>()
  const membership = new HandMembership(new ManualClock())
  const ending = new AbortController()
  const from = (asker: string, holder: string): Promise<RepositoryFiles> =>
    required(machines.get(asker), asker).filesOf(holder, ending.signal)

  before(async () => {
    const certificates = await testCertificates()
    const api = new FakeApi()
    mkdirSync(join(directory, 'place'))
    api.put('/api/v1/namespaces/kube-system/secrets', {
      metadata: { name: 'shoal-backup' },
      data: { to: btoa(join(directory, 'place')) },
    })
    const isFullPeer = (node: string): boolean => node === 'full' || node === 'other'
    for (const name of names) membership.set(name, 'alive')
    for (const self of names) {
      const { cert, key, ca } = await certificates.machine(self, self)
      const address = (node: string): RequestOptions | undefined => {
        const bound = servers.get(node)?.address()
        return typeof bound === 'object' && bound !== null
          ? requestTo({ host: '127.0.0.1', port: bound.port, serverName: 'n1', ca, certificate: cert, privateKey: key })
          : undefined
      }
      const client = createClient(isFullPeer(self) ? api : new FakeApi())
      const holders = new Holders({
        openPlace: openPlaceFiles,
        self,
        directory: join(directory, self),
        client,
        membership,
        isFullPeer,
        address,
        makeRoom: () => Promise.resolve(false),
      })
      const readers = { read: async ({ id }: { readonly id: string }) => `${self} has tried ${id}` }
      const seeder = { seed: async () => undefined }
      const desk = new Desk({
        volumesDirectory: '/none/volumes',
        self,
        readers,
        seeder,
        holders,
        isFullPeer,
        volumes: () => (isFullPeer(self) ? volumes : []),
      })
      const server = createServer(
        { cert: certificates.server.certificate, key: certificates.server.key, ca, requestCert: true },
        (request, response) => {
          const asked = parseRequest(request.url ?? '', 0)
          const machine =
            request.socket instanceof TLSSocket ? machineOf(request.socket.getPeerCertificate().subject) : undefined
          if (asked?.kind === 'volumeCopies') void desk.answer({ ...asked, machine }, { request, response })
        },
      )
      await once(server.listen(0, '127.0.0.1'), 'listening')
      servers.set(self, server)
      machines.set(self, holders)
    }
  })
  after(() => {
    for (const holders of machines.values()) holders.close()
    for (const server of servers.values()) server.close().closeAllConnections()
    rmSync(directory, { recursive: true })
  })

  it('tells only full peers about host folders', async () => {
    const ask = (asker: string) =>
      required(machines.get(asker), asker).survey('full', { path: join(directory, 'none'), exclude: [] })
    equal((await ask('other')).kind, 'missing')
    await rejects(ask('guest'), /only full peers/)
  })

  it('saves, lists, reads in part and removes the files of a full peer, on a guest too', async () => {
    const files = await from('other', 'guest')
    const file = fileOf('0123456789')
    await put(files, foreign, '0123456789')
    deepEqual(
      [await files.repositories(), await files.list(foreign, 'data')],
      [[foreign], [{ name: file.name, size: 10 }]],
    )
    equal(await text(required(await files.read(foreign, file, { start: 2, end: 4 }), 'the file')), '234')
    await files.remove(foreign, file)
    deepEqual([await files.size(foreign, file), await files.read(foreign, file)], [undefined, undefined])
    await files.removeAll(foreign)
    deepEqual(await files.repositories(), [])
  })

  it('reads a copy on trial for a full peer, and for no guest whose volume it is not', async () => {
    const ask = (machine: string, id: string): Promise<string | undefined> =>
      required(machines.get(machine), machine).askToRead(
        'full',
        { holder: 'full', repository: foreign, id },
        new AbortController().signal,
      )
    equal(await ask('other', 'abcdef12'), 'full has tried abcdef12')
    equal(await ask('other', 'latest'), undefined)
    await rejects(ask('guest', 'abcdef12'), /does not belong to its volumes/)
  })

  it('keeps no file that was changed or cut off on its way, and lets none replace a good one', async () => {
    const files = await from('other', 'full')
    await put(files, foreign, 'good')
    await rejects(put(files, foreign, 'evil', fileOf('good')), /was corrupted in transit/)
    async function* cutOff(): AsyncGenerator<Buffer> {
      yield Buffer.from('go')
      throw new Error('the line is cut')
    }
    await rejects(files.save(foreign, fileOf('good'), cutOff(), 4), /the line is cut/)
    equal(await text(required(await files.read(foreign, fileOf('good')), 'the file')), 'good')
  })

  it('lets a guest write the repositories of its own volume, also on another guest and in the bucket, by way of a full peer', async () => {
    for (const holder of ['full', 'visitor', bucketHolder]) await put(await from('guest', holder), own, 'mine')
    for (const folder of ['full', 'visitor', 'place/volumes'])
      deepEqual(readdirSync(join(directory, folder, own)), ['data'])
  })

  it('lets it read what it is filled from, and nothing else', async () => {
    await put(await from('full', 'visitor'), source, 'past')
    const sources = await from('guest', 'visitor')
    equal(await sources.size(source, fileOf('past')), 4)
    await rejects(sources.remove(source, fileOf('past')), /guest is a guest/)
    const files = await from('guest', 'full')
    for (const asked of [
      () => files.repositories(),
      () => files.list(foreign, 'data'),
      () => files.removeAll(foreign),
      () => put(files, foreign, 'x'),
    ])
      await rejects(asked, /guest is a guest/)
    await rejects(
      put(await from('guest', 'other'), own, 'x'),
      /guest is a guest/,
      'its own record names this holder, which counts for nothing',
    )
    await rejects(put(await from('visitor', 'full'), own, 'x'), /visitor is a guest/)
    equal(existsSync(join(directory, 'other', own)), false)
  })

  it('takes from a guest no more than ten times what its claim asks for, and a gibibyte', async () => {
    const files = await from('guest', 'full')
    const large = join(directory, 'full', small, pathOf(fileOf('large')))
    mkdirSync(dirname(large), { recursive: true })
    writeFileSync(large, '')
    truncateSync(large, 11 * 2 ** 30)
    await rejects(put(files, small, 'more'), holderFull.is)
    await files.remove(small, fileOf('large'))
    await put(files, small, 'more')
  })

  it('waits no longer for a holder that has fallen silent once it is known to be dead', async () => {
    const server = required(servers.get('visitor'), 'its server').removeAllListeners('request')
    const asked = (await from('full', 'visitor')).repositories()
    await once(server, 'request')
    membership.set('visitor', 'dead')
    await rejects(asked, /visitor is gone/)
  })
})
