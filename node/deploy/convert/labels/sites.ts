// The sites of the services that name their hosts in labels, as far as the owner has agreed to serve those. Pure.
import { Findings } from '../../compose/findings.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import type { WebSite } from '../network/types.ts'
import { faultOf, isGuard } from './handling.ts'
import { isDockerProxy } from './other-proxies.ts'
import { isUsualEntryPoint, notFound, planRoutes } from './routes.ts'
import type { Backend, LabelRoute, OfferedRoute } from './types.ts'

type Sites = ReadonlyMap<string, WebSite>

/** The host and the path of a route, for people. */
export const urlOf = ({ host, path }: Pick<LabelRoute, 'host' | 'path'>): string => (path === '/' ? host : host + path)

/** Without a port in its labels, Traefik takes the lowest that the container exposes. */
export function portOf({ service, port }: Backend, { options }: Converting): number | undefined {
  const written = [...service.ports, ...service.expose, ...service.imagePorts]
  const ofImage = options.imageConfigs?.get(service.name)?.exposedPorts ?? []
  const all = [
    ...written.filter(({ protocol }) => protocol === 'tcp').map(({ target }) => target),
    ...ofImage.filter((text) => /^\d+\/tcp$/.test(text)).map((text) => Number.parseInt(text, 10)),
  ]
  return port ?? (all.length === 0 ? undefined : Math.min(...all))
}

function withPassword(route: LabelRoute): LabelRoute {
  const users = route.backend.service.site?.users
  return users === undefined ? route : { ...route, steps: [...route.steps, { name: 'x-shoal.basic_auth', users }] }
}

function offerOf(route: LabelRoute): OfferedRoute {
  const { host, path, schemes, backend, steps, entryPoints } = route
  const guards = steps.filter(isGuard).map(({ name }) => name)
  return {
    host,
    path,
    schemes,
    service: backend.service.name,
    isClosed: faultOf(steps) !== undefined,
    guards: backend.service.allow === undefined ? guards : [...guards, 'x-shoal.allow'],
    entryPoints: entryPoints.some(isUsualEntryPoint) ? [] : entryPoints,
  }
}

function siteOf(service: Service, routes: readonly LabelRoute[], converting: Converting): WebSite {
  const working = routes.filter(({ steps }) => faultOf(steps) === undefined)
  const backends = [...working, ...routes].map(({ backend }) => backend)
  const ports = backends.map((backend) => portOf(backend, converting))
  if (ports.includes(undefined) && !converting.awaitsImages)
    converting.findings.warn(service.at(), 'lists no port, so 80 is taken; name its HTTP port in `expose`')
  const [port = 80, ...otherPorts] = new Set(ports.map((one) => one ?? 80))
  return {
    hosts: [...new Set(routes.map(({ host }) => host))],
    paths: routes.map(({ path }) => path),
    port,
    isPortGuessed: backends[0]?.port === undefined,
    otherPorts,
    routes,
    isGuarded: routes.some(({ host, steps }) => {
      const isLimited = converting.options.routes?.get(host) !== undefined
      return isLimited || steps.some(isGuard) || faultOf(steps) !== undefined
    }),
  }
}

/** The routes of the services that have no host by `x-shoal.host` or `--host`. `named` are the sites of the others. */
function routesBeside(named: Sites, converting: Converting, findings: Findings): readonly LabelRoute[] {
  const { project } = converting
  if (project.source !== 'compose') return []
  const services = project.services.filter(({ name, deploy }) => !named.has(name) && deploy.schedule === undefined)
  const isTaken = ({ host, path }: LabelRoute): boolean =>
    named.values().some(({ hosts, paths }) => hosts.includes(host) && paths.includes(path))
  const routes = planRoutes(services, converting, findings)
  for (const route of routes.filter(isTaken))
    findings.warn(route.origin, `is left out: another service has ${urlOf(route)}`)
  return routes.filter((route) => !isTaken(route)).map(withPassword)
}

/** All that the labels would serve. */
export function offersBeside(named: Sites, converting: Converting): readonly OfferedRoute[] {
  const routes = routesBeside(named, converting, new Findings())
  return routes.filter(({ steps }) => !steps.includes(notFound)).map(offerOf)
}

/** The sites by the names of their services. */
export function planLabelSites(named: Sites, converting: Converting): Sites {
  const { project, options, findings } = converting
  for (const service of project.source === 'compose' ? project.services.filter(isDockerProxy) : []) {
    const reason = "Shoal's Ingress serves the hosts in the labels of each project"
    findings.warn(service.at(), `is no longer needed: ${reason}. Remove this service`)
  }
  const ofLabels = new Findings()
  const offered = routesBeside(named, converting, ofLabels)
  const served = offered.filter(({ host }) => options.routes?.has(host) ?? true)
  if (served.length > 0 || offered.length === 0) for (const one of ofLabels.warnings) findings.warn(one, one.text)
  for (const route of served) {
    const fault = faultOf(route.steps)
    if (fault !== undefined) findings.warn(route.origin, `${urlOf(route)} is closed (503): ${fault}`)
  }
  const byService = Map.groupBy(served, ({ backend }) => backend.service)
  return new Map([...byService].map(([service, own]) => [service.name, siteOf(service, own, converting)]))
}
