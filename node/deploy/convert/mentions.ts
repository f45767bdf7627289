// What the other services of a project say about one. A compose file need not list who listens where, but their
// settings often show it.
import type { Project, Service } from '../compose/types.ts'

/**
 * The texts in which a service may say how it reaches others: variables, its command, and the files that it is given.
 */
function settingsOf(service: Service, project: Project): readonly string[] {
  const bound = service.mounts.flatMap(({ source = '' }) => {
    const found = project.bound.get(source)
    return found?.kind === 'file' || found?.kind === 'folder' ? found.files : []
  })
  const configs = service.configs.flatMap(({ source }) => project.configs.get(source)?.file ?? [])
  const files = [...bound, ...configs].map(({ bytes }) => Buffer.from(bytes).toString())
  return [...service.environment.map(({ value }) => value), ...(service.command ?? []), ...files]
}

function settingsOfOthers(service: Service, project: Project): readonly string[] {
  return project.services.filter((other) => other.name !== service.name).flatMap((other) => settingsOf(other, project))
}

/** Whether a name or an address stands in the settings of the service. */
export function mentions(service: Service, word: string, project: Project): boolean {
  return settingsOf(service, project).some((text) => text.includes(word) && text.split(/[^\w.-]+/).includes(word))
}

/** The names that Docker Compose generates for a service's container. */
export function generatedNames({ name, networks, deploy }: Service, project: Project): readonly string[] {
  const ofContainer = (deploy.replicas ?? 1) > 1 ? [] : [`${project.name}-${name}-1`, `${project.name}_${name}_1`]
  const onNetworks = networks.map((key) => {
    const network = project.networks.get(key)
    const isNamed = network !== undefined && (network.hasOwnName || network.external)
    return isNamed ? `${name}.${network.name}` : `${name}.${project.name}_${key}`
  })
  return [...ofContainer, ...onNetworks]
}

/** All names and addresses in the settings of the project. */
export function mentionedWords(project: Project): ReadonlySet<string> {
  const texts = new Set(project.services.flatMap((service) => settingsOf(service, project)))
  return new Set([...texts].flatMap((text) => text.split(/[^\w.-]+/)))
}

/** Whether the name of the service stands in the settings of another. */
export function isMentioned(service: Service, project: Project): boolean {
  return settingsOfOthers(service, project).some((text) => text.split(/[^\w.-]+/).includes(service.name))
}

const hostAndPort = /(?:(?:https?|wss?|grpc):\/\/|@|(?:server|_pass|_proxy) )([\w.-]{1,253}):(\d{1,5})(?![\w@])/g

/**
 * The one port at which the others say that they reach the service, as in `http://api:8000` or nginx's
 * `server api:8000`.
 */
export function mentionedPort(service: Service, project: Project): number | undefined {
  const found = settingsOfOthers(service, project).flatMap((text) => [...text.matchAll(hostAndPort)])
  const ports = new Set(found.filter(([, name]) => name === service.name).map(([, , port]) => Number(port)))
  const [only = 0] = ports
  return ports.size === 1 && only >= 1 && only <= 65_535 ? only : undefined
}
