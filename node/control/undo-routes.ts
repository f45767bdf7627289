// What the control socket answers about past changes. Only administrators of the cluster get here.
import type { ControlRoutes } from './control-server.ts'
import { fieldOf } from '../base/control.ts'
import type { SessionDeps } from '../deploy/rollout/session.ts'
import type { ChangeDesk, DeskDeps } from '../undo/desk.ts'
import type { Wish } from '../undo/selecting.ts'

const textOf = (body: unknown, field: string): string | undefined => {
  const value = fieldOf(body, field)
  return typeof value === 'string' && value !== '' ? value : undefined
}

/**
 * With a span such as `10m` the command says what its own clock shows, which may be wrong: the span counts by the
 * cluster's.
 */
function wishOf(body: unknown, nowMs: number): Wish {
  const [sinceMs, until, clockMs] = [fieldOf(body, 'sinceMs'), fieldOf(body, 'until'), fieldOf(body, 'clockMs')]
  const shiftMs = typeof clockMs === 'number' ? nowMs - clockMs : 0
  return {
    what: textOf(body, 'what'),
    namespace: textOf(body, 'namespace'),
    sinceMs: typeof sinceMs === 'number' ? sinceMs + shiftMs : undefined,
    ...(typeof until === 'number' ? { until } : {}),
  }
}

/** Routes about changes. What answers them is loaded with the first question: most peers are never asked. */
export function changeRoutes(parts: DeskDeps & SessionDeps): ControlRoutes {
  const deps: DeskDeps = {
    ...parts,
    checkSuccessors: async (plan) => (await import('./undo-check.ts')).checkUndo(parts, plan),
  }
  let desk: ChangeDesk | undefined
  const opened = async (): Promise<ChangeDesk> => (desk ??= new (await import('../undo/desk.ts')).ChangeDesk(deps))
  return {
    'POST /changes': async ({ body }) => {
      const asked = await body()
      return (await opened()).list(wishOf(asked, deps.clock.wallMs()), fieldOf(asked, 'all') === true)
    },
    'POST /undo': async ({ body, caller }) => {
      const asked = await body()
      return (await opened()).undo(wishOf(asked, deps.clock.wallMs()), {
        isForced: fieldOf(asked, 'force') === true,
        isDone: fieldOf(asked, 'do') === true,
        user: caller?.name,
      })
    },
  }
}
