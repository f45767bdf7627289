// The paths of the API that belong to people and their audit log. What answers there is loaded with the first request
// for it.
import { teamPaths } from '../../objects/team/settings.ts'
import type { Auditing } from '../audit/auditing.ts'
import type { Answer, Call } from '../call.ts'
import type { TeamDeskDeps } from '../team/desk.ts'

const isBelow = (path: string, root: string): boolean => path === root || path.startsWith(`${root}/`)

/** The answer to a request that was allowed; undefined if its path is none of these. */
export function answerTeamPath(
  deps: TeamDeskDeps & { readonly auditing: Pick<Auditing, 'answer'> },
  call: Call,
): Promise<Answer> | undefined {
  const { path } = call
  if (!path.startsWith('/shoal/')) return undefined
  if (isBelow(path, teamPaths.audit)) return deps.auditing.answer(call)
  if (isBelow(path, teamPaths.users))
    return import('../team/desk.ts').then(({ answerUsers }) => answerUsers(deps, call))
  return path === teamPaths.oidc
    ? import('../team/desk.ts').then(({ answerProviders }) => answerProviders(deps, call))
    : undefined
}
