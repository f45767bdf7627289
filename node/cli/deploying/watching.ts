// What `shoal deploy` and `shoal rollback` do during a rollout: they take Ctrl-C, and explain a service that fails.
import { messageOf } from '../../base/errors.ts'
import { type Client, createClient } from '../../client/client.ts'
import { pods } from '../../client/resource-types.ts'
import { findingText } from '../../deploy/compose/errors.ts'
import { serviceLabel, type Workload } from '../../deploy/convert/types.ts'
import type { DeployDeps } from '../../deploy/rollout/deploy.ts'
import { type CliContext, secondsFlag } from '../verb.ts'
import { whyLines } from '../why/lines.ts'
import type { Connection } from './connection.ts'
import type { DeployFlags } from './flags.ts'

const dayInSeconds = 86_400

/** `--timeout`. */
export const timeoutMsOf = (flags: DeployFlags): number | undefined =>
  flags.timeout === undefined ? undefined : secondsFlag(flags, 'timeout', 0, 1, dayInSeconds) * 1000

/** The first Ctrl-C asks `work` to end in good order; the second ends the process, as usual. */
export async function untilInterrupted<T>(
  { say }: Pick<Connection, 'say'>,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const interruption = new AbortController()
  const forget = (): void => void process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  const interrupt = (): void => {
    forget()
    say('interrupted; press Ctrl-C again to exit immediately')
    interruption.abort()
  }
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  try {
    return await work(interruption.signal)
  } finally {
    forget()
  }
}

async function explanationOf(
  client: Client,
  { object, service, name, readinessRule }: Workload,
): Promise<readonly string[]> {
  const { namespace = '' } = object.metadata
  const lines = await whyLines(client, { kind: object.kind, namespace, name: object.metadata.name })
  if (object.kind !== 'Deployment') return lines
  const { items } = await client.resource(pods).list({ namespace, labelSelector: `${serviceLabel}=${name}` })
  const containers = items.flatMap(({ status }) => status?.containerStatuses ?? [])
  const runsUnready = containers.some(
    ({ state, ready, restartCount }) => state?.running !== undefined && !ready && restartCount === 0,
  )
  if (runsUnready && readinessRule !== undefined) return [...lines, findingText(readinessRule)]
  const hasEndedWell = containers.some(({ lastState, ready }) => !ready && lastState?.terminated?.exitCode === 0)
  const remedy = 'give it `restart: "no"`, or `deploy: { mode: replicated-job }` if it has no command or others name it'
  return hasEndedWell ? [...lines, `${service} ended with status 0. If it is meant to run once, ${remedy}.`] : lines
}

/** What a rollout needs of the command. */
export function deployDeps({ err }: CliContext, connection: Connection, signal: AbortSignal): DeployDeps {
  // An explanation that cannot be had must not keep the deployment from going back, so it is asked for once.
  const explain = async (workload: Workload): Promise<void> => {
    const lines = await explanationOf(createClient(connection.transport), workload).catch((error: unknown) => [
      `Why it fails cannot be told: ${messageOf(error)}`,
    ])
    for (const line of ['', ...lines, '']) err(line)
  }
  return { ...connection, signal, explain }
}
