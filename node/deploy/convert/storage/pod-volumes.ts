// The volumes of a Pod and the mounts of its container, and the init containers that fill volumes.
import { relative } from 'node:path'
import type { Container, Volume, VolumeMount } from '../../../objects/generated/core-v1.ts'
import { isWithin } from '../../compose/disk.ts'
import type { ProjectFile, Service } from '../../compose/types.ts'
import { filesVolume } from '../contents.ts'
import type { Converting } from '../converting.ts'
import { carrierImage } from '../images.ts'
import { liveTemplates } from '../live.ts'
import { hashOf, objectName, unlessEmpty } from '../names.ts'
import type { Storage } from './mounts.ts'
import type { Mounting } from './types.ts'

/** The name of the init container that fills empty claims, as Docker fills new volumes. */
export const fillerName = 'fill-volumes'

/** The `subPath` that shows all files of a ConfigMap or a Secret. */
export const wholeFolder = '..data'

/** Takes triples: `image` or `files`, a folder, and the volume. The mark makes it begin again after it was cut off. */
const fillScript = (finish: string): string => `set -e
command -v cp >/dev/null || exit 0
while [ $# -gt 0 ]; do
  kind=$1 from=$2 to=$3 mark=$3/.being-filled
  shift 3
  [ -d "$from" ] || continue
  [ -e "$mark" ] || for entry in "$to"/* "$to"/.[!.]*; do
    if [ -e "$entry" ] && [ "$entry" != "$to/lost+found" ]; then continue 2; fi
  done
  : >"$mark"
  cp -a "$from/." "$to/"
  [ "$kind" = image ] || chmod -R a+rwX "$to"
  ${finish}
done`

/** The script of Shoal 0.2.0. */
const unsyncedFill = fillScript('rm -f "$mark"')

/** The files are on disk before the mark is removed, and so is its removal before the service writes. */
const syncedFill = fillScript(`flush() { ! command -v sync >/dev/null || sync "$@" || sync; }
  for entry in "$from"/* "$from"/.[!.]*; do
    if [ -e "$entry" ]; then flush -f "$to"; break; fi
  done
  rm -f "$mark"
  flush "$to"`)

/** A deployed service keeps its script while its volumes stay the same: another one would restart it for nothing. */
function fillScriptOf({ name }: Service, triples: readonly string[], { options: { live = [] } }: Converting): string {
  const isFilled = liveTemplates(live, name)
    .flatMap(({ spec }) => spec?.initContainers ?? [])
    .some(({ command = [], args = [] }) => command.includes(unsyncedFill) && args.join() === triples.join())
  return isFilled ? unsyncedFill : syncedFill
}

/** Takes the empty files that are to make places for further mounts. */
const copyScript = `set -e
cp -a /files/. /volume/
for file; do file=/volume/$file; mkdir -p "\${file%/*}"; touch "$file"; done
chmod -R a+rX /volume`

/** What a Pod gets for its storage. */
export interface PodVolumes {
  readonly volumes: readonly Volume[]
  readonly mounts: readonly VolumeMount[]
  /** The names of the volumes that are devices. */
  readonly devices: readonly string[]
  /** Init containers that copy large files out of the images that carry them. */
  readonly copiers: readonly Container[]
  /** Without the image, which is that of the service. */
  readonly filler: Container | undefined
}

interface Mounted {
  readonly mounting: Mounting
  readonly volume: Volume
}

/** Empty files that make the places for mounts within a folder of files, where the runtime cannot make them. */
function mountPoints(outer: Mounting, files: readonly ProjectFile[], all: readonly Mounting[]): readonly ProjectFile[] {
  const inner = all.filter((other) => other !== outer && isWithin(other.target, outer.target))
  return inner.flatMap(({ target, isFile = false }) => {
    const place = relative(outer.target, target)
    const exists = files.some(({ path }) => path === place || path.startsWith(`${place}/`))
    return exists ? [] : [{ path: isFile ? place : `${place}/.mount-point`, bytes: new Uint8Array(), mode: 0o644 }]
  })
}

const claimVolume = (claim: string): Volume => ({ name: claim, persistentVolumeClaim: { claimName: claim } })

