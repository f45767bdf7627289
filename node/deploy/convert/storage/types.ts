// What stands behind a path in a container, between the compose file and the Pod.
import type { Volume } from '../../../objects/generated/core-v1.ts'
import type { Origin, ProjectFile } from '../../compose/types.ts'

/** A PersistentVolumeClaim. While it is empty it is filled from the image, or from files of the project. */
export interface ClaimBacking {
  readonly kind: 'claim'
  readonly claim: string
  readonly fill: 'image' | readonly ProjectFile[] | undefined
}

/** Files of the project, which the container can only read. */
export interface FilesBacking {
  readonly kind: 'files'
  readonly title: string
  readonly files: readonly ProjectFile[]
  readonly isSecret: boolean
}

/**
 * A file or a folder of the project that is too large for a ConfigMap. It travels in an image, and the container can
 * only read it.
 */
export interface LargeBacking {
  readonly kind: 'large'
  readonly path: string
  /** As the project names it. */
  readonly name: string
}

/** Any other source of a volume. */
export interface OtherBacking {
  readonly kind: 'other'
  readonly source: Omit<Volume, 'name'>
  /** Whether data is kept there that outlives the Pod. */
  readonly isLasting: boolean
  readonly fill?: 'image'
}

/** One mount of a container. */
export interface Mounting {
  readonly origin: Origin
  readonly target: string
  readonly backing: ClaimBacking | FilesBacking | LargeBacking | OtherBacking
  readonly readOnly: boolean
  readonly subPath?: string | undefined
  readonly isFile?: boolean
  readonly isDevice?: boolean
  readonly propagation?: string | undefined
}
