// Revoking ends every kind of credential and, on request, all that was issued through it: and nothing else.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { CredentialRecords, revocationOf } from '../../../../node/apiserver/team/credential-records.ts'
import { Kubeconfigs } from '../../../../node/apiserver/team/kubeconfigs.ts'
import { listCredentials, type RevocationDeps, revoke } from '../../../../node/apiserver/team/revocation.ts'
import type { IssuedRecord } from '../../../../node/identity/credentials.ts'
import { adminUser } from '../../../../node/identity/users.ts'
import { objectsIn } from '../../../../node/objects/access.ts'
import { revocationLevel } from '../../../../protocol/base/levels.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const kinds = ['certificate', 'personal', 'invitation'] as const
type Kind = (typeof kinds)[number]
const expiresMs = 9000

describe('apiserver / team / revocation', () => {
  let clock: ManualClock
  let agreed: SingleAgreed
  let deps: RevocationDeps
  let level: number
  let certificates: IssuedRecord[]
  let invitations: Set<string>
  /** The test's names of credentials, by their IDs. */
  let names: Map<string, string>

  beforeEach(() => {
    clock = new ManualClock(1000)
    agreed = new SingleAgreed(clock)
    level = revocationLevel
    certificates = []
    invitations = new Set()
    names = new Map()
    const storage = new Storage({ store: agreed.store, agreed, clock })
    deps = {
      rest: { clock, featureLevel: () => level },
      authenticator: { records: new CredentialRecords(storage, clock), kubeconfigs: new Kubeconfigs(storage) },
      peerCredentials: {
        describe: () => undefined,
        certificates: (seen) => [...certificates, ...seen].map((one) => ({ ...one, node: undefined })),
        invitationIds: () => [...invitations],
        deleteInvitation: async (id) => ok(invitations.delete(id)),
      },
    }
  })

  async function issue(kind: Kind, name: string, through?: string): Promise<string> {
    const { kubeconfigs, records } = deps.authenticator
    const person = { user: name, groups: [], by: '', madeMs: 0, expiresMs }
    const id = kind === 'personal' ? ((await kubeconfigs.add(person))?.record.id ?? '') : name
    if (kind === 'certificate') certificates.push({ id, user: name, expiresMs, askedBy: '', authority: '' })
    if (kind === 'invitation') invitations.add(id)
    await records.noteIssued(id, expiresMs, through)
    names.set(id, name)
    return id
  }
  const namesOf = (ids: readonly unknown[]) => ids.map((id) => names.get(String(id)) ?? '').toSorted()
  const valid = () =>
    namesOf([...Object.values(listCredentials(deps)).flatMap((all) => all.map(({ id }) => id)), ...invitations])
  const areTokensEnded = (through: string) =>
    revocationOf(agreed.store, { name: 'robot', groups: [], through }) !== undefined
  async function revoking(id: string, revokesIssued: boolean, caller?: string): Promise<readonly string[]> {
    const answer = await revoke(deps, { id, revokesIssued, caller })
    return namesOf(objectsIn(answer, 'issued').map((one) => one['id']))
  }

  for (const first of kinds) {
    for (const second of kinds) {
      it(`follows a ${first} to a ${second} and on, and ends those and their tokens only on request`, async () => {
        await issue(second, 'other')
        const lost = await issue(first, 'lost')
        const child = await issue(second, 'child', lost)
        const grandchild = await issue(first, 'grandchild', child)
        const chain = [lost, child, grandchild]
        deepEqual(await revoking(lost, false), ['child', 'grandchild'])
        deepEqual([valid(), chain.filter(areTokensEnded)], [['child', 'grandchild', 'other'], []])
        // Nothing is left of a personal kubeconfig but its use.
        await deps.authenticator.records.noteUse({ id: lost, expiresMs, usedMs: 1, usedFrom: '' })
        deepEqual(await revoking(lost, true), ['child', 'grandchild'])
        deepEqual([valid(), chain.filter(areTokensEnded)], [['other'], chain])
      })
    }
  }

  it("spares the caller's credential with what it has issued, unless it is the one to revoke", async () => {
    const own = await issue('certificate', 'own', await issue('certificate', 'lost'))
    await issue('personal', 'friend', own)
    deepEqual([await revoking('lost', true, own), valid()], [[], ['friend', 'own']])
    deepEqual([await revoking(own, true, own), valid()], [['friend'], []])
  })

  it('refuses an unknown ID, and one that has ended unless what it issued is meant', async () => {
    await issue('certificate', 'other')
    await deps.authenticator.records.noteIssued('expired', 0, 'other')
    await rejects(revoking('unknown', true), { code: 404 })
    await rejects(revoking('expired', false), { code: 404 })
    await revoking('expired', true)
    ok(areTokensEnded('expired'))
  })

  it('refuses what older nodes would ignore, and still takes a personal kubeconfig back', async () => {
    level--
    const person = await issue('personal', 'person')
    await rejects(revoking(await issue('certificate', 'lost'), false), /shoal upgrade/)
    await rejects(revoking(person, true), /shoal upgrade/)
    deepEqual(valid(), ['lost', 'person'])
    await revoking(person, false)
    deepEqual(valid(), ['lost'])
  })

  it('lists a certificate that is known only from its use, until it expires', async () => {
    const certificate = { id: 'seen', user: adminUser, expiresMs, askedBy: '', authority: '' }
    await deps.authenticator.records.noteUse({ id: 'seen', expiresMs, usedMs: 1, usedFrom: '', certificate })
    await issue('certificate', 'plain')
    await issue('personal', 'person')
    deepEqual(
      listCredentials(deps).certificates.map((one) => [one['kind'], one['lastUsed']]),
      [
        ['certificate', undefined],
        ['admin', '1970-01-01T00:00:00Z'],
      ],
    )
    clock.advance(expiresMs - clock.wallMs())
    equal(valid().length, 0)
  })
})
