// Chooses the services that do not get `dns`, `host-gateway` and unsafe sysctls in this deployment: those that would
// restart only for their sake, and all that lack them while some node would not honour them.
import { ifOutOfReach } from '../../client/errors.ts'
import { nodes } from '../../client/resource-types.ts'
import { imagesPath, platformsName } from '../../images/model/upload.ts'
import { stringsIn } from '../../objects/access.ts'
import { networkSettingsFeature } from '../../objects/docker/network-settings.ts'
import type { Project } from '../compose/types.ts'
import { convert } from '../convert/convert.ts'
import { networkSettingsAnnotation } from '../convert/docker/network-settings.ts'
import { objectName } from '../convert/names.ts'
import { byService } from '../convert/sidecars/views.ts'
import type { ConvertOptions, Postponement } from '../convert/types.ts'
import { serviceOf } from '../rollout/kinds.ts'
import { asJson } from '../rollout/plan.ts'
import type { Session } from '../rollout/session.ts'
import { unchangedServices } from './deployed.ts'

type Postponed = ReadonlyMap<string, Postponement>

const all = (services: Iterable<string>, reason: Postponement): Postponed =>
  new Map([...services].map((name) => [name, reason]))

/** Whether some node does not declare the feature. True also if the user cannot find out. */
export async function hasOlderNodes(
  { client, namespace }: Pick<Session, 'client' | 'namespace'>,
  feature: string,
): Promise<boolean> {
  const listed = await client.resource(nodes).list({}).catch(ifOutOfReach(undefined))
  if (listed === undefined) {
    const path = `${imagesPath(namespace)}/${platformsName}`
    const platforms = await client.transport.send({ method: 'GET', path }).catch(ifOutOfReach(undefined))
    return !stringsIn(asJson(platforms), 'features').includes(feature)
  }
  const kubelets = listed.items.filter(({ status }) => status?.nodeInfo !== undefined)
  return kubelets.some(({ status }) => status?.declaredFeatures?.includes(feature) !== true)
}

/** `options` have the images as they are deployed. `isRestarted`: whether the user asks for a service's restart. */
export async function postponedServices(
  session: Session,
  project: Project,
  options: ConvertOptions,
  isRestarted: (service: string) => boolean,
): Promise<Postponed> {
  const live = options.live ?? []
  const applied = live
    .flatMap(byService)
    .filter(({ metadata }) => metadata.annotations?.[networkSettingsAnnotation] !== undefined)
  const lacking = project.services
    .map(({ name }) => name)
    .filter((name) => !applied.some((object) => serviceOf(object) === objectName(name)))
  if (lacking.length === 0) return new Map()
  if (await hasOlderNodes(session, networkSettingsFeature)) return all(lacking, 'olderNodes')
  const candidates = all(
    lacking.filter((name) => !isRestarted(name)),
    'unchanged',
  )
  if (live.length === 0 || candidates.size === 0) return new Map()
  const { workloads } = convert(project, { ...options, postponed: candidates })
  const compared = workloads.filter(({ service }) => candidates.has(service))
  return all(await unchangedServices(session, compared, live), 'unchanged')
}
