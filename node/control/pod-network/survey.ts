// Collects the open ports of the nodes for `shoal doctor`. Each node reads its own, and tells only trusted members.
import { gunzipSync, gzipSync } from 'node:zlib'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isTrusted } from '../../../protocol/base/roles.ts'
import { messageOf } from '../../base/errors.ts'
import type { NodeExposure, OpenPort } from '../../base/findings/exposure.ts'
import type { Network } from '../../network/network.ts'
import { isObject, type Json, parseObject, strings } from '../../peer/records.ts'
import type { CheckDeps } from './types.ts'

/** What the survey needs of the daemon. A witness has no network. */
export interface SurveyDeps extends Pick<CheckDeps, 'peer'> {
  readonly network?: Pick<Network, 'served'>
}

const question = { what: 'open-ports' }
const maxOutputLength = 8 * 1024 * 1024
const textMaxChars = 500

/** The list is compressed, so that ranges of published ports fit into one frame. */
async function ownAnswer({ peer, network }: SurveyDeps): Promise<Json> {
  const served = network?.served()
  if (network !== undefined && served === undefined) return { refused: 'its Pod network is not up' }
  const self = peer.peers().find((record) => record.peer === peer.peerId)
  try {
    const { readOpenPorts } = await import('../exposure/reading.ts')
    const ports = await readOpenPorts(self?.name ?? '', served)
    return { ports: gzipSync(JSON.stringify(ports)).toString('base64') }
  } catch (error) {
    return { refused: messageOf(error) }
  }
}

/** Answers another node's question; undefined if it is about something else. */
export async function answerSurvey(deps: SurveyDeps, from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined> {
  if (parseObject(frame)?.['what'] !== question.what) return undefined
  const mayAsk = deps.peer.peers().some((record) => record.peer === from && isTrusted(record))
  return Buffer.from(JSON.stringify(mayAsk ? await ownAnswer(deps) : { refused: 'it tells only trusted nodes' }))
}

/** A guest may answer anything, and the text is printed on a terminal. */
const printable = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, textMaxChars).replaceAll(/\p{C}/gu, ' ') : ''

const portIn = ({ port, family, network, only, project, openedBy }: Json): OpenPort => ({
  port: printable(port),
  family: family === 'IPv6' ? family : 'IPv4',
  network: network === 'LAN' ? network : 'Internet',
  only: strings(only).map(printable),
  project: printable(project),
  openedBy: printable(openedBy),
})

function exposureIn(node: string, { ports, refused }: Json): NodeExposure {
  if (typeof ports !== 'string') return { node, unchecked: printable(refused) }
  try {
    const listed: unknown[] = JSON.parse(gunzipSync(Buffer.from(ports, 'base64'), { maxOutputLength }).toString())
    return { node, ports: listed.filter(isObject).map(portIn) }
  } catch (error) {
    return { node, unchecked: `its answer is not valid: ${printable(messageOf(error))}` }
  }
}

/** Of the nodes that `shoal doctor` examines. A guest or a witness lists only its own. */
export async function surveyExposure(deps: SurveyDeps): Promise<readonly NodeExposure[]> {
  const { peer } = deps
  const { askOther } = await import('./check.ts')
  const self = peer.peers().find((record) => record.peer === peer.peerId)
  if (self === undefined) return []
  const others = isTrusted(self) ? peer.survivors.examined().asked : []
  return Promise.all(
    [self, ...others].map(async (to) => {
      const answer = to === self ? ownAnswer(deps) : askOther(deps, to, question, '0.2.0 or older')
      return exposureIn(to.name, await answer)
    }),
  )
}
