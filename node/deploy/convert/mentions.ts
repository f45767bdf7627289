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
  return project.services.filter((other) => other !== service).flatMap((other) => settingsOf(other, project))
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
  const mentions = settingsOfOthers(service, project).flatMap((text) => [...text.matchAll(hostAndPort)])
  const ports = new Set(mentions.filter(([, name]) => name === service.name).map(([, , port]) => Number(port)))
  const [only = 0] = ports
  return ports.size === 1 && only >= 1 && only <= 65_535 ? only : undefined
}
