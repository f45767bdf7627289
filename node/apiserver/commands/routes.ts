// Finds the control route that a request to the API server is for. A path without a declared route is closed. Pure.
import type { RouteAccess } from '../../base/control.ts'

/** The route for a request, by its path on the control socket; undefined if the API server must not serve it. */
export function openRouteOf(routes: readonly RouteAccess[], method: string, path: string): RouteAccess | undefined {
  const named = (wanted: string): RouteAccess | undefined => routes.find(({ name }) => name === wanted)
  const route = named(`${method} ${path}`) ?? named(`${method} ${path.slice(0, path.lastIndexOf('/'))}/*`)
  return route?.access === 'socket' ? undefined : route
}
