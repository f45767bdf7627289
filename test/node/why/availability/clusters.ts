// Machines and projects for the tests of the analysis of single points of failure.
import type { AvailabilityReport } from '../../../../node/base/availability.ts'
import type { PairStatus } from '../../../../node/base/control.ts'
import { availabilityOf } from '../../../../node/why/availability/analysis.ts'
import { Layout, type Member } from '../../../../node/why/availability/layout.ts'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { zoneLabel } from '../../../../node/objects/node-address.ts'
import { projectLabel } from '../../../../node/objects/pods/projects.ts'
import { grantedTie, tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import { provisionedBy } from '../../../../node/objects/volumes/annotations.ts'
import { ownProvisioner } from '../../../../node/objects/volumes/classes.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import type { Item } from '../../../../node/why/kinds.ts'
import { World } from '../../../../node/why/world.ts'

type Labels = { readonly [key: string]: string }

/** An object of any kind. */
export interface Stored extends Item {
  readonly kind: string
  readonly spec?: object | undefined
  readonly status?: object | undefined
}

const namespace = 'shop'
const repository = '0123456789abcdef-1'
const copy = { id: '0123456789abcdef', round: 1, at: '2026-01-01T00:00:00Z', bytes: 1, repository, damage: undefined }
const hostname = 'kubernetes.io/hostname'

/** A voter that is alive. Names that begin with `server` are public, and `witness` has no Node. */
export const machine = (name: string, zone: string, more: Partial<Member> = {}): Member => ({
  name,
  zone,
  votes: true,
  isAlive: true,
  ...more,
})

/** The layouts of `shoal bench uptime`. */
export const layouts = {
  server: [machine('server', 'rented')],
  oneBox: [machine('server', 'rented'), machine('a', 'home', { votes: false })],
  oneHome: [machine('server', 'rented'), machine('a', 'home'), machine('b', 'home')],
  twoHomes: [machine('server', 'rented'), machine('a', 'home'), machine('b', 'flat')],
  lan: [machine('a', 'home'), machine('b', 'home'), machine('c', 'home')],
}

function nodeOf({ name, zone = '' }: Member): Node {
  const outer = name.startsWith('server') ? '198.51.100.1' : '192.168.1.2'
  const addresses = [
    { type: 'InternalIP', address: '10.9.0.1' },
    { type: 'ExternalIP', address: outer },
  ]
  return { metadata: { name, labels: { [zoneLabel]: zone, [hostname]: name } }, status: { addresses } }
}

/** A ready Pod of a ReplicaSet. */
export function pod(app: string, nodeName: string, spec: Partial<PodSpec> = {}): Pod & Stored {
  const name = `${app}-${nodeName}`
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: app, uid: app, controller: true }
  return {
    kind: 'Pod',
    metadata: { namespace, name, uid: name, labels: { app }, ownerReferences: [owner] },
    spec: { nodeName, containers: [], ...spec },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  }
}

/** A Service, by default of the project. */
export const service = (name: string, labels: Labels = { [projectLabel]: 'shop' }): Stored => ({
  kind: 'Service',
  metadata: { namespace, name, labels },
  spec: { selector: { app: name } },
})

/** An Ingress with one rule. */
export function ingress(host: string, name: string): Stored {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name } } }]
  return { kind: 'Ingress', metadata: { namespace, name: host }, spec: { rules: [{ host, http: { paths } }] } }
}

/** The host shop.test with a replica on each of the machines. */
export const web = (...machines: readonly string[]): readonly Stored[] => [
  ingress('shop.test', 'web'),
  service('web'),
  ...machines.map((name) => pod('web', name)),
]

/** A database with its volume. With settings on its claim it needs a lease; without, it is tied. */
export function database(home: string, settings?: Labels, copyAt?: string): readonly Stored[] {
  const leased = pod('db', home, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
  const tied = { ...leased, metadata: { ...leased.metadata, annotations: { [tieAnnotation]: grantedTie(leased) } } }
  const copies = copyAt === undefined ? [] : [{ ...copy, holder: copyAt }]
  const nodeSelectorTerms = [{ matchExpressions: [{ key: hostname, operator: 'In', values: [home] }] }]
  const claim = {
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name: 'data', uid: 'claim', annotations: settings },
    spec: { volumeName: 'pv', accessModes: ['ReadWriteOnce'] },
    status: { phase: 'Bound' },
  }
  const volume = {
    kind: 'PersistentVolume',
    metadata: { name: 'pv', annotations: { [provisionedBy]: ownProvisioner, ...fillingFrom(copies) } },
    spec: { nodeAffinity: { required: { nodeSelectorTerms } } },
  }
  return [service('db'), settings === undefined ? tied : leased, claim, volume]
}

/** A survey of all these objects. */
export function worldOf(objects: readonly Stored[], nowMs = 0): World {
  const byKind = Map.groupBy(objects, ({ kind }) => kind)
  return new World({ read: ({ kind }) => byKind.get(kind.kind) ?? [], kindOf: () => undefined }, nowMs, [''])
}

/** The report on these machines with these objects. */
export function analyse(
  members: readonly Member[],
  objects: readonly Stored[],
  pairs: readonly PairStatus[] = [],
): AvailabilityReport {
  const nodes = members.filter(({ name }) => name !== 'witness').map(nodeOf)
  return availabilityOf(new Layout(members, nodes, pairs), worldOf(objects))
}
