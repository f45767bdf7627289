// The controller of certificates by ACME. It has a key for the account, one for working out what is wanted, and one for
// each Secret, `namespace/name`, so that a name that fails holds up no other. node/works loads it once the cluster has
// an account.
import type { Family } from '../base/exposition.ts'
import { lookedUp } from '../base/metrics.ts'
import { together } from '../client/informer.ts'
import { keyOf } from '../client/object-cache.ts'
import type { Controller, ControllerDeps, KeySink } from '../controllers/controller.ts'
import { dnsKey } from '../public-dns/model/status.ts'
import { accountKeyName, accountName, acmeNamespace } from './model/account.ts'
import { type CertificateRecord, readRecord } from './model/records.ts'
import { type CertificateParts, reconcileCertificate } from './certificate.ts'
import { gatherMs } from './limits.ts'
import { certificateExpiry, certificateProblems } from './metrics.ts'
import type { ProxyPorts } from './name-check.ts'
import { reconcileAccount } from './registration.ts'
import { AcmeStore, keyOfRecord } from './store.ts'
import { Wishes } from './wishes.ts'

const accountKey = 'account'
const wishesKey = 'wishes'

/** The Secrets and ConfigMaps that concern every certificate. */
const ofAccount: ReadonlySet<string> = new Set([
  dnsKey,
  ...[accountName, accountKeyName].map((name) => `${acmeNamespace}/${name}`),
])

/** The controller, and the metrics of what it keeps. */
export interface AcmeController extends Controller {
  metrics(): readonly Family[]
}

function metricsOf(records: readonly CertificateRecord[]): readonly Family[] {
  const wanted = records.filter(({ hosts }) => hosts.length > 0)
  const expiries = wanted.flatMap(({ namespace, secret, issued }) => {
    return issued === undefined ? [] : [[{ namespace, secret }, Date.parse(issued.notAfter) / 1_000] as const]
  })
  const problems = wanted.map(({ namespace, secret, problems: { length } }) => [{ namespace, secret }, length] as const)
  return [lookedUp(certificateExpiry, expiries), lookedUp(certificateProblems, problems)]
}

/** Makes it, and resolves when it knows all objects that it needs. `ports`: where the proxies listen. */
export async function acmeController(
  deps: Pick<ControllerDeps, 'client' | 'informers' | 'clock' | 'events'>,
  ports: ProxyPorts,
  signal: AbortSignal,
): Promise<AcmeController> {
  const store = new AcmeStore(deps)
  const wishes = new Wishes(deps.informers, store)
  const parts: CertificateParts = {
    store,
    clock: deps.clock,
    events: deps.events('acme'),
    ports,
    ownAddresses: () => wishes.ownAddresses(),
  }
  await deps.informers.whenSynced(signal)
  signal.throwIfAborted()
  let keys: KeySink | undefined

  function addAll(sink: KeySink): void {
    for (const key of [accountKey, wishesKey, ...(wishes.wanted?.keys() ?? []), ...store.records().map(keyOfRecord)])
      sink.add(key)
  }

  function watch(sink: KeySink): () => void {
    keys = sink
    return together(
      wishes.watch(() => sink.addAfter(wishesKey, gatherMs)),
      store.secrets.onChange(({ object }) => {
        if (ofAccount.has(keyOf(object))) addAll(sink)
        else if (wishes.wanted?.has(keyOf(object)) === true) sink.add(keyOf(object))
      }),
      store.configMaps.onChange(({ kind, object }) => {
        // Only this controller changes a record, and it says itself when it wants to look again.
        const record = kind === 'updated' ? undefined : readRecord(object)
        if (record !== undefined) sink.add(keyOfRecord(record))
        else if (ofAccount.has(keyOf(object))) addAll(sink)
      }),
    )
  }

  return {
    name: 'acme',
    watch,
    metrics: () => metricsOf(store.records()),
    reconcile: async (key, stopped) => {
      if (key === accountKey) return reconcileAccount(parts, stopped)
      if (key === wishesKey) {
        for (const changed of wishes.refresh()) keys?.add(changed)
        return {}
      }
      // Until then every order that is under way would look unwanted.
      if (wishes.wanted === undefined) return {}
      const [namespace = '', secret = ''] = key.split('/')
      // What is wanted is worked out a moment after a Secret has become somebody else's.
      const isForeign = store.secrets.cache.get(key) !== store.ownSecret({ namespace, secret })
      return reconcileCertificate(parts, { namespace, secret }, isForeign ? undefined : wishes.wanted.get(key), stopped)
    },
  }
}
