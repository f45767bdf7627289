// Why an object gets no traffic at a port of a node: another had the port first. Pure.
import { broken } from '../../base/findings/finding.ts'
import { portOpened, portRefusals } from '../../objects/services/taken-ports.ts'
import type { Cause } from '../answer.ts'
import type { Item } from '../kinds.ts'
import type { World } from '../world.ts'

/** Of a Service, Pod, Ingress or Gateway. */
export function takenPortCauses(item: Item, world: World): readonly Cause[] {
  // Events that are not warnings cost a survey another request.
  if (portRefusals(world.eventsOf(item), world.nowMs).length === 0) return []
  return portRefusals(world.eventsOf(item, portOpened), world.nowMs).map(({ message }) => broken('port-taken', message))
}
