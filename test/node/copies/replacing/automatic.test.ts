// When a claim fails over to a copy by itself, and so gives up what was written since.
import { deepEqual, equal } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { type AutomaticView, planAutomatic } from '../../../../node/copies/replacing/automatic.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { shutdownType } from '../../../../node/objects/pods/shutdown.ts'
import { claimWith, copyOf, idleClaim, nodesWithout, viewOf, volumeWith } from './views.ts'
import { copiedVolume, minuteMs, startMs } from '../../../support/copies/fixtures.ts'
import { makeClaim, makeNode } from '../../../support/volumes/volume-fixtures.ts'

const plan = (fields: Partial<AutomaticView>) =>
  planAutomatic({
    ...viewOf({ claim: idleClaim, nodes: nodesWithout('a') }),
    afterMs: () => minuteMs,
    goneForMs: () => minuteMs,
    ...fields,
  })

/** A peer that has gone, or come, so many minutes after the start. */
function changed(name: string, minutes: number, { gone = true, isShutDown = false } = {}): Node {
  const ready = {
    type: 'Ready',
    status: gone ? 'Unknown' : 'True',
    lastTransitionTime: timestamp(startMs + minutes * minuteMs),
  }
  const conditions = [{ type: shutdownType, status: isShutDown ? 'True' : 'False' }, ready]
  return { ...makeNode(name, { gone }), status: { conditions } }
}

describe('copies / replacing / automatic', () => {
  const sibling = { claim: makeClaim({}, { name: 'log' }), volume: volumeWith(copyOf(1)), meant: [] }
  const living = (...names: string[]): Node[] => names.map((name) => changed(name, 0, { gone: false }))

  it('plans nothing for a claim that does not ask for it, or whose peer is there', () => {
    equal(plan({ afterMs: () => undefined }), undefined)
    equal(plan({ nodes: nodesWithout() }), undefined)
  })

  for (const [when, fields] of Object.entries<Partial<AutomaticView>>({
    'the other claims of the Pod can follow': {
      siblings: [sibling, { ...sibling, volume: copiedVolume({ home: 'b' }) }],
    },
    'one of two peers is gone': { nodes: [changed('a', 0), ...living('b')] },
    'a third of the peers went together': { nodes: [changed('a', 0), changed('b', 0), ...living('c', 'd', 'e', 'f')] },
    'others were shut down at another time': {
      nodes: [changed('b', 6, { isShutDown: true }), changed('c', 6), changed('a', 0)],
    },
  })) {
    it(`fails over if ${when}`, () => equal(plan(fields)?.tell?.reason, 'ComingBack'))
  }

  for (const [when, fields] of Object.entries<Partial<AutomaticView>>({
    'the time is not over': { goneForMs: () => minuteMs - 1 },
    'the peer may only be rebooting': { nodes: [changed('a', 0, { isShutDown: true }), ...living('b')] },
    'many peers went together': { nodes: [changed('a', 0), changed('b', 5), ...living('c')] },
    'there is no whole copy': { volume: volumeWith({ ...copyOf(1), damage: 'bad' }) },
    'an attempt has just failed': { claim: claimWith({}, { state: 'failed' }) },
    'another claim of the Pod has no copy': { siblings: [{ ...sibling, volume: volumeWith() }] },
    'another claim of the Pod does not ask for it': {
      siblings: [sibling],
      afterMs: (claim) => (claim === idleClaim ? minuteMs : undefined),
    },
    'another claim of the Pod may still be written': {
      siblings: [sibling],
      whyNotMovable: (bound) => (bound === sibling ? 'not fenced' : undefined),
    },
  })) {
    it(`waits if ${when}`, () => deepEqual(Object.keys(plan(fields) ?? {}), ['againAfterMs']))
  }
})
