// Every route of the control socket, so that tests of access also cover one that is added later.
import { controlPrefix } from '../../../node/base/control.ts'
import type { ApiRequest } from '../../../node/client/types.ts'
import { controlRoutes } from '../../../node/control/routes.ts'

/** Sorted, in the form `DELETE /tokens/*`. */
export const declaredRoutes: readonly string[] = Object.values(controlRoutes)
  .map(({ name }) => name)
  .sort()

/** A request for a route, as the API server takes it. */
export function requestFor(route: string): Pick<ApiRequest, 'method' | 'path'> {
  const [word, path = ''] = route.split(' ')
  const method = (['POST', 'PUT', 'PATCH', 'DELETE'] as const).find((one) => one === word) ?? 'GET'
  return { method, path: controlPrefix + path.replace('*', 'something') }
}
