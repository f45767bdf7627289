// Answers `shoal user` and `shoal oidc status`: kubeconfigs are made, listed and taken back, and providers are
// tried. RBAC has allowed the path before. A kubeconfig can be made in anybody's name, so that takes an administrator
// of the cluster besides.
import { servingLevel } from '../../../protocol/base/levels.ts'
import { credentialOf } from '../../identity/credentials.ts'
import { isAdministrator } from '../../identity/rbac.ts'
import { numberIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { kubeconfigMostSeconds, teamPaths } from '../../objects/team/settings.ts'
import { scopesFor } from '../../platform/openid/provider.ts'
import { readRaw } from '../bodies/body.ts'
import type { Answer, Call } from '../call.ts'
import type { Rest } from '../rest.ts'
import { badRequest, forbiddenPath, methodNotAllowed } from '../status.ts'
import type { Authenticator } from './authenticator.ts'
import { clientSecretOf } from './client-secret.ts'
import { kubeconfigGroupsMost, kubeconfigsMost, personNameMostChars } from './limits.ts'
import { requireNewRelease } from './release.ts'
import { listCredentials, type RevocationDeps, revoke, shownKubeconfig } from './revocation.ts'

export interface TeamDeskDeps extends RevocationDeps {
  readonly rest: Rest
  readonly authenticator: Authenticator
}

const answerOf = (value: JsonObject, code = 200): Answer => ({ kind: 'value', code, value })

function checkName(name: string, what: string): void {
  const refuse = (why: string): Error =>
    badRequest(`${JSON.stringify(name.slice(0, personNameMostChars))} cannot name a ${what}: ${why}`)
  if (name === '' || name.length > personNameMostChars)
    throw refuse(`it must have 1 to ${personNameMostChars} characters`)
  if (/\p{C}/u.test(name) || name !== name.trim()) throw refuse('it has characters that cannot be seen')
  if (/^(system|shoal):/.test(name)) throw refuse("names that begin with system: or shoal: are the cluster's own")
}

async function addKubeconfig({ rest, authenticator }: TeamDeskDeps, call: Call): Promise<Answer> {
  const { value: asked } = await readRaw(call.body, 'object')
  const [user, groups, seconds] = [stringIn(asked, 'user'), stringsIn(asked, 'groups'), numberIn(asked, 'seconds') ?? 0]
  checkName(user, 'person')
  for (const group of groups) checkName(group, 'group')
  if (groups.length > kubeconfigGroupsMost) throw badRequest(`a kubeconfig has at most ${kubeconfigGroupsMost} groups`)
  if (seconds < 1 || seconds > kubeconfigMostSeconds) throw badRequest('a kubeconfig lasts between a second and a year')
  await rest.storage.freshForWrite()
  requireNewRelease(rest, 'personal kubeconfigs')
  const madeMs = rest.clock.wallMs()
  const added = await authenticator.kubeconfigs.add({
    user,
    groups,
    by: call.user.name,
    madeMs,
    expiresMs: madeMs + seconds * 1000,
  })
  if (added === undefined)
    throw forbiddenPath(`the cluster has ${kubeconfigsMost} personal kubeconfigs, and takes no more`)
  await authenticator.records.noteIssued(added.record.id, added.record.expiresMs, credentialOf(call.user))
  return answerOf({ ...shownKubeconfig(added.record), token: added.token }, 201)
}

/** Answers a request for /shoal/users, or for a path below it. */
export async function answerUsers(deps: TeamDeskDeps, call: Call): Promise<Answer> {
  const { rest } = deps
  const caller = credentialOf(call.user)
  const id = call.path.slice(teamPaths.users.length + 1)
  if (call.method === 'GET' && id === '') {
    await rest.storage.fresh()
    return answerOf({ ...listCredentials(deps), current: call.user.through === undefined ? caller : undefined })
  }
  if (call.method !== (id === '' ? 'POST' : 'DELETE')) throw methodNotAllowed()
  if (!isAdministrator(call.user, rest.rbac))
    throw forbiddenPath('only an administrator of the cluster makes personal kubeconfigs and takes them back')
  if (id === '') return addKubeconfig(deps, call)
  await rest.storage.freshForWrite()
  return answerOf(await revoke(deps, { id, caller, revokesIssued: call.query.get('issued') === 'true' }))
}

/** Answers /shoal/oidc: each provider, and what this peer finds when it asks for its keys now. */
export async function answerProviders({ rest, authenticator }: TeamDeskDeps, call: Call): Promise<Answer> {
  if (call.method !== 'GET') throw methodNotAllowed()
  await rest.storage.fresh()
  const signIn = await authenticator.signIn()
  const providers = await Promise.all(
    (signIn?.providers.all ?? []).map(async ({ authenticator: { issuer }, keys }) => {
      const known = await keys.recent()
      const scopes = scopesFor(signIn?.scopes ?? [], known?.metadata)
      return {
        issuer: issuer.url,
        scopes,
        audiences: issuer.audiences,
        certificateAuthority: issuer.ca || undefined,
        hasClientSecret: clientSecretOf(rest.storage.store, issuer) !== undefined,
        keys: known?.count ?? 0,
        problem: keys.problem,
      }
    }),
  )
  const supportsClientSecrets = rest.featureLevel() >= servingLevel
  return answerOf({
    providers,
    supportsClientSecrets,
    chosenScopes: signIn?.scopes,
    anonymousPaths: signIn?.anonymousPaths,
  })
}
