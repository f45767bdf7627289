// Carries out the plans of snapshots of Shoal's own volumes (plan.ts). Keys are VolumeSnapshots; their contents, and
// claims that begin with a snapshot, have a prefix. Where the definitions of snapshots are missing there is nothing to
// do.
import { timestamp } from '../../base/clock.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import {
  nodes as nodeType,
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  storageClasses as classType,
  volumeSnapshotClasses as snapshotClassType,
  volumeSnapshotContents as contentType,
  volumeSnapshots as snapshotType,
} from '../../client/resource-types.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { ownProvisioner } from '../../objects/volumes/classes.ts'
import { classNameOf, isBound } from '../../objects/volumes/matching.ts'
import {
  copyOf,
  isFromOwnSnapshot,
  ownSnapshotClass,
  snapshotOf,
  type VolumeSnapshotContent,
} from '../../objects/volumes/snapshots.ts'
import { type Controller, type ControllerDeps, settled } from '../controller.ts'
import { deleteObject, patchStatus } from '../writing.ts'
import { contentName, copyName, driverFinalizers, planContent, planSnapshot, volumeFrom } from './plan.ts'

const [contentPrefix, claimPrefix] = ['content:', 'claim:']

/** The controller of snapshots. */
export function volumeSnapshotController({ client, informers, clock }: ControllerDeps): Controller {
  const [snapshots, contents, snapshotClasses] = [
    informers.of(snapshotType),
    informers.of(contentType),
    informers.of(snapshotClassType),
  ]
  const [claims, volumes, classes, nodes] = [
    informers.of(claimType),
    informers.of(volumeType),
    informers.of(classType),
    informers.of(nodeType),
  ]

  const reconcileSnapshot = async (key: string): Promise<WorkResult> => {
    const snapshot = snapshots.cache.get(key)
    if (snapshot === undefined) return settled
    const { source, volumeSnapshotClassName = '' } = snapshot.spec
    const claim = claims.cache.get(`${snapshot.metadata.namespace}/${source.persistentVolumeClaimName ?? ''}`)
    const step = planSnapshot({
      snapshot,
      claim,
      content: contents.cache.get(source.volumeSnapshotContentName ?? contentName(snapshot)),
      volume: volumes.cache.get(claim?.spec?.volumeName ?? ''),
      snapshotClass: snapshotClasses.cache.get(volumeSnapshotClassName),
      hasOwnClass: snapshotClasses.cache.get(ownSnapshotClass)?.driver === ownProvisioner,
      now: timestamp(clock.wallMs()),
    })
    if (step?.kind === 'make content')
      await client
        .resource(contentType)
        .create(step.content)
        .then((made) => contents.assume(made), ifAlreadyExists(undefined))
    else if (step?.kind === 'set class') await setOwnClass(snapshot.metadata)
    // What somebody has said of it before, as that it is none of a CSI driver, is over.
    else if (step !== undefined)
      await patchStatus(client, snapshots, snapshot, { error: null, ...step.status }).catch(ifNotFound(undefined))
    return settled
  }

  const setOwnClass = ({ name = '', namespace, resourceVersion }: ObjectMeta): Promise<void> =>
    client
      .resource(snapshotType)
      .patch(name, namespace, { metadata: { resourceVersion }, spec: { volumeSnapshotClassName: ownSnapshotClass } })
      .then((changed) => snapshots.assume(changed), ifNotFound(undefined))

  const reconcileContent = async (name: string): Promise<WorkResult> => {
    const content = contents.cache.get(name)
    if (content?.spec.driver !== ownProvisioner) return settled
    const reference = content.spec.volumeSnapshotRef
    const step = planContent({
      content,
      source: volumes.cache.get(content.spec.source.volumeHandle ?? ''),
      copy: volumes.cache.get(copyName(content)),
      hasSnapshot: await hasSnapshot(content, `${reference.namespace}/${reference.name}`),
    })
    switch (step?.kind) {
      case undefined:
        break
      case 'make copy':
        await client
          .resource(volumeType)
          .create(step.copy)
          .then((made) => volumes.assume(made), ifAlreadyExists(undefined))
        break
      case 'status':
        await patchStatus(client, contents, content, step.status)
        break
      case 'delete':
        await deleteObject(client, contents, content)
        break
      case 'delete copy': {
        const copy = volumes.cache.get(copyName(content))
        if (copy !== undefined) await deleteObject(client, volumes, copy)
        return reconcileContent(name)
      }
      case 'let go': {
        const finalizers = (content.metadata.finalizers ?? []).filter((one) => !driverFinalizers.has(one))
        await client
          .resource(contentType)
          .patch(name, undefined, {
            metadata: { uid: content.metadata.uid, resourceVersion: content.metadata.resourceVersion, finalizers },
          })
          .catch(ifNotFound(undefined))
      }
    }
    return settled
  }

  /**
   * Asked of the API before a copy is deleted for want of it: the copy of the snapshots here may be older than that of
   * the contents.
   */
  const hasSnapshot = async (
    {
      spec: {
        volumeSnapshotRef: { namespace, name = '', uid },
      },
    }: VolumeSnapshotContent,
    key: string,
  ): Promise<boolean> =>
    snapshots.cache.get(key)?.metadata.uid === uid ||
    (await client
      .resource(snapshotType)
      .get(name, namespace)
      .then(({ metadata }) => metadata.uid === uid, ifNotFound(false)))

  const reconcileClaim = async (key: string): Promise<WorkResult> => {
    const claim = claims.cache.get(key)
    const storageClass = classes.cache.get(claim === undefined ? '' : classNameOf(claim))
    if (
      claim === undefined ||
      storageClass === undefined ||
      isBound(claim) ||
      claim.metadata.deletionTimestamp !== undefined ||
      !isFromOwnSnapshot(claim, storageClass)
    )
      return settled
    const snapshot = snapshots.cache.get(`${claim.metadata.namespace}/${snapshotOf(claim) ?? ''}`)
    const content =
      snapshot?.status?.readyToUse === true
        ? contents.cache.get(snapshot.status.boundVolumeSnapshotContentName ?? '')
        : undefined
    const copy = content?.spec.driver === ownProvisioner ? volumes.cache.get(copyName(content)) : undefined
    const volume =
      copy === undefined || copy.metadata.deletionTimestamp !== undefined
        ? undefined
        : volumeFrom(claim, storageClass, copy, nodes.cache.list())
    if (volume !== undefined)
      await client
        .resource(volumeType)
        .create(volume)
        .then((made) => volumes.assume(made), ifAlreadyExists(undefined))
    return settled
  }

  return {
    name: 'volumesnapshot',
    watch: (sink) => {
      const allClaims = (): void =>
        claims.cache.list().forEach((claim) => {
          if (!isBound(claim) && snapshotOf(claim) !== undefined) sink.add(claimPrefix + keyOf(claim))
        })
      return together(
        snapshots.onChange(({ object }) => {
          sink.add(keyOf(object))
          sink.add(contentPrefix + (object.status?.boundVolumeSnapshotContentName ?? contentName(object)))
          allClaims()
        }),
        contents.onChange(({ object }) => {
          const { namespace, name } = object.spec.volumeSnapshotRef
          sink.add(contentPrefix + (object.metadata.name ?? ''))
          sink.add(`${namespace}/${name}`)
        }),
        snapshotClasses.onChange(() => snapshots.cache.list().forEach((snapshot) => sink.add(keyOf(snapshot)))),
        volumes.onChange(({ object }) => {
          // A copy that is complete, or gone.
          if (object.metadata.annotations?.[copyOf] !== undefined)
            contents.cache.list().forEach((content) => sink.add(contentPrefix + (content.metadata.name ?? '')))
        }),
        claims.onChange(({ object }) => {
          if (snapshotOf(object) !== undefined) sink.add(claimPrefix + keyOf(object))
          snapshots.cache.list().forEach((snapshot) => {
            if (
              snapshot.status?.readyToUse !== true &&
              snapshot.spec.source.persistentVolumeClaimName === object.metadata.name
            )
              sink.add(keyOf(snapshot))
          })
        }),
      )
    },
    reconcile: (key) => {
      if (key.startsWith(contentPrefix)) return reconcileContent(key.slice(contentPrefix.length))
      return key.startsWith(claimPrefix) ? reconcileClaim(key.slice(claimPrefix.length)) : reconcileSnapshot(key)
    },
  }
}
