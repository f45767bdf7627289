// The kinds of volumes that this node can mount. A new kind is a file of its own and a line here.
import { csiKind } from './csi/kind.ts'
import type { CsiStorage } from './csi/storage.ts'
import { emptyDirKind } from './empty-dir.ts'
import { hostPathKind } from './host-path.ts'
import { iscsiKind } from './iscsi.ts'
import { localPathKind } from './local-path.ts'
import { localKind } from './local/kind.ts'
import { nfsKind } from './nfs.ts'
import { objectFilesKind } from './object-files.ts'
import type { VolumeKind, VolumeKindDeps } from './types.ts'

/** What single kinds need besides. */
export interface AllKindsDeps extends VolumeKindDeps {
  /** Without it volumes of storage drivers are not served. */
  readonly csi?: CsiStorage | undefined
}

/** Asked in this order; the first that serves a volume has it. */
const kinds: readonly ((deps: AllKindsDeps) => VolumeKind)[] = [
  objectFilesKind,
  emptyDirKind,
  localPathKind,
  hostPathKind,
  localKind,
  nfsKind,
  iscsiKind,
  csiKind,
]

/** One of each kind, for the volumes of this node. */
export const makeVolumeKinds = (deps: AllKindsDeps): readonly VolumeKind[] => kinds.map((make) => make(deps))
