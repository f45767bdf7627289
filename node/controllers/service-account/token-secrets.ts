// A Secret of the type `kubernetes.io/service-account-token` gets a token of the account that it names, with which
// programs outside the cluster sign in. The token does not end: it is bound to its Secret, and whoever deletes that
// takes it back. With the account its Secrets go. A Secret may come before its account, as files are applied in any
// order; then it waits.
// Source: Kubernetes reference, Managing Service Accounts (token controller).
import type { WorkResult } from '../../base/work-queue.ts'
import { ifNotFound } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { secrets as secretType, serviceAccounts as accountType } from '../../client/resource-types.ts'
import type { TokenRequest } from '../../objects/generated/authentication-v1.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'

const tokenType = 'kubernetes.io/service-account-token'
const nameAnnotation = 'kubernetes.io/service-account.name'
const uidAnnotation = 'kubernetes.io/service-account.uid'
/** The longest that the API gives: 136 years. */
const endlessSeconds = 2 ** 32
/** How often each is looked at again: the cluster may get another CA, and another key for tokens. */
const lookAgainMs = 15_000

/** The token that a Secret has, unless the cluster signs by another key now. */
function heldToken({ data }: Secret, keyId: string | undefined): string | undefined {
  const token = data?.['token']
  if (token === undefined || keyId === undefined) return token
  try {
    const [head = ''] = atob(token).split('.')
    const header: unknown = JSON.parse(atob(head.replaceAll('-', '+').replaceAll('_', '/')))
    return typeof header === 'object' && header !== null && 'kid' in header && header.kid !== keyId ? undefined : token
  } catch {
    // Somebody put something else there, which stays.
    return token
  }
}

const accountIndex = 'tokenAccount'
const accountKeyOf = ({ metadata }: Secret): string =>
  `${metadata.namespace ?? ''}/${metadata.annotations?.[nameAnnotation] ?? ''}`

/** The controller of Secrets with tokens. Keys are Secrets. */
export function tokenSecretController(deps: ControllerDeps): Controller {
  const secrets = deps.informers.of(secretType)
  const accounts = deps.informers.of(accountType)
  const client = deps.client.resource(secretType)
  secrets.cache.addIndex(accountIndex, (secret) => (secret.type === tokenType ? [accountKeyOf(secret)] : []))

  const issue = async (secret: Secret, account: string): Promise<string> => {
    const { name, namespace, uid } = secret.metadata
    const answer = (await deps.client.resource(accountType).post(account, namespace, 'token', {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: {
        audiences: [],
        expirationSeconds: endlessSeconds,
        boundObjectRef: { apiVersion: 'v1', kind: 'Secret', name, uid },
      },
    })) as TokenRequest // The path names the kind of the answer.
    return btoa(answer.status?.token ?? '')
  }

  const reconcile = async (key: string): Promise<WorkResult> => {
    const secret = secrets.cache.get(key)
    if (secret === undefined || secret.type !== tokenType || secret.metadata.deletionTimestamp !== undefined)
      return settled
    const { name = '', namespace = '', uid, annotations } = secret.metadata
    const accountName = annotations?.[nameAnnotation] ?? ''
    const isOf = (account: { readonly metadata: { readonly uid?: string | undefined } } | undefined): boolean =>
      [undefined, account?.metadata.uid].includes(annotations?.[uidAnnotation])
    const known = accounts.cache.get(accountKeyOf(secret))
    if (!isOf(known)) {
      // This peer's copy may be older than the Secret.
      const newest = await deps.client.resource(accountType).get(accountName, namespace).catch(ifNotFound(undefined))
      if (!isOf(newest)) await client.delete(name, namespace, { uid }).catch(ifNotFound(undefined))
      return settled
    }
    if (known === undefined) return settled
    const data = {
      ...secret.data,
      'ca.crt': btoa(deps.rootCa),
      namespace: btoa(namespace),
      token: heldToken(secret, deps.tokenKeyId) ?? (await issue(secret, accountName)),
    }
    const given = { ...annotations, [uidAnnotation]: known.metadata.uid ?? '' }
    if (!sameJson(secret.data, data) || !sameJson(annotations, given))
      secrets.assume(await client.update({ ...secret, metadata: { ...secret.metadata, annotations: given }, data }))
    return { againAfterMs: lookAgainMs }
  }

  const watch = (sink: KeySink): (() => void) =>
    together(
      secrets.onChange(({ object }) => {
        if (object.type === tokenType) sink.add(keyOf(object))
      }),
      accounts.onChange(({ kind, object }) => {
        if (kind !== 'updated')
          for (const secret of secrets.cache.byIndex(accountIndex, keyOf(object))) sink.add(keyOf(secret))
      }),
    )
  return { name: 'serviceaccounttoken', watch, reconcile }
}
