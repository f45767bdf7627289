// Writes one Ingress for each route from labels. Its name follows from its host and path, so a route stays in its
// Ingress when routers are renamed. Pure.
import { closedAnnotation, middlewaresAnnotation } from '../../../ingress/model/ingress/middlewares.ts'
import { allowText } from '../../compose/service/allowed.ts'
import type { Allowed } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { hashOf, objectName, unlessBlank, unlessEmpty } from '../names.ts'
import { ingressAnnotations } from '../network/allow.ts'
import { addIngress, passwordAnnotations } from '../network/ingresses.ts'
import type { WebSite } from '../network/types.ts'
import type { ServedHost } from '../types.ts'
import { faultOf, handlingOf } from './handling.ts'
import { nginxAnnotations } from './middlewares.ts'
import { noAcme } from './other-proxies.ts'
import { portOf } from './sites.ts'
import { type LabelRoute, routesAnnotation, type Texts } from './types.ts'

/** For the proxies of other clusters, which do not know Shoal's annotations. */
const nobody = nginxAnnotations({ 'denylist-source-range': '0.0.0.0/0,::/0' })

/** A client must pass all limits. Only the Ingress' own allowlist can admit the site, so that limit goes there. */
function splitLimits(limits: readonly Allowed[]): { readonly own: Allowed | undefined; readonly lists: string[] } {
  const withSite = limits.filter(({ site }) => site)
  const lists = limits.filter(({ site }) => !site)
  const common = withSite[0]?.ranges.filter((range) => withSite.every(({ ranges }) => ranges.includes(range)))
  const own = common === undefined ? lists.shift() : { site: true, ranges: common }
  return { own, lists: lists.map(({ ranges }) => ranges.join()) }
}

const isTextPrefix = ({ kind, path }: LabelRoute): boolean => kind === 'prefix' && path !== '/'

function annotationsOf(route: LabelRoute, converting: Converting): Texts {
  const { host, steps, schemes, backend } = route
  const { service } = backend
  const fault = faultOf(steps)
  const handling = handlingOf(fault === undefined ? steps : [])
  const chosen = converting.options.routes?.get(host)
  const listed = (handling.middlewares.allowlists ?? []).map((list) => ({ site: false, ranges: list.split(',') }))
  const { own, lists } = splitLimits([chosen ?? [], service.allow ?? [], listed].flat())
  const middlewares = unlessBlank({
    ...handling.middlewares,
    allowlists: unlessEmpty(lists),
    textPrefixes: isTextPrefix(route) || undefined,
  })
  return {
    [routesAnnotation]: allowText(chosen),
    ...backend.annotations,
    ...handling.annotations,
    ...service.site?.annotations,
    ...passwordAnnotations(service, handling.users, converting),
    ...ingressAnnotations(own),
    ...(schemes === 'https' ? nginxAnnotations({ 'force-ssl-redirect': 'true' }) : {}),
    ...(schemes === 'http' ? noAcme : {}),
    ...(middlewares === undefined ? {} : { [middlewaresAnnotation]: JSON.stringify(middlewares) }),
    ...(fault === undefined ? {} : { [closedAnnotation]: fault }),
    ...(fault !== undefined || middlewares?.notFound === true ? nobody : {}),
  }
}

/** Narrow routes are written first, so that a wider one never serves their paths without their guards. */
export function addLabelIngresses({ routes = [], port }: WebSite, converting: Converting): readonly ServedHost[] {
  const served = routes.toReversed().flatMap((route) => {
    const { host, kind, path, backend } = route
    const own = portOf(backend, converting) ?? 80
    const pathType = kind === 'exact' ? 'Exact' : isTextPrefix(route) ? 'ImplementationSpecific' : 'Prefix'
    const ingress = {
      name: `${objectName(backend.service.name)}-${hashOf([host, kind, path])}`,
      hosts: [host],
      paths: [path],
      pathType,
      otherPort: own === port ? undefined : own,
      annotations: annotationsOf(route, converting),
    }
    return addIngress(backend.service, ingress, converting)
  })
  return served.toReversed()
}
