// Makes one cluster of the daemons of machines that run: init on the first, an invitation, join on the others. Each turn looks at
// how the daemons stand and takes the steps that are missing, so one that ends in the middle costs its restart and nothing else.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PeerRole } from '../../../protocol/base/roles.ts'
import type { DaemonState } from '../../base/control.ts'
import { controlRoutes } from '../../control/routes.ts'
import { askAny } from '../asking.ts'
import { controlRequest } from '../control-client.ts'
import { daemonUnreachable, notReady } from '../errors.ts'
import { poll } from '../polling.ts'
import { joinThrough } from '../joining.ts'
import type { Progress } from '../progress.ts'
import type { Founding } from './founding.ts'
import type { MachineLayout } from './layout.ts'
import { inTurns, type Pace } from './pace.ts'

/** What it takes to speak to a machine's daemon, and to say what became of it. */
export type FormingMachine = Pick<MachineLayout, 'name' | 'socket' | 'log'> & {
  /** It joins as a guest; the first of the machines does not. */
  readonly guest?: boolean
}

const roleOf = ({ guest }: FormingMachine): PeerRole => (guest === true ? 'guest' : 'peer')

const pollMs = 50
/** A new machine imports its images meanwhile. */
const invitationSeconds = 3_600

/** Last words of a machine's daemon, for an error. */
export function lastWords(machine: FormingMachine): string {
  const file = join(machine.log, 'daemon.log')
  return existsSync(file) ? `its log ends: ${readFileSync(file, 'utf8').trim().split('\n').slice(-2).join(' / ').slice(-600)}` : 'it has no log yet'
}

async function daemonState(machine: FormingMachine): Promise<DaemonState | undefined> {
  if (!existsSync(machine.socket)) return undefined
  try {
    return await controlRequest(machine.socket, controlRoutes.state.request({ timeoutMs: 2_000 }))
  } catch {
    // The socket of the last life, or a daemon that still starts: the caller asks again until its deadline.
    return undefined
  }
}

/** How a machine's daemon stands, as soon as it answers; `settled`: once it is no longer on its way to being a member again. */
async function stands(machine: FormingMachine, settled: boolean, timeoutMs: number): Promise<DaemonState> {
  const state = await poll(async () => {
    const answer = await daemonState(machine)
    return settled && answer?.state === 'joining' ? undefined : answer
  }, { everyMs: pollMs, timeoutMs })
  if (state === undefined) throw notReady.make({ what: `the daemon of ${machine.name} did not respond`, seconds: Math.round(timeoutMs / 1000), hint: lastWords(machine) })
  return state
}

/** Resolves when the machine's daemon answers, whatever it is doing. Throws `notReady` when it does not in time. */
export const answering = (machine: FormingMachine, { daemonMs }: Pace): Promise<unknown> => stands(machine, false, daemonMs)

/** Resolves when every daemon is a member of one cluster. Throws what a daemon refuses, and `notReady` when one stays away. */
export async function formCluster(machines: readonly FormingMachine[], pace: Pace, progress: Progress, founding: Founding = {}): Promise<void> {
  let gone: unknown
  const isFormed = await poll(async () => {
    try {
      await takeSteps(machines, pace, progress, founding)
      return true
    } catch (error) {
      if (!daemonUnreachable.is(error)) throw error
      gone = error
      return undefined
    }
  }, { everyMs: pollMs, timeoutMs: pace.daemonMs })
  if (isFormed !== true) throw gone
}

async function takeSteps(machines: readonly FormingMachine[], pace: Pace, progress: Progress, founding: Founding): Promise<void> {
  const states = await Promise.all(machines.map((machine) => stands(machine, true, pace.daemonMs)))
  const members = machines.filter((_, i) => states[i]?.state === 'member')
  const founder = members[0] ?? machines[0]
  if (founder === undefined) return
  if (members.length === 0) {
    await controlRequest(founder.socket, controlRoutes.init.request({ body: founding, timeoutMs: pace.daemonMs }))
    progress.step(`${founder.name} made the cluster`)
    members.push(founder)
  }
  const joiners = machines.filter((machine, i) => states[i]?.state === 'fresh' && machine !== founder)
  if (joiners.length === 0) return
  const invitations = new Map<PeerRole, string>()
  for (const role of new Set(joiners.map(roleOf))) {
    const uses = joiners.filter((machine) => roleOf(machine) === role).length
    const request = controlRoutes.invite.request({ body: { uses, ttlSeconds: invitationSeconds, role }, timeoutMs: pace.daemonMs })
    invitations.set(role, (await askAny(members.map(({ socket }) => socket), request)).invitation)
  }
  let joined = machines.length - joiners.length
  await inTurns(joiners, pace.atOnce, async (machine) => {
    await joinThrough(machine.socket, invitations.get(roleOf(machine)) ?? '', (why) => progress.step(`${machine.name} waits: ${why}`))
    progress.step(`${machine.name} joined${roleOf(machine) === 'guest' ? ' as a guest' : ''}, ${++joined} of ${machines.length}`)
  })
}
