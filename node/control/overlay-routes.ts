// What the control socket of a full peer answers to `shoal overlay`. The code of a move is loaded when one begins.
import { required } from '../../protocol/base/assert.ts'
import type { Location } from '../tunnel/member/location.ts'
import type { MovingDeps } from '../tunnel/member/moving.ts'
import type { ControlRoutes } from './control-server.ts'
import { handling } from './handlers.ts'

/** One step of a move for each request. */
export function overlayRoutes({
  location,
  ...deps
}: Omit<MovingDeps, 'asker'> & { readonly location: Pick<Location, 'asker'> }): ControlRoutes {
  return handling({
    switchOverlay: async ({ body }) => {
      const { takeStep } = await import('../tunnel/member/moving.ts')
      return takeStep({ ...deps, asker: required(location.asker(), 'a peer that runs') }, body)
    },
  })
}
