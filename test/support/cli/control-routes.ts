// Every route of the control socket, read from the sources, so that tests of access also cover one that is added later.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { controlPrefix } from '../../../node/base/control.ts'
import type { ApiRequest } from '../../../node/client/types.ts'

const declaration = /'((?:GET|POST|PUT|PATCH|DELETE) \/[^' ]*)':/g

function routesIn(file: string): readonly string[] {
  return [...readFileSync(file, 'utf8').matchAll(declaration)].map(([, route = '']) => route)
}

const sources = globSync(join(import.meta.dirname, '../../../node/**/*.ts'))

/** Sorted, in the form `DELETE /tokens/*`. */
export const declaredRoutes: readonly string[] = [...new Set(sources.flatMap(routesIn))].sort()

/** A request for a route, as the API server takes it. */
export function requestFor(route: string): Pick<ApiRequest, 'method' | 'path'> {
  const [word, path = ''] = route.split(' ')
  const method = (['POST', 'PUT', 'PATCH', 'DELETE'] as const).find((one) => one === word) ?? 'GET'
  return { method, path: controlPrefix + path.replace('*', 'something') }
}
