// A peer of an earlier release does not guard the ConfigMaps of the settings, so what was stored in its time never
// counts.
import { deepEqual, equal } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { releaseAt } from '../../../../node/base/releases.ts'
import { settingKey } from '../../../../node/objects/team/settings.ts'
import { peerKeyOf, putJson } from '../../../../node/peer/records.ts'
import { agreedLevel, FeatureLevels } from '../../../../node/peer/writes/feature-levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const files = {
  'shoal-authentication': {
    'config.yaml':
      'apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\nanonymous: {enabled: false}',
  },
  'shoal-audit': { 'policy.yaml': 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]' },
}

describe('apiserver / team / settings of an earlier release', () => {
  let fixture: ApiFixture

  before(async () => {
    fixture = await ApiFixture.start()
  })
  after(() => fixture.stop())

  async function store(): Promise<void> {
    const writes = Object.entries(files).map(([name, data]) =>
      putJson(settingKey(name), { metadata: { name, namespace: 'kube-system' }, data }),
    )
    await fixture.agreed.commit({ conditions: [], writes })
  }

  async function raiseTo(level: number): Promise<void> {
    const { agreed } = fixture
    const clock = new ManualClock()
    const levels = new FeatureLevels(
      { store: agreed.store, clock, logger: silentLogger, commit: agreed.commit.bind(agreed) },
      'one',
      level,
    )
    levels.loaded()
    clock.advance(600_000)
    await levels.tick(true)
    equal(agreedLevel(agreed.store), level)
    fixture.release = releaseAt(level)
  }

  /** Whether each of the two is in effect. */
  async function effects(): Promise<readonly boolean[]> {
    const { status, headers } = await fixture.http('GET', '/version', { anonymous: true })
    return [status === 401, headers['audit-id'] !== undefined]
  }

  it('have no effect, and go when the level rises; later ones stay', async () => {
    await fixture.agreed.commit({
      conditions: [],
      writes: [putJson(peerKeyOf('one'), { peer: 'one' }), putJson(featureLevelKey, 6)],
    })
    fixture.release = releaseAt(6)
    await store()
    deepEqual(await effects(), [false, false])
    await raiseTo(7)
    deepEqual(await effects(), [false, false])
    await store()
    await raiseTo(8)
    deepEqual(await effects(), [true, true])
  })
})
