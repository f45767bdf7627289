// Gives each volume that is to have copies a key and its assignment (plan.ts), and sweeps the holders while there are
// keys (sweeper.ts). Its keys are the names of volumes, and one for the sweep.
import { randomBytes } from 'node:crypto'
import { copiesLevel } from '../../../protocol/base/levels.ts'
import type { Logger } from '../../base/logger.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ifNotFound } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import {
  nodes as nodeType,
  persistentVolumeClaims,
  persistentVolumes,
  secrets as secretType,
  storageClasses,
} from '../../client/resource-types.ts'
import { type ControllerFactory, type KeySink, settled } from '../../controllers/controller.ts'
import { levelLookMs } from '../../controllers/limits.ts'
import type { Node, PersistentVolume, Secret } from '../../objects/generated/core-v1.ts'
import { isToBeFilled } from '../../objects/volumes/replacement.ts'
import { assignmentAnnotation, assignmentOf, receiversOf } from '../model/assignment.ts'
import { sourcesOf } from '../model/copies.ts'
import { claimOfKey, keyClaimAnnotation } from '../model/lineage.ts'
import { bucketHolder, copiesNamespace, keyField, keySecretName, keySecretType, placeSecretOf } from '../model/names.ts'
import { recordOf } from '../model/record.ts'
import { hasCompressingRestic, hasOldRestic } from '../../programs/model/versions.ts'
import { sweepEveryMs, sweepRetryMs } from '../limits.ts'
import { planAssignment } from './plan.ts'
import { keyClusterAnnotation, keyFinalizer, keyVolumeAnnotation, type SweepView } from './sweep-plan.ts'
import { Sweeper, type SweeperDeps } from './sweeper.ts'

/** No volume has a colon in its name. */
const sweepKey = ':sweep'

/** What the controller needs of the daemon. */
export interface CopiesParts {
  /** The id of the cluster. */
  readonly cluster: string
  readonly holders: SweeperDeps['holders']
  readonly logger: Logger
}

const isKey = ({ type, metadata }: Secret): boolean => type === keySecretType && metadata.namespace === copiesNamespace

/** What an assignment asks of a Node. */
const fitnessOf = (node: Node | undefined): string =>
  JSON.stringify([
    node?.metadata.labels,
    node?.spec?.unschedulable,
    node?.spec?.taints,
    node !== undefined && hasOldRestic(node),
    node !== undefined && hasCompressingRestic(node),
    node?.status?.conditions?.map(({ status }) => status),
  ])

/** What the sweep asks of a volume. */
const repositoryNames = (volume: PersistentVolume): readonly string[] =>
  recordOf(volume).repositories.map(({ name }) => name)

/** A record that went back in time begins repositories anew, beside those that it has forgotten. */
const sweptParts = (volume: PersistentVolume): string => [...repositoryNames(volume), recordOf(volume).dropped].join()

/**
 * Of how many other volumes a peer holds copies. It is counted when it is first asked, which for most volumes is never.
 */
function loadBeside(volume: PersistentVolume, all: { list(): readonly PersistentVolume[] }): (node: string) => number {
  let byHolder: ReadonlyMap<string, readonly string[]> | undefined
  return (node) => {
    byHolder ??= Map.groupBy(
      all.list().flatMap((other) => (other === volume ? [] : (assignmentOf(other)?.holders ?? []))),
      (holder) => holder,
    )
    return byHolder.get(node)?.length ?? 0
  }
}

function newKey(volume: string, cluster: string): { readonly key: string; readonly secret: Secret } {
  const key = randomBytes(8).toString('hex')
  const annotations = { [keyVolumeAnnotation]: volume, [keyClusterAnnotation]: cluster }
  const metadata = { name: keySecretName(key), namespace: copiesNamespace, annotations, finalizers: [keyFinalizer] }
  return {
    key,
    secret: {
      metadata,
      type: keySecretType,
      immutable: true,
      data: { [keyField]: btoa(randomBytes(32).toString('hex')) },
    },
  }
}

