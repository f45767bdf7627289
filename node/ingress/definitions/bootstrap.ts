// What every cluster gets of Gateway API: its definitions and the GatewayClass `shoal`. A cluster that got the
// definitions of an earlier release gets those of this one, as far as people have not replaced or removed them. The
// schemas are loaded only to be written.
import type { Transport } from '../../client/types.ts'
import { stringIn } from '../../objects/access.ts'
import { gatewayGroup, gatewayRelease, ownGatewayClass, ownGatewayController } from '../model/gateway/names.ts'
import {
  addDefinition,
  bootstrapKinds,
  findDefinition,
  isUntouched,
  readMark,
  replaceDefinition,
  writeMark,
} from '../../apiserver/bundled-kinds.ts'

/** On the namespace kube-system: the release whose definitions the cluster has had. */
export const gatewayAnnotation = 'shoal.dev/gateway-api'

/** The release, and a number that is raised whenever Shoal's definitions of it change. */
const revision = `${gatewayRelease}-2`

const manager = 'shoal-gateway-api'

const ownClass = {
  path: `/apis/${gatewayGroup}/v1/gatewayclasses`,
  object: {
    apiVersion: `${gatewayGroup}/v1`,
    kind: 'GatewayClass',
    metadata: { name: ownGatewayClass },
    spec: { controllerName: ownGatewayController, description: 'Every peer serves it, as it does Ingress' },
  },
}

/** Whether a cluster with this mark has had the release. Clusters that got the first definitions are marked `made`. */
function hasHad(mark: string, release: string): boolean {
  const numbers = (text: string): readonly number[] => text.match(/\d+/g)?.map(Number) ?? []
  const had = numbers(mark)
  const difference = numbers(release)
    .map((part, at) => (had[at] ?? 0) - part)
    .find((one) => one !== 0)
  return (difference ?? 0) >= 0
}

/** Makes what is missing, unless that was done before. False: the kinds are not served yet, so call it again soon. */
export async function bootstrapGatewayApi(transport: Transport, signal?: AbortSignal): Promise<boolean> {
  if ((await readMark(transport, gatewayAnnotation, signal)) !== undefined) return true
  const { gatewayDefinitions: definitions } = await import('./definitions.ts')
  return bootstrapKinds(
    transport,
    { annotation: gatewayAnnotation, mark: revision, manager, definitions, objects: [ownClass] },
    signal,
  )
}

/**
 * Brings Shoal's own definitions up to this release. `isAgreed` says that every peer serves its kinds; until then it
 * answers false, so call it again later.
 */
export async function upgradeGatewayApi(
  transport: Transport,
  isAgreed: boolean,
  signal?: AbortSignal,
): Promise<boolean> {
  const mark = await readMark(transport, gatewayAnnotation, signal)
  if (mark === undefined || hasHad(mark, revision)) return true
  if (!isAgreed) return false
  // Whoever replaced or removed this one manages Gateway API themselves, and gets no kinds of another release beside
  // theirs.
  if (isUntouched(await findDefinition(transport, `gateways.${gatewayGroup}`, signal), manager))
    await upgradeDefinitions(transport, mark, signal)
  await writeMark(transport, gatewayAnnotation, revision, signal)
  return true
}

async function upgradeDefinitions(transport: Transport, mark: string, signal: AbortSignal | undefined): Promise<void> {
  const { gatewayDefinitions, laterDefinitions } = await import('./definitions.ts')
  for (const definition of gatewayDefinitions) {
    const name = stringIn(definition, 'metadata', 'name')
    const found = await findDefinition(transport, name, signal)
    const since = laterDefinitions.get(name)
    if (found === undefined && since !== undefined && !hasHad(mark, since))
      await addDefinition(transport, manager, definition, signal)
    if (found !== undefined && isUntouched(found, manager))
      await replaceDefinition(transport, manager, found, definition, signal)
  }
}
