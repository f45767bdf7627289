// Volumes by the command: what is shown, what is asked of the daemon, and that nothing is given up without a yes.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { ListedVolume } from '../../../../node/copies/model/replacing/reports.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const summary = (more: Partial<ListedVolume> = {}): ListedVolume => ({
  claim: 'default/data-db-1', uid: 'c1', phase: 'Bound', volume: 'pvc-c1', size: '64Mi', storageClass: 'local-path', reclaimPolicy: 'Delete', age: '3d', peer: 'peer-2', peerState: 'gone', pods: [{ name: 'db-1', node: '' }], ...more,
})

describe('cli / verbs / volume', () => {
  let command: TestCommand
  let volumes: readonly ListedVolume[]
  let asked: unknown[]
  beforeEach(async () => {
    command = new TestCommand()
    volumes = [summary(), summary({ claim: 'default/new', phase: 'Pending', volume: '', size: '1Gi', peer: '', peerState: 'any', pods: [], age: '5s' })]
    asked = []
    await command.serve({
      'GET /volumes': () => Promise.resolve({ volumes }),
      'POST /volumes/abandon': async ({ body }) => {
        asked.push(await body())
        volumes = volumes.map((one) => (one.claim === 'default/data-db-1' ? { ...one, uid: 'c2', phase: 'Pending' } : one))
      },
    })
  })
  afterEach(() => command.end())

  it('list shows an internal claim only while its node is gone', async () => {
    for (const peerState of ['alive', 'gone'] as const) {
      volumes = [summary({ claim: 'shop/machine', isInternal: true, peerState })]
      equal((await command.ask('volume', 'list')).out.join().includes('shop/machine'), peerState === 'gone')
    }
  })

  it('list shows where the data lies', async () => {
    deepEqual((await command.ask('volume', 'list')).out, [
      'CLAIM               STATUS    SIZE   CLASS        PEER            USED BY   AGE   ON DISK   COPY',
      'default/data-db-1   Bound     64Mi   local-path   peer-2 (gone)   db-1      3d    -         none',
      'default/new         Pending   1Gi    local-path   -               -         5s    -         -',
    ])
    volumes = []
    deepEqual((await command.ask('volume', 'list')).out, ['There are no volumes.'])
  })

  it('abandon says what is lost, and waits for the new claim', async () => {
    const { status, out } = await command.ask('volume', 'abandon', 'default/data-db-1', '--yes')
    equal(status, 0)
    deepEqual(out, [
      'default/data-db-1: 64Mi of class local-path, made 3d ago, on the node peer-2 (gone); used by db-1.',
      'If you abandon it, its Pods lose all of its data. The claim is recreated empty on another node.',
      'If peer-2 returns, the folder of pvc-c1 is deleted there.',
      'default/data-db-1 is recreated, and gets an empty volume where its Pod runs.',
    ])
    deepEqual(asked, [{ claim: 'default/data-db-1', force: false }])
  })

  it('abandon names a copy before it asks', async () => {
    volumes = [summary({ copy: { everyMs: 300_000, holders: ['peer-1'], ageMs: 240_000, isOverdue: false, problems: [], lack: undefined } })]
    match((await command.ask('volume', 'abandon', 'default/data-db-1')).out.join('\n'), /It has a copy \(4m old\); to recover from it instead: shoal volume recover default\/data-db-1/)
  })

  it('does nothing without a yes, or for what is no claim', async () => {
    const refused = await command.ask('volume', 'abandon', 'default/data-db-1')
    deepEqual([refused.status, asked], [2, []])
    match(refused.err.join('\n'), /a terminal for confirmation, or --yes/)
    match((await command.ask('volume', 'abandon', 'data-db-1', '--yes')).err.join('\n'), /expected <namespace>\/<claim>/)
    deepEqual(asked, [])
  })
})
