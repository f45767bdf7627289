// Which revision a rollback chooses, and what stops it before its first change. No controllers run here;
// test/node/cli/deploying/history.test.ts carries rollbacks out.
import { equal } from 'node:assert/strict'
import { ShoalError } from '../../../../node/base/errors.ts'
import { createClient } from '../../../../node/client/client.ts'
import { configMaps, ingresses, persistentVolumeClaims, secrets } from '../../../../node/client/resource-types.ts'
import { podSpecOf } from '../../../../node/deploy/convert/live.ts'
import type { Conversion } from '../../../../node/deploy/convert/types.ts'
import { recorder } from '../../../../node/deploy/history/recording.ts'
import { rollBack, type RollbackOptions } from '../../../../node/deploy/history/rollback.ts'
import type { DeployDeps } from '../../../../node/deploy/rollout/deploy.ts'
import { ensureNamespace } from '../../../../node/deploy/rollout/ownership.ts'
import { sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { noteUnfinished } from '../../../../node/deploy/rollout/unfinished.ts'
import { apply } from '../../../../node/deploy/rollout/writing.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { converted } from '../../../support/projects/folders.ts'

const site = { image: 'one', 'x-shoal': { host: 'shop.example.test', port: 80 } }
const conversionOf = (name: string, services: object): Conversion =>
  converted(JSON.stringify({ name, services, volumes: { old: {}, new: {} } })).conversion

describe('deploy / history / rollback', () => {
  let api: ApiFixture
  let deps: DeployDeps
  beforeEach(async () => {
    api = await ApiFixture.start()
    const { signal } = new AbortController()
    deps = {
      client: createClient(api.transport()),
      clock: systemClock(),
      say: () => {},
      explain: async () => {},
      holder: 'ann',
      signal,
    }
  })
  afterEach(() => api.stop())

  /** Writes the objects of a project, and no history. */
  async function running(services: object, name = 'shop'): Promise<void> {
    const [session, conversion] = [sessionOf(name, deps), conversionOf(name, services)]
    await ensureNamespace(session, conversion)
    for (const object of conversion.objects) await apply(session, object)
  }

  /** Records these revisions, of which the last one runs. */
  async function history(...revisions: readonly object[]): Promise<void> {
    await running(revisions.at(-1) ?? {})
    for (const services of revisions)
      await recorder(conversionOf('shop', services), { description: 'deploy' }).finish(sessionOf('shop', deps), [])
  }

  /** The images that it would run, or the code of its refusal. */
  async function outcome(options: RollbackOptions = {}): Promise<string> {
    const planned = new Error()
    const onPlanned = ({ workloads }: Conversion): never => {
      planned.message = workloads.map(({ object }) => podSpecOf(object)?.containers[0]?.image).join()
      throw planned
    }
    const end = await rollBack('shop', deps, { ...options, onPlanned }).catch((error: unknown) => error)
    if (end instanceof ShoalError) return end.code
    equal(end, planned)
    return planned.message
  }

  const versions = ['one', 'two', 'three'].map((image) => ({ web: { image } }))

  it('goes to the revision before, or to the one that is named', async () => {
    await history(...versions)
    // A workload of somebody else in the namespace is no sign that another version runs.
    for (const { object } of conversionOf('other', { cache: { image: 'other' } }).workloads)
      await apply(sessionOf('shop', deps), { ...object, metadata: { ...object.metadata, namespace: 'shop' } })
    equal(await outcome(), 'two')
    equal(await outcome({ revision: 1 }), 'one')
    equal(await outcome({ revision: 4 }), 'SHOAL_NO_SUCH_REVISION')
  })

  it('goes to the last revision if something else runs', async () => {
    await history(...versions)
    await running({ web: { image: 'unrecorded' } })
    equal(await outcome(), 'three')
  })

  it('goes to the last revision after a deployment that has not ended', async () => {
    await history(...versions)
    await noteUnfinished(sessionOf('shop', deps), [])
    equal(await outcome(), 'three')
  })

  it('refuses if the revision or the whole history was deleted', async () => {
    await history(...versions)
    await deps.client.resource(secrets).delete('shoal-revision-2', 'shop')
    equal(await outcome(), 'SHOAL_REVISION_INCOMPLETE')
    await deps.client.resource(configMaps).delete('shoal-project', 'shop')
    equal(await outcome(), 'SHOAL_NO_SUCH_REVISION')
  })

  it('mounts another volume only with consent, and none that is gone', async () => {
    await history({ web: { image: 'one', volumes: ['old:/data'] } }, { web: { image: 'two', volumes: ['new:/data'] } })
    equal(await outcome({ acceptsOtherData: true }), 'SHOAL_REVISION_INCOMPLETE')
    const claims = deps.client.resource(persistentVolumeClaims)
    const { spec } = await claims.get('new', 'shop')
    await claims.create({ metadata: { namespace: 'shop', name: 'old' }, spec })
    equal(await outcome(), 'SHOAL_REVISION_USES_OTHER_DATA')
    equal(await outcome({ acceptsOtherData: true }), 'one')
  })

  it('does not move a host away from the annotations that guard it', async () => {
    await history({ web: site }, { renamed: site })
    const annotations = { 'nginx.ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24' }
    await deps.client.resource(ingresses).patch('renamed', 'shop', { metadata: { annotations } })
    equal(await outcome(), 'SHOAL_HOST_MOVES')
  })

  it("takes back neither a host nor a database's folder that another project has now", async () => {
    const db = {
      image: 'mysql',
      volumes: ['/srv/db:/var/lib/mysql'],
      deploy: { placement: { constraints: ['node.hostname==a'] } },
    }
    await history({ site }, { db }, { web: { image: 'two' } })
    await running({ site, db }, 'other')
    equal(await outcome({ revision: 1 }), 'SHOAL_HOST_TAKEN')
    equal(await outcome({ revision: 2 }), 'SHOAL_FILES_TAKEN')
  })
})
