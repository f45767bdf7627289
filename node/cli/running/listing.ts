// `shoal ls` and `shoal ps`. Both need only the rights of the role `view`.
import { ingresses, namespaces } from '../../client/resource-types.ts'
import { managerLabel } from '../../deploy/convert/types.ts'
import { historyUnreadable } from '../../deploy/history/errors.ts'
import { readRecord } from '../../deploy/history/store.ts'
import { type ProjectPlace, readPods, readServices, selectServices } from '../../deploy/operating/services.ts'
import { inProjectTerms } from '../../deploy/project-words.ts'
import { manager, projectOf } from '../../deploy/rollout/kinds.ts'
import { isPodActive, isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { emptyRecord, originText, shortImage } from '../../objects/pods/project-record.ts'
import { keepCompiledCode } from '../../platform/linked/kept-code.ts'
import { withConnection } from '../deploying/connection.ts'
import { badArgument } from '../errors.ts'
import { plainLine } from '../pod-words.ts'
import { table } from '../table.ts'
import type { CliContext } from '../verb.ts'
import { containerRows, containerStates } from './containers.ts'
import type { LsFlags, PsFlags } from './flags.ts'
import { withProject } from './project.ts'

const projectColumns = ['Name', 'Status', 'Revision', 'Hosts', 'Source'] as const
const containerColumns = ['Name', 'Service', 'Status', 'Restarts', 'Node', 'Ports', 'Image'] as const

function wantsJson({ format = 'table' }: LsFlags): boolean {
  if (format !== 'table' && format !== 'json')
    throw badArgument.make({ argument: `--format ${format}`, expected: 'table or json; templates are not supported' })
  return format === 'json'
}

/** The values of `--filter KEY=VALUE`. */
function filterValues(flags: LsFlags, key: string): readonly string[] {
  return (flags.filter ?? []).map((filter) => {
    if (!filter.startsWith(`${key}=`))
      throw badArgument.make({ argument: `--filter ${filter}`, expected: `${key}=VALUE` })
    return filter.slice(key.length + 1)
  })
}

function tableOf<Key extends string>(
  columns: readonly Key[],
  rows: readonly Record<Key, string | number>[],
): readonly string[] {
  const cells = rows.map((row) => columns.map((column) => plainLine(String(row[column])) || '-'))
  return table([columns.map((column) => column.toUpperCase()), ...cells])
}

async function projectRow(
  place: ProjectPlace,
  nowMs: number,
): Promise<Record<(typeof projectColumns)[number], string>> {
  const { client, namespace } = place
  const [services, pods, routes, { source, revisions }] = await Promise.all([
    readServices(place),
    readPods(place),
    client.resource(ingresses).list({ namespace }),
    // One damaged record must not hide the other projects. `shoal history` reports it.
    readRecord(place).catch((error: unknown) => {
      if (!historyUnreadable.is(error)) throw error
      return emptyRecord
    }),
  ])
  const byState = Map.groupBy(containerRows(services, pods.filter(isPodActive), nowMs), ({ State }) => State)
  const counts = [...byState].map(([state, rows]) => `${state}(${rows.length})`)
  return {
    Name: namespace,
    Status: services.length === 0 ? 'removed' : counts.toSorted().join(', ') || 'exited',
    Revision: String(revisions.at(-1)?.number ?? ''),
    Hosts: routes.items
      .flatMap(({ spec }) => spec?.rules ?? [])
      .flatMap(({ host }) => host ?? [])
      .join(', '),
    Source: source === undefined ? '' : originText(source.origin),
  }
}

/** Answers the exit status. */
export function runLs(context: CliContext, flags: LsFlags): Promise<number> {
  const isJson = wantsJson(flags)
  const parts = filterValues(flags, 'name')
  return withConnection(context, flags, async ({ client, clock }) => {
    const { items } = await client.resource(namespaces).list({ labelSelector: `${managerLabel}=${manager}` })
    const rows = []
    for (const item of items) {
      const namespace = item.metadata.name ?? ''
      const project = projectOf(item)
      if (project === undefined || (parts.length > 0 && !parts.some((part) => namespace.includes(part)))) continue
      const row = await projectRow({ client, namespace, project }, clock.wallMs())
      if (flags.all === true || row.Status !== 'removed') rows.push(row)
    }
    const lines = isJson ? [JSON.stringify(rows)] : tableOf(projectColumns, rows)
    for (const line of flags.quiet === true ? rows.map(({ Name }) => Name) : lines) context.out(line)
    keepCompiledCode()
    return 0
  })
}

/** Answers the exit status. */
export function runPs(context: CliContext, names: readonly string[], flags: PsFlags): Promise<number> {
  const isJson = wantsJson(flags)
  const states = [...(flags.status ?? []), ...filterValues(flags, 'status')]
  const unknown = states.find((state) => !containerStates.some((known) => known === state))
  if (unknown !== undefined)
    throw badArgument.make({ argument: `status ${unknown}`, expected: `one of ${containerStates.join(', ')}` })
  return withProject(context, flags, async (project) => {
    const services = selectServices(project, await readServices(project), names)
    const showsAll = flags.all === true || states.length > 0
    const pods = (await readPods(project)).filter((pod) => showsAll || !isPodTerminal(pod))
    const rows = containerRows(services, pods, project.clock.wallMs()).filter(
      ({ State }) => states.length === 0 || states.includes(State),
    )
    // Scripts take a line for a sign that the service runs.
    const forScripts = rows.filter(({ Name }) => showsAll || Name !== '')
    const lines = (): Iterable<string> => {
      if (flags.quiet === true) return rows.map(({ Name }) => Name).filter((name) => name !== '')
      if (flags.services === true) return new Set(forScripts.map(({ Service }) => Service))
      if (isJson) return forScripts.map((row) => JSON.stringify(row))
      const shown = rows.map((row) => ({
        ...row,
        Status: inProjectTerms(row.Status),
        Image: flags.trunc === false ? row.Image : shortImage(row.Image),
      }))
      return tableOf(containerColumns, shown)
    }
    for (const line of lines()) context.out(line)
    return 0
  })
}
