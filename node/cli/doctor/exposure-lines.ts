// The table of open ports that `shoal doctor` prints. Pure.
import type { NodeExposure, OpenPort } from '../../base/findings/exposure.ts'
import { table } from '../table.ts'

function clientsOf({ network, only }: OpenPort): string {
  return only.length === 0 ? network : `only ${only.join(', ')}`
}

/** One row for both families. Where they differ, it names them. */
function rowsOf(node: string, ports: readonly OpenPort[]): readonly (readonly string[])[] {
  const familyCount = new Set(ports.map(({ family }) => family)).size
  const groups = Map.groupBy(ports, ({ port, project, openedBy }) => [port, project || '-', openedBy].join('\n'))
  return [...groups].map(([key, same]) => {
    const clients = [...Map.groupBy(same, clientsOf)].map(([text, some]) => {
      const families = [...new Set(some.map(({ family }) => family))]
      return families.length === familyCount ? text : `${text} (${families.join()})`
    })
    return [node, ...key.split('\n'), clients.join('; ')]
  })
}

/** Nodes that were not checked come first. */
export function exposureLines(exposure: readonly NodeExposure[]): readonly string[] {
  const rows = exposure.flatMap((one) => ('ports' in one ? rowsOf(one.node, one.ports) : []))
  return [
    "open ports (a router or a provider's firewall can block or forward more):",
    ...exposure.flatMap((one) => ('unchecked' in one ? [`unknown on ${one.node}: ${one.unchecked}`] : [])),
    ...table([['NODE', 'PORT', 'PROJECT', 'OPENED BY', 'OPEN TO'], ...rows]),
  ]
}
