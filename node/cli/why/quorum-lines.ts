// The lines with which `shoal why` begins when there is no quorum: who is missing, what has stopped, and the remedy.
import { broken, type Finding } from '../../base/findings/finding.ts'
import type { Client } from '../../client/client.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import { noQuorumEffect } from '../../objects/no-quorum.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { shortDuration } from '../../objects/times.ts'
import { needsLease } from '../../objects/unique-pods.ts'
import { kinds } from '../../why/kinds.ts'
import { listed } from '../../why/words.ts'
import { ifThere, type World } from '../../why/world.ts'
import { explainsQuorum, type HistoryAnswer, isForked } from '../history/why-lines.ts'
import { plainLine } from '../pod-words.ts'
import { fetchDocument, ifRefused } from '../../why/reading/explaining.ts'
import { explained } from './reading.ts'

/** None for a user who may not see the peers. */
async function missingMachines(client: Client): Promise<readonly string[]> {
  const peers = objectsIn(await fetchDocument(client, '/shoal/peers').catch(ifRefused({})), 'peers')
  const silent = peers.filter((peer) => ['suspect', 'dead'].includes(stringIn(peer, 'state')))
  return silent.map((peer) => stringIn(peer, 'name'))
}

function leasedPods(world: World): readonly string[] {
  return world
    .surveyed(kinds.pods)
    .filter(isPodActive)
    .flatMap((pod) => {
      const { namespace = '', name } = pod.metadata
      const node = pod.spec?.nodeName
      const isLeased = needsLease(pod, (claim) => ifThere(world.get(kinds.claims, namespace, claim)))
      return isLeased && node !== undefined ? [`${namespace}/${name} on ${node}`] : []
    })
}

/** The one line that needs no further request. */
export const noQuorumLine = (ageMs: number): string =>
  `There is no quorum at the node that answers. Its state is about ${shortDuration(ageMs)} old.`

const noQuorumRemedies = [
  'Bring the missing nodes back, or restore their connection; `shoal doctor` says more.',
  'Only if they are lost for good: `shoal recover`.',
]

/** The same as a finding. */
export const noQuorumFinding = (ageMs: number): Finding => ({
  ...broken('no-quorum', noQuorumLine(ageMs), noQuorumRemedies.join(' ')),
  subjects: [],
  dependsOn: [],
})

const forkEffect =
  'Nothing can be changed on its side of the fork, and its Pods that need a lease stop. ' +
  'A side with a quorum still accepts writes.'

/**
 * What stands below that line. Pods are looked for in `namespace`; an empty name is all of them. `history` may have
 * another cause than missing nodes, with its own remedy.
 */
export async function noQuorumDetails(
  client: Client,
  namespace: string,
  history: HistoryAnswer = { findings: [] },
): Promise<readonly string[]> {
  const missing = await missingMachines(client)
  const leased = await explained(client, (world) => leasedPods(world.surveying([namespace])))
  return [
    ...(missing.length === 0 ? [] : [`It does not reach ${listed(missing)}.`]),
    isForked(history) ? forkEffect : noQuorumEffect,
    ...(leased.length === 0 ? [] : [`These stop unless their own node reaches a quorum: ${listed(leased)}.`]),
    ...(explainsQuorum(history) ? [] : noQuorumRemedies),
  ].map((line) => plainLine(`  ${line}`))
}
