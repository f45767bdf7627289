// Which volumes share the instant of a round.
import { deepEqual, equal } from 'node:assert/strict'
import { companionPatienceMs, maxVolumesPerInstant } from '../../../../node/copies/limits.ts'
import type { CopyAssignment } from '../../../../node/copies/model/assignment.ts'
import { type CopyRequest, requesting } from '../../../../node/copies/model/requests.ts'
import { planRound, waitingDeliveries } from '../../../../node/copies/rounds/plan.ts'
import { type Candidate, nameOf, planGroup } from '../../../../node/copies/rounds/projects.ts'
import { folderVolume } from '../../../../node/objects/volumes/host-folders.ts'
import {
  copiedVolume,
  hourMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  startMs,
} from '../../../support/copies/fixtures.ts'

const backup: CopyRequest = { by: 'backup', id: '1', to: 'place:p', together: 2 }
const asked = { holders: [], requests: [backup] }
const running = [{ holder: 'b', tags: [] }]

function claim(name: string, fields: Partial<CopyAssignment> = {}, namespace = 'shop'): Candidate {
  const assignment = makeAssignment(fields)
  const record = { repositories: [makeRepository('b', [makeSnapshot(1, startMs)])] }
  const [request] = assignment.requests
  const volume = copiedVolume({
    name,
    assignment,
    record,
    annotations: request === undefined ? {} : requesting(request),
  })
  return { assignment, volume: { ...volume, spec: { ...volume.spec, claimRef: { namespace, name } } } }
}

function companions(own: Candidate, others: readonly Candidate[], waitedMs = 0): readonly string[] | 'wait' {
  const plan = planGroup({ ...own, deliveries: waitingDeliveries(own) }, others, waitedMs)
  return plan === 'wait' ? plan : plan.companions.map(nameOf)
}

describe('copies / rounds / projects', () => {
  it('takes along the volumes of the namespace that are copied at least as often, but no first copy', () => {
    const others = [
      claim('same'),
      claim('often', { everyMs: 10_000 }),
      claim('rare', { everyMs: hourMs }),
      claim('new', { holders: ['c'] }),
      claim('foreign', {}, 'blog'),
    ]
    deepEqual(companions(claim('db'), others), ['often', 'same'])
    deepEqual(companions(claim('db', { holders: ['c'] }), others), [])
  })

  it('waits for a regular round of another volume, for one interval at most', () => {
    const others = [{ ...claim('files'), running }]
    deepEqual([companions(claim('db'), others), companions(claim('db'), others, hourMs)], ['wait', []])
  })

  it("waits a while for a backup's other requests, and for a busy volume as long as it takes", () => {
    const own = claim('db', asked)
    equal(companions(own, [claim('files')]), 'wait')
    deepEqual(companions(own, [claim('files')], companionPatienceMs), [])
    equal(companions(own, [{ ...claim('files', asked), running }], hourMs), 'wait')
    deepEqual(companions(own, [claim('files', asked)]), ['files'])
  })

  it('joins projects that share a host folder', () => {
    const volume = folderVolume('folder', { node: 'a', path: '/srv', namespaces: ['blog', 'shop'] })
    const others = [claim('posts', asked, 'blog'), { volume, assignment: makeAssignment(asked) }]
    deepEqual(companions(claim('db', asked), others), ['folder', 'posts'])
  })

  it('lets a move wait for nobody', () => {
    const moved = { requests: [{ by: 'move', id: '1', to: 'c' }] }
    deepEqual(
      [companions(claim('db', moved), [claim('files', moved)]), companions(claim('db'), [claim('files', moved)])],
      [[], []],
    )
  })

  it('splits a project that is too large', () => {
    const others = Array.from({ length: maxVolumesPerInstant + 1 }, (_, index) => claim(`v${index + 10}`))
    deepEqual(companions(claim('z'), others), others.slice(-1).map(nameOf))
  })

  it("makes regular copies before a new holder's first one", () => {
    const view = { ...claim('db', { holders: ['b', 'c'] }), attempts: new Map(), bootMs: 0 }
    deepEqual(planRound({ ...view, wallMs: startMs + hourMs }), { deliveries: running })
    deepEqual(planRound({ ...view, wallMs: startMs }), { deliveries: [{ holder: 'c', tags: [] }] })
  })
})
