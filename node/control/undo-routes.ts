// What the control socket answers about past changes. Only administrators of the cluster get here.
import type { ControlRoutes } from './control-server.ts'
import type { SessionDeps } from '../deploy/rollout/session.ts'
import type { ChangeDesk, DeskDeps } from '../undo/desk.ts'
import type { Wish } from '../undo/selecting.ts'
import { handling, type Requests } from './handlers.ts'

/**
 * With a span such as `10m` the command says what its own clock shows, which may be wrong: the span counts by the
 * cluster's.
 */
function wishOf(body: Requests['changes' | 'undo']['body'], nowMs: number): Wish {
  const { sinceMs, until, clockMs } = body
  const shiftMs = clockMs !== undefined ? nowMs - clockMs : 0
  return {
    what: body.what || undefined,
    namespace: body.namespace || undefined,
    sinceMs: sinceMs !== undefined ? sinceMs + shiftMs : undefined,
    ...(until !== undefined ? { until } : {}),
  }
}

/** Routes about changes. What answers them is loaded with the first question: most peers are never asked. */
export function changeRoutes(parts: Omit<DeskDeps, 'checkSuccessors'> & SessionDeps): ControlRoutes {
  const deps: DeskDeps = {
    ...parts,
    checkSuccessors: async (plan) => (await import('./undo-check.ts')).checkUndo(parts, plan),
  }
  let desk: ChangeDesk | undefined
  const opened = async (): Promise<ChangeDesk> => (desk ??= new (await import('../undo/desk.ts')).ChangeDesk(deps))
  return handling({
    changes: async ({ body }) => (await opened()).list(wishOf(body, deps.clock.wallMs()), body.all),
    undo: async ({ body, caller }) => {
      return (await opened()).undo(wishOf(body, deps.clock.wallMs()), {
        isForced: body.force,
        isDone: body.do,
        user: caller?.name,
      })
    },
  })
}
