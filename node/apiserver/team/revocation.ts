// Lists the credentials that the cluster accepts, and revokes one, alone or with all that was issued through it.
// Who may do so is decided in desk.ts.
import { revocationLevel } from '../../../protocol/base/levels.ts'
import { timestamp } from '../../base/clock.ts'
import type { PeerCredentials } from '../../identity/credentials.ts'
import { adminLifeDays } from '../../identity/limits.ts'
import { adminUser } from '../../identity/users.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Rest } from '../rest.ts'
import { forbiddenPath, notFound } from '../status.ts'
import type { Authenticator } from './authenticator.ts'
import type { KubeconfigRecord } from './kubeconfigs.ts'

/** Without `peerCredentials` there are only personal kubeconfigs. */
export interface RevocationDeps {
  readonly rest: Pick<Rest, 'clock' | 'featureLevel'>
  readonly authenticator: Pick<Authenticator, 'records' | 'kubeconfigs'>
  readonly peerCredentials: PeerCredentials | undefined
}

type Listed = JsonObject & { readonly id: string }

/** A personal kubeconfig as the API shows it. */
export function shownKubeconfig({ id, user, groups, by, madeMs, expiresMs }: KubeconfigRecord): Listed {
  return { id, kind: 'personal', user, groups, by, made: timestamp(madeMs), expires: timestamp(expiresMs) }
}

/** A certificate and its renewals are one entry, which shows the newest. */
function validCertificates({ rest, authenticator: { records }, peerCredentials }: RevocationDeps): readonly Listed[] {
  const seen = records.all('use').flatMap(({ certificate }) => certificate ?? [])
  const valid = (peerCredentials?.certificates(seen) ?? [])
    .filter(({ id, expiresMs }) => expiresMs > rest.clock.wallMs() && !records.get('revoked', id))
    .toSorted((a, b) => a.expiresMs - b.expiresMs)
  const newest = new Map(valid.map((one) => [one.id, one]))
  return [...newest.values()].map(({ id, user, node, expiresMs }) => {
    const common = { id, user, node, expires: timestamp(expiresMs) }
    if (user !== adminUser) return { ...common, kind: 'certificate' }
    return { ...common, kind: 'admin', made: timestamp(expiresMs - adminLifeDays * 86_400_000) }
  })
}

/** `items` has only personal kubeconfigs, as commands of 0.2.0 expect. */
export function listCredentials(deps: RevocationDeps): Record<'items' | 'certificates', readonly Listed[]> {
  const { records, kubeconfigs } = deps.authenticator
  const withRecord = (listed: Listed): Listed => {
    const through = records.get('issuer', listed.id)?.through
    const { usedMs, usedFrom } = records.get('use', listed.id) ?? {}
    return { ...listed, through, lastUsed: usedMs && timestamp(usedMs), lastUsedFrom: usedFrom }
  }
  const personal = kubeconfigs.all().filter(({ expiresMs }) => expiresMs > deps.rest.clock.wallMs())
  return { items: personal.map(shownKubeconfig).map(withRecord), certificates: validCertificates(deps).map(withRecord) }
}

function withInvitations(deps: RevocationDeps): readonly Listed[] {
  const { items, certificates } = listCredentials(deps)
  const invitations = deps.peerCredentials?.invitationIds() ?? []
  return [...certificates, ...items, ...invitations.map((id) => ({ id, kind: 'invitation' }))]
}

/** What to revoke. */
export interface Revocation {
  readonly id: string
  readonly revokesIssued: boolean
  /** The caller's own credential stays, with what it has issued, unless it is `id`. */
  readonly caller: string | undefined
}

async function revokeOne(deps: RevocationDeps, id: string, revokesIssued: boolean): Promise<void> {
  const { records, kubeconfigs } = deps.authenticator
  const isPersonal = kubeconfigs.byId(id) !== undefined
  if (revokesIssued || !isPersonal) {
    if (deps.rest.featureLevel() < revocationLevel)
      throw forbiddenPath(
        'older nodes would ignore this revocation: run `shoal upgrade`, or remove those that are gone',
      )
    await records.revoke(id, revokesIssued)
  }
  if (isPersonal) await kubeconfigs.remove(id)
  if (deps.peerCredentials?.invitationIds().includes(id)) await deps.peerCredentials.deleteInvitation(id)
}

/** Answers what was issued through the credential and was valid until now. Safe to repeat. Throws 403, 404 and 503. */
export async function revoke(deps: RevocationDeps, { id, revokesIssued, caller }: Revocation): Promise<JsonObject> {
  const { records } = deps.authenticator
  const issuedThrough = (issuer: string): readonly string[] =>
    records.all('issuer').flatMap((record) => (record.through === issuer && record.id !== caller ? record.id : []))
  const valid = withInvitations(deps)
  const isValid = valid.some((one) => one.id === id)
  const isKnown = (['revoked', 'use', 'issuer'] as const).some((fact) => records.get(fact, id))
  if (!isValid && !(revokesIssued && isKnown)) throw notFound({ group: '', resource: 'kubeconfigs' }, id)

  await revokeOne(deps, id, revokesIssued)
  // The set grows during the loop. Each is revoked before its own are looked up, so it cannot issue more meanwhile.
  const issued = new Set(issuedThrough(id))
  for (const next of issued) {
    if (revokesIssued) await revokeOne(deps, next, true)
    for (const further of issuedThrough(next)) issued.add(further)
  }
  return { id, issued: valid.filter((one) => issued.has(one.id)) }
}
