// Lists the routes of the control socket that the API server also serves, and who may use each. A route that is not
// listed is closed to everybody, so a new one stays on the socket until somebody has decided. Pure.

/**
 * Who may use a route:
 *
 * - `reader`: whoever RBAC allows to `get` it. It shows no credential, and no content of an object or a volume.
 * - `administrator`: whoever may do everything in the cluster.
 * - `owner`: the holder of a client certificate in system:masters. The route gives or does something that would
 *   outlast the revocation of any other credential.
 */
export type Clearance = 'reader' | 'administrator' | 'owner'

const routesByClearance: { readonly [clearance in Clearance]: readonly string[] } = {
  reader: [
    'GET /state',
    'GET /status',
    'GET /paths',
    'GET /doctor',
    'GET /upgrade',
    'GET /volumes',
    'GET /volumes/deleted',
  ],
  administrator: [
    'POST /changes',
    'POST /undo',
    'POST /backup',
    'POST /backup/volumes',
    'PUT /backup/schedule',
    'DELETE /backup/schedule',
    'POST /backup/folder',
    'POST /restore',
    'GET /restore/volumes',
    'GET /volumes/claim',
    'GET /volumes/content',
    'POST /volumes/content',
    'POST /volumes/revert',
    'POST /volumes/abandon',
    'POST /volumes/replace',
    'POST /volumes/cancel',
    'POST /volumes/discard',
    'POST /volumes/purge',
    'GET /tokens',
    'POST /tokens',
    'DELETE /tokens/*',
    'PUT /peers/*',
    'DELETE /peers/*',
    'GET /keys/rotation',
    'POST /keys/rotation',
    'POST /overlay',
    'POST /images',
    'GET /upgrade/may',
    'POST /upgrade',
    'POST /upgrade/abort',
    'GET /recovery',
    'GET /problems',
    'POST /notify/test',
  ],
  owner: ['GET /kubeconfig', 'POST /dashboard-token', 'POST /recovery'],
}

/** A route that the API server serves. */
export interface OpenRoute {
  /** As the control socket names it: `DELETE /tokens/*`. */
  readonly name: string
  readonly clearance: Clearance
}

/** All of them. */
export const openRoutes: readonly OpenRoute[] = (['reader', 'administrator', 'owner'] as const).flatMap((clearance) =>
  routesByClearance[clearance].map((name) => ({ name, clearance })),
)

/** The route for a request, by its path on the control socket; undefined if it is closed. */
export function openRouteOf(method: string, path: string): OpenRoute | undefined {
  const named = (wanted: string): OpenRoute | undefined => openRoutes.find(({ name }) => name === wanted)
  return named(`${method} ${path}`) ?? named(`${method} ${path.slice(0, path.lastIndexOf('/'))}/*`)
}