/** Makes the controller. */
export const copiesController =
  (parts: CopiesParts): ControllerFactory =>
  (deps) => {
    const { client, clock, informers } = deps
    const volumes = informers.of(persistentVolumes)
    const claims = informers.of(persistentVolumeClaims)
    const classes = informers.of(storageClasses)
    const nodes = informers.of(nodeType)
    const secrets = informers.of(secretType)
    const secretNamed = (name: string | undefined): Secret | undefined =>
      secrets.cache.get(`${copiesNamespace}/${name}`)
    // A rehearsal neither copies to the original's bucket nor sweeps it.
    const hasPlace = (holder: string): boolean =>
      deps.rehearsal() === undefined && secretNamed(placeSecretOf(holder)) !== undefined
    const view = (): SweepView => ({
      cluster: parts.cluster,
      keys: secrets.cache.list().filter(isKey),
      volumes: volumes.cache.list(),
      nodes: nodes.cache.list(),
      nowMs: clock.wallMs(),
    })
    const sweeper = new Sweeper({ ...parts, client, clock, view })
    let retryMs = sweepRetryMs

    function watch(sink: KeySink): () => void {
      const add = (volume: PersistentVolume): void => sink.add(volume.metadata.name ?? '')
      const addAssigned = (): void =>
        volumes.cache
          .list()
          .filter(({ metadata }) => metadata.annotations?.[assignmentAnnotation] !== undefined)
          .forEach(add)
      return together(
        volumes.onChange(({ kind, object, previous }) => {
          add(object)
          if (isToBeFilled(object) || (previous !== undefined && isToBeFilled(previous))) addAssigned()
          const isChanged = previous !== undefined && sweptParts(previous) !== sweptParts(object)
          if (kind === 'deleted' || isChanged) sink.add(sweepKey)
        }),
        claims.onChange(({ object, previous }) => {
          for (const claim of [object, previous])
            if (claim?.spec?.volumeName !== undefined) sink.add(claim.spec.volumeName)
        }),
        classes.onChange(({ object }) =>
          volumes.cache
            .list()
            .filter(({ spec }) => spec?.storageClassName === object.metadata.name)
            .forEach(add),
        ),
        nodes.onChange(({ kind, object, previous }) => {
          if (kind !== 'deleted' && fitnessOf(object) === fitnessOf(previous)) return
          addAssigned()
          if (!sweeper.missed.includes(object.metadata.name ?? '')) return
          retryMs = sweepRetryMs
          sink.add(sweepKey)
        }),
        secrets.onChange(({ kind, object }) => {
          if (object.metadata.namespace !== copiesNamespace) return
          if (isKey(object) && kind === 'added') sink.add(sweepKey)
          if (object.metadata.name === placeSecretOf(bucketHolder) || (isKey(object) && kind === 'deleted'))
            addAssigned()
        }),
      )
    }

    async function sweep(signal: AbortSignal): Promise<WorkResult> {
      if (view().keys.length === 0) return settled
      const receivers = volumes.cache
        .list()
        .flatMap((volume) => assignmentOf(volume) ?? [])
        .flatMap(receiversOf)
      const places = [...new Set([bucketHolder, ...receivers])].filter(hasPlace)
      await sweeper.sweep([...nodes.cache.list().map(({ metadata }) => metadata.name ?? ''), ...places], signal)
      const isComplete = sweeper.missed.length === 0
      const againAfterMs = isComplete ? sweepEveryMs : retryMs
      retryMs = isComplete ? sweepRetryMs : Math.min(2 * retryMs, sweepEveryMs)
      return { againAfterMs }
    }

    /** An undo gives a claim a new uid, by which its next volume must find this key. */
    async function followClaim(key: Secret | undefined, uid: string | undefined): Promise<void> {
      if (key === undefined || uid === undefined || [undefined, uid].includes(claimOfKey(key))) return
      const patch = { metadata: { annotations: { [keyClaimAnnotation]: uid } } }
      secrets.assume(await client.resource(secretType).patch(key.metadata.name ?? '', copiesNamespace, patch))
    }

    async function assign(name: string, madeKey?: string): Promise<WorkResult> {
      const volume = volumes.cache.get(name)
      if (volume === undefined) return settled
      const { claimRef, storageClassName = '' } = volume.spec ?? {}
      const key = assignmentOf(volume)?.key
      if (key !== undefined) await followClaim(secretNamed(keySecretName(key)), claimRef?.uid)
      const plan = planAssignment({
        volume,
        claim: claims.cache.get(`${claimRef?.namespace}/${claimRef?.name}`),
        storageClass: classes.cache.get(storageClassName),
        nodes: nodes.cache.list(),
        load: loadBeside(volume, volumes.cache),
        hasBucket: hasPlace(bucketHolder),
        key: madeKey ?? (key !== undefined && secretNamed(keySecretName(key)) !== undefined ? key : undefined),
        sources: volumes.cache.list().filter(isToBeFilled).flatMap(sourcesOf),
        nowMs: clock.wallMs(),
      })
      if (plan.kind === 'nothing') return settled
      if (deps.featureLevel() < copiesLevel) return { againAfterMs: levelLookMs }
      if (plan.kind !== 'annotate') {
        const made = newKey(name, parts.cluster)
        secrets.assume(await client.resource(secretType).create(made.secret))
        return assign(name, made.key)
      }
      const written = await client
        .resource(persistentVolumes)
        .patch(name, undefined, { metadata: { uid: volume.metadata.uid, annotations: plan.annotations } })
        .catch(ifNotFound(undefined))
      if (written !== undefined) volumes.assume(written)
      return settled
    }

    return {
      name: 'volume-copies',
      watch,
      reconcile: (key, signal) => (key === sweepKey ? sweep(signal) : assign(key)),
    }
  }
