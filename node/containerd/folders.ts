// Where containerd keeps its files, and where Shoal keeps its own beside them. Pure.
import { join } from 'node:path'

/** Where a containerd keeps and finds its things. */
export interface ContainerdFolders {
  readonly root: string
  readonly state: string
  /** The socket of its interfaces. */
  readonly socket: string
  readonly runcState: string
  /** Network configurations. */
  readonly cniConfigurations: string
}

/** Of an installed node, where the system may have a containerd too. */
export const installedFolders: ContainerdFolders = {
  root: '/var/lib/shoal-containerd',
  state: '/run/shoal-containerd',
  socket: '/run/shoal-containerd/containerd.sock',
  runcState: '/run/shoal-containerd/runc',
  cniConfigurations: '/var/lib/shoal/cni',
}

/** The containerd namespace of Kubernetes. */
export const namespace = 'k8s.io'

const places = {
  database: 'io.containerd.metadata.v1.bolt/meta.db',
  snapshotter: 'io.containerd.snapshotter.v1.overlayfs',
  snapshotDatabase: 'io.containerd.snapshotter.v1.overlayfs/metadata.db',
  snapshots: 'io.containerd.snapshotter.v1.overlayfs/snapshots',
  content: 'io.containerd.content.v1.content',
  downloads: 'io.containerd.content.v1.content/ingest',
  // These two are also in the state folder.
  cri: 'io.containerd.grpc.v1.cri',
  tasks: `io.containerd.runtime.v2.task/${namespace}`,
  // The rest is Shoal's.
  importMarks: 'imported',
  checkpoint: 'shoal-checkpoint.json',
  saved: 'shoal-rebuild',
  savedImages: 'shoal-rebuild/images.json',
  unnamed: 'shoal-lost+found',
} as const

/** A path in containerd's root or state folder. */
export const pathIn = (folder: string, place: keyof typeof places): string => join(folder, places[place])

/** The folder of blobs in an OCI layout. The content store has the same structure. */
export const blobsIn = (layout: string): string => join(layout, 'blobs/sha256')

/** The path of a blob, relative to its layout. */
export const blobPath = (digest: string): string => join('blobs', digest.replace(':', '/'))

/** Whatever starts Shoal's own containerd, and starts it again when it ends, writes its process id here. */
export const pidFileBeside = (socket: string): string => join(socket, '../shoal-runtime.pid')
