// Reads `network_mode: service:NAME` and `container:NAME`: which service's network another one uses.
import type { Field } from '../field.ts'
import type { Service } from '../types.ts'
import { declared, type Reading } from './reading.ts'

/** Docker rejects these beside such a mode: they belong to whoever owns the network. */
const ownersKeys = ['ports', 'hostname', 'extra_hosts', 'dns']

/** Whether a value of `network_mode` names another container. */
export const namesContainer = (mode: string): boolean => /^(service|container):/.test(mode)

/** Docker Compose calls a container PROJECT-SERVICE-1, unless it has a `container_name`. */
function serviceWithContainer(name: string, active: ReadonlyMap<string, Field>, project: string): string | undefined {
  const namesOf = (service: string, field: Field): readonly (string | undefined)[] => [
    field.get('container_name').text(),
    `${project}-${service}-1`,
    `${project}_${service}_1`,
  ]
  const byContainer = [...active].find(([service, field]) => namesOf(service, field).includes(name))
  return byContainer?.[0] ?? (active.has(name) ? name : undefined)
}

/** The service that `network_mode` names, if any. A container outside the project is refused. */
export function networkLender(
  service: Field,
  active: ReadonlyMap<string, Field>,
  project: string,
  reading: Reading,
): string | undefined {
  const field = service.get('network_mode')
  const [, kind, name = ''] = /^(service|container):(.*)$/s.exec(field.text() ?? '') ?? []
  if (kind === undefined) return undefined
  if (kind === 'service') declared(reading, 'services', name, field)
  const lender = kind === 'service' ? name : serviceWithContainer(name, active, project)
  if (lender === undefined) {
    const remedy = 'move both services into one project, and write service:NAME'
    reading.findings.refuse(field.origin, `${name} is not a container of this project; ${remedy}`)
    return undefined
  }
  if (service.get('networks').entries().length > 0)
    throw service.get('networks').mistake('cannot go together with network_mode')
  for (const key of ownersKeys.map((each) => service.get(each))) {
    const isEmptyList = key.tree?.kind === 'list' && key.items().length === 0
    if (key.isSet && !isEmptyList)
      reading.findings.refuse(key.origin, `cannot go together with network_mode, as in Docker; set it on ${lender}`)
  }
  for (const key of ['dns_search', 'dns_opt'].map((each) => service.get(each)))
    if (key.isSet) reading.findings.warn(key.origin, `has no effect with network_mode; set it on ${lender}`)
  return lender
}

/** The service in the network of `lender`, which may itself use that of a third one. */
export function inNetworkOf(service: Service, lender: Service | undefined): Service {
  if (lender === undefined) return service
  const { networks, networkMode, sidecar = lender.name } = lender
  return { ...service, sidecar, networks, networkMode }
}
