// What the control socket of a fresh daemon answers: who it is, and how it becomes a member. Everything else it refuses.
import type { DaemonState } from '../base/control.ts'
import { alreadyMember, memberStarts, notAMember } from './errors.ts'
import { type ControlRoutes } from './control-server.ts'
import { handling, type Requests } from './handlers.ts'

export interface FreshParts {
  readonly name: string
  readonly state: 'fresh' | 'joining'
  /** What a joiner waits for. */
  readonly waitsFor: string | undefined
  /** `given`: the options of the cluster's network that the command was given. */
  readonly found: (given: Requests['init']['body']) => Promise<void>
  readonly join: (invitation: string) => Promise<void>
}

/** The answer to who is here. */
export const stateOf = (name: string, state: DaemonState['state'], awaitsEdge = false): DaemonState =>
  ({ state, name, pid: process.pid, ...(awaitsEdge ? { awaitsEdge } : {}) })

/** Routes of a daemon that belongs to no cluster, or is not up yet as a member of one. */
export function freshRoutes(parts: FreshParts): ControlRoutes {
  const refusal = (): Error => (parts.state === 'joining' ? memberStarts : notAMember).make({ name: parts.name })
  return {
    ...handling({
      state: () => Promise.resolve({ ...stateOf(parts.name, parts.state), ...(parts.waitsFor === undefined ? {} : { waitsFor: parts.waitsFor }) }),
      init: async ({ body }) => {
        if (parts.state === 'joining') throw alreadyMember.make({ name: parts.name })
        await parts.found(body)
        return stateOf(parts.name, 'member')
      },
      join: async ({ body }) => {
        if (parts.state === 'joining') throw alreadyMember.make({ name: parts.name })
        await parts.join(body.invitation)
        return stateOf(parts.name, 'member')
      },
    }),
    '*': () => Promise.reject(refusal()),
  }
}