function volumeOf(mounting: Mounting, all: readonly Mounting[], service: Service, converting: Converting): Volume {
  const { backing, origin, target } = mounting
  if (backing.kind === 'claim') return claimVolume(backing.claim)
  const name = `${objectName(target)}-${hashOf(target).slice(0, 4)}`
  if (backing.kind === 'other') return { name, ...backing.source }
  if (backing.kind === 'large') return { name, emptyDir: {} }
  const files = [...backing.files, ...mountPoints(mounting, backing.files, all)]
  return { name, ...filesVolume(files, backing.isSecret, { service, title: backing.title, origin }, converting) }
}

function propagationOf(
  { propagation = 'private', origin }: Mounting,
  service: Service,
  { findings }: Converting,
): string | undefined {
  if (propagation.endsWith('private')) return undefined
  if (propagation.endsWith('shared') && service.privileged) return 'Bidirectional'
  if (propagation.endsWith('shared'))
    findings.warn(origin, 'mounts that the container makes reach the machine only if it is privileged')
  return 'HostToContainer'
}

function fillerOf(
  own: readonly Mounted[],
  service: Service,
  converting: Converting,
): Pick<PodVolumes, 'filler' | 'volumes'> {
  const volumes: Volume[] = []
  const volumeMounts: VolumeMount[] = []
  const triples: string[] = []
  for (const {
    mounting: { backing, target, origin },
    volume,
  } of own) {
    const fill = 'fill' in backing ? backing.fill : undefined
    if (fill === undefined || volumeMounts.some(({ name }) => name === volume.name)) continue
    const to = `/.volumes/${volume.name}`
    volumeMounts.push({ name: volume.name, mountPath: to })
    if (fill === 'image') {
      triples.push('image', target, to)
      continue
    }
    const name = `${volume.name}-files`
    volumes.push({ name, ...filesVolume(fill, true, { service, title: volume.name, origin }, converting) })
    volumeMounts.push({ name, mountPath: `${to}-files`, readOnly: true })
    // There the kubelet keeps the files themselves; the names beside it are links.
    triples.push('files', `${to}-files/${wholeFolder}`, to)
  }
  // Only root can give the files their owners.
  const filler = {
    name: fillerName,
    command: ['/bin/sh', '-c', fillScriptOf(service, triples, converting), fillerName],
    args: triples,
    volumeMounts,
    securityContext: { runAsUser: 0 },
  }
  return { volumes, filler: triples.length > 0 ? filler : undefined }
}

/**
 * Mounts the folder in which the kubelet keeps the files themselves. The volume's root has only links into it, so
 * programs that walk the root find each file twice or not at all.
 */
export function withPlainFolders(storage: Storage): Storage {
  const mountings = storage.mountings.map((mounting) =>
    mounting.backing.kind === 'files' ? { ...mounting, subPath: mounting.subPath ?? wholeFolder } : mounting,
  )
  return { ...storage, mountings }
}

/** The volumes of a service's Pods. Adds the ConfigMaps and Secrets that they show. */
export function podVolumes(service: Service, { mountings, claims }: Storage, converting: Converting): PodVolumes {
  // Outer mounts come first, whatever the runtime does with the order.
  const sorted = mountings.toSorted((a, b) => a.target.split('/').length - b.target.split('/').length)
  const own = sorted.map((mounting) => ({ mounting, volume: volumeOf(mounting, sorted, service, converting) }))
  const mounts = own.map(({ mounting, volume }) => ({
    name: volume.name,
    mountPath: mounting.target,
    subPath: mounting.subPath,
    readOnly: mounting.readOnly || undefined,
    mountPropagation: propagationOf(mounting, service, converting),
  }))
  const copiers = own.flatMap(({ mounting, volume: { name } }) => {
    if (mounting.backing.kind !== 'large') return []
    const image = carrierImage(mounting.backing, mounting.isFile === true, converting)
    const args = unlessEmpty(mountPoints(mounting, [], sorted).map(({ path }) => path))
    return [
      {
        name: `copy-${name}`,
        image,
        command: ['/bin/sh', '-c', copyScript, 'copy'],
        args,
        volumeMounts: [{ name, mountPath: '/volume' }],
      },
    ]
  })
  const filling = fillerOf(own, service, converting)
  const volumes = [...claims.map(claimVolume), ...own.map(({ volume }) => volume), ...filling.volumes]
  return {
    volumes: [...new Map(volumes.map((volume) => [volume.name, volume])).values()],
    mounts,
    devices: own.filter(({ mounting }) => mounting.isDevice === true).map(({ volume }) => volume.name),
    copiers,
    filler: filling.filler,
  }
}
