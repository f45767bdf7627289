// What the control socket of a full peer answers to `shoal overlay`. The code of a move is loaded when one begins.
import { required } from '../../protocol/base/assert.ts'
import { fieldOf, type MoveProgress } from '../base/control.ts'
import { strings } from '../peer/records.ts'
import type { Location } from '../tunnel/member/location.ts'
import type { MovingDeps } from '../tunnel/member/moving.ts'
import type { ControlRoutes } from './control-server.ts'

/** One step of a move for each request. */
export function overlayRoutes({
  location,
  ...deps
}: Omit<MovingDeps, 'asker'> & { readonly location: Pick<Location, 'asker'> }): ControlRoutes {
  return {
    'POST /overlay': async ({ body }): Promise<MoveProgress> => {
      const wish = await body()
      const range = fieldOf(wish, 'range')
      const { takeStep } = await import('../tunnel/member/moving.ts')
      return takeStep(
        { ...deps, asker: required(location.asker(), 'a peer that runs') },
        {
          to: fieldOf(wish, 'to') === 'vxlan' ? 'vxlan' : 'wireguard',
          range: typeof range === 'string' ? range : '',
          passedOver: strings(fieldOf(wish, 'passedOver')),
        },
      )
    },
  }
}
