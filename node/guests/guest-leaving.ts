// How a guest leaves: it may neither cordon its Node nor end Pods, so a full peer does that when it asks, and asked for
// itself alone. Every question may be asked again, and of another peer: each finds what is done already.
import type { PeerId } from '../../protocol/base/ids.ts'
import { type Clock, delay } from '../base/clock.ts'
import { type DrainReport, fieldOf } from '../base/control.ts'
import type { Client } from '../client/client.ts'
import { readFields } from '../control/fields.ts'
import { drainFields, type DrainRequest } from '../control/routes.ts'
import type { Kubelet } from '../kubelet/types.ts'
import type { MovesReport } from '../copies/api.ts'
import { peerUnknown } from '../peer/errors.ts'
import { type RemovalDeps, removePeer } from '../peer/joining/removal.ts'
import type { Peer } from '../peer/peer.ts'
import { parseObject, readPeers, strings } from '../peer/records.ts'
import { claimsAt } from '../control/volumes/volume-routes.ts'
import { noFullPeer, peerHoldsVolumes } from '../control/errors.ts'
import { closeNode, endRest, forgetNode, hasLeavingPods, isClosed, takeDrainStep } from '../control/leaving.ts'
import { drainPollMs, drainTimeoutMs } from '../control/limits.ts'
import { forgottenWithinMs } from './limits.ts'
import { moveOff } from '../control/volumes/moving-off.ts'

/** What the guest asks: that its Pods move away, and when they have, that it is forgotten. */
interface Question {
  readonly step: 'drain' | 'forget'
  /** Leave also with data that nobody else has. */
  readonly force?: boolean
}

interface Answer {
  /** Volumes that keep it from leaving. */
  readonly claims: readonly string[]
  /** Pods are still on their way out. */
  readonly busy: boolean
}

const topic = 'guest-leaves'
const movesTopic = 'guest-moves-volumes'
const drainTopic = 'guest-drains'
const done: Answer = { claims: [], busy: false }

/** What a full peer does for guests that leave: the answer to a question, undefined when it is about something else. */
export function guestFarewells(
  client: Client,
  manage: RemovalDeps,
): (from: PeerId, frame: Uint8Array) => Promise<Uint8Array | undefined> {
  const take = async (name: string, { step, force }: Question): Promise<Answer> => {
    if (step === 'forget') {
      await forgetNode(client, name)
      // Another full peer may have been asked at the same time.
      await removePeer(manage, name).catch((error: unknown) => {
        if (!peerUnknown.is(error)) throw error
      })
      return done
    }
    if (!(await isClosed(client, name))) {
      const claims = force === true ? [] : await claimsAt(client, name)
      if (claims.length > 0) return { claims, busy: false }
      await closeNode(client, name)
    }
    return { claims: [], busy: await hasLeavingPods(client, name) }
  }
  return async (from, frame) => {
    const question = parseObject(frame)
    if (question === undefined || ![topic, movesTopic, drainTopic].some((one) => one === question['what']))
      return undefined
    const asker = readPeers(manage.store).find(({ peer }) => peer === from)
    if (question['what'] === drainTopic) {
      const request = readFields(drainFields, (name) => fieldOf(question['request'], name))
      const report = asker?.role === 'guest' ? await takeDrainStep(client, manage.clock, asker.name, request) : {}
      return Buffer.from(JSON.stringify(report))
    }
    if (question['what'] === movesTopic) {
      const moves =
        asker?.role === 'guest'
          ? await moveOff({ client, store: manage.store }, asker.name, question['begins'] === true)
          : {}
      return Buffer.from(JSON.stringify(moves))
    }
    // Who is in the table no more has left.
    const answer =
      asker?.role === 'guest'
        ? await take(asker.name, {
            step: question['step'] === 'forget' ? 'forget' : 'drain',
            force: question['force'] === true,
          })
        : done
    return Buffer.from(JSON.stringify(answer))
  }
}

export interface LeavingGuest {
  readonly peer: Pick<Peer, 'askFullPeer' | 'removed' | 'identity'>
  readonly kubelet: Pick<Kubelet, 'dismiss' | 'stop'>
  readonly clock: Clock
}

/**
 * Has a full peer move the guest's volumes to others. An older one does not answer that: leaving then says what is in
 * its way. Throws SHOAL_NO_FULL_PEER.
 */
export async function moveOffGuest(peer: LeavingGuest['peer'], begins: boolean): Promise<MovesReport> {
  const reply = peer.removed()
    ? undefined
    : await peer.askFullPeer(Buffer.from(JSON.stringify({ what: movesTopic, begins })))
  if (reply !== undefined && !('frame' in reply) && !begins) throw noFullPeer.make({ why: reply.why })
  const answer = reply !== undefined && 'frame' in reply ? parseObject(reply.frame) : undefined
  return { moving: strings(answer?.['moving']), failed: strings(answer?.['failed']) }
}

/** Has a full peer take one step of the guest's drain. Throws SHOAL_NO_FULL_PEER. */
export async function drainGuest(peer: Pick<Peer, 'askFullPeer'>, request: DrainRequest): Promise<DrainReport> {
  const reply = await peer.askFullPeer(Buffer.from(JSON.stringify({ what: drainTopic, request })))
  if (!('frame' in reply)) throw noFullPeer.make({ why: reply.why })
  const report = parseObject(reply.frame)
  // An older full peer cannot read the question, and ends the Pods when the guest leaves.
  if (report === undefined && request.step !== 'check')
    throw noFullPeer.make({ why: 'the node that responded runs an older version' })
  return report ?? {}
}

/** Has the guest drained and forgotten. Throws SHOAL_PEER_HOLDS_VOLUMES, SHOAL_NO_FULL_PEER. */
export async function leaveAsGuest({ peer, kubelet, clock }: LeavingGuest, isForced: boolean): Promise<void> {
  const ask = async (question: Question): Promise<Answer> => {
    const reply = await peer.askFullPeer(Buffer.from(JSON.stringify({ what: topic, ...question })))
    // Whoever was removed is heard no more.
    if (peer.removed()) return done
    if (!('frame' in reply)) throw noFullPeer.make({ why: reply.why })
    const answer = parseObject(reply.frame)
    return { claims: strings(answer?.['claims']), busy: answer?.['busy'] === true }
  }
  const deadlineMs = clock.bootMs() + drainTimeoutMs
  for (let busy = !peer.removed(); busy && clock.bootMs() < deadlineMs;) {
    const answer = await ask({ step: 'drain', force: isForced })
    if (answer.claims.length > 0) throw peerHoldsVolumes.make({ peer: peer.identity.file.name, claims: answer.claims })
    busy = answer.busy
    if (busy) await delay(clock, drainPollMs)
  }
  await endRest(kubelet, clock)
  // Its kubelet would make the Node anew.
  await kubelet.stop()
  const endMs = clock.bootMs() + forgottenWithinMs
  for (let known = peer.removed(); !known;) {
    try {
      await ask({ step: 'forget' })
      known = true
    } catch (error) {
      // The answer may have been lost with the removal, of which it hears in a moment.
      if (!noFullPeer.is(error) || clock.bootMs() >= endMs) throw error
      await delay(clock, drainPollMs)
      known = peer.removed()
    }
  }
}
