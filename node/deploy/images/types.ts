// What `shoal deploy` asks of this folder: an image, built here or lying here, put into the cluster. `imageSender` in
// sender.ts does it.
import type { Transport } from '../../client/types.ts'
import type { ImageConfig } from '../../images/model/config.ts'

type Texts = { readonly [name: string]: string }

/** A secret that `RUN --mount=type=secret,id=…` may read. It is in no layer afterwards. */
export type BuildSecret =
  | { readonly id: string; readonly file: string }
  | { readonly id: string; readonly value: string }

/** How to build one image, in the words of the Compose Specification's `build`. Paths are absolute. */
export interface ImageBuild {
  /** A folder, or the URL of a Git repository. */
  readonly context: string
  /** Relative to the context, or absolute. Without it and `dockerfileInline`: the context's Dockerfile. */
  readonly dockerfile?: string | undefined
  readonly dockerfileInline?: string | undefined
  readonly args?: Texts | undefined
  readonly target?: string | undefined
  readonly labels?: Texts | undefined
  readonly secrets?: readonly BuildSecret[] | undefined
  /** By name: a folder, a URL, `docker-image://NAME`, or `service:NAME` for what the same sender has built before. */
  readonly additionalContexts?: Texts | undefined
  /** The network of RUN steps: `host`, `none`, … */
  readonly network?: string | undefined
  /** Such as `linux/arm64`. Without any: those of the cluster's machines. */
  readonly platforms?: readonly string[] | undefined
  /** Each as `host:address`. */
  readonly extraHosts?: readonly string[] | undefined
  /** Each as `default` or `id=path`. */
  readonly ssh?: readonly string[] | undefined
  readonly noCache?: boolean | undefined
  /** Base images are pulled even if they are here. */
  readonly pull?: boolean | undefined
}

/** An image that is in the cluster now. */
export interface SentImage {
  /**
   * For a container's `image`: `shoal.internal/NAMESPACE/NAME@sha256:…`. It stays the same as long as the content does.
   */
  readonly reference: string
  /** As in the Nodes' label `kubernetes.io/arch`. Pods can run on these only. */
  readonly architectures: readonly string[]
  /** The TCP ports that it exposes, ascending. */
  readonly ports: readonly number[]
  readonly config?: ImageConfig | undefined
  /** The machines that keep it. */
  readonly holders: readonly string[]
  /** Of how many layers it consists, and how many of them the cluster lacked. */
  readonly layers: number
  readonly sentLayers: number
  /** What went over the network, compressed. */
  readonly sentBytes: number
}

/** What a sender uses of the command that it runs in. */
export interface SenderDeps {
  /** Over HTTP, as the user. */
  readonly transport: Transport
  /** For the builder. `SHOAL_BUILDER` names the one to use. */
  readonly environment: { readonly [name: string]: string | undefined }
  /** One line for each step, and every few seconds of a long one. */
  readonly progress: (line: string) => void
  /** The lines that the builder writes. A failure has the last of them in its message too. */
  readonly builderOutput?: ((line: string) => void) | undefined
  /** What the user should know though all went well, such as that only one machine keeps the image. */
  readonly warn: (line: string) => void
  /** Ends the builder and the upload. */
  readonly signal?: AbortSignal | undefined
}

/** Puts images into one namespace, which need not exist yet. Methods throw what errors.ts declares. */
export interface ImageSender {
  /** Builds an image and sends it. `name` is that of its service. */
  build(name: string, build: ImageBuild): Promise<SentImage>
  /**
   * Sends the `image` if it was built on this machine, so that no registry has it; with `neverPulls` wherever it came
   * from. Undefined otherwise, also if there is no builder.
   */
  sendLocal(name: string, image: string, neverPulls?: boolean): Promise<SentImage | undefined>
}
