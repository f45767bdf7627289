// Uploads as the API server knows them. It starts before the kubelet that they need, and their code is loaded with the
// first of them.
import { required } from '../../protocol/base/assert.ts'
import type { ImageUploads } from '../apiserver/handler.ts'
import { serviceUnavailable } from '../apiserver/status.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Lookups, LookupsDeps } from './lookups.ts'
import type { OpenImages } from './model/contents.ts'
import { lookupName } from './model/lookup.ts'
import type { Uploads, UploadsDeps } from './uploads.ts'

export interface UploadsOnDemand extends Startable {
  readonly answer: ImageUploads
  /** For backups. */
  readonly contents: OpenImages
  /** Until this is called, requests are answered with 503. */
  open(deps: UploadsDeps & LookupsDeps): void
}

/** Loads nothing yet. */
export function uploadsOnDemand(): UploadsOnDemand {
  let given: (UploadsDeps & LookupsDeps) | undefined
  let uploads: Promise<Uploads> | undefined
  let lookups: Promise<Lookups> | undefined
  return {
    start: () => Promise.resolve(),
    stop: async () => (await uploads)?.stop(),
    open: (deps) => {
      given = deps
    },
    contents: async () => {
      const { ImageContents } = await import('./contents.ts')
      return new ImageContents(required(given, 'the images of a peer that has started'))
    },
    answer: async (call, info) => {
      const deps = given
      if (deps === undefined) throw serviceUnavailable('this node is starting')
      if (call.method === 'POST' && info.name === lookupName) {
        lookups ??= import('./lookups.ts').then(({ Lookups }) => new Lookups(deps))
        return (await lookups).answer(call, info.namespace)
      }
      uploads ??= import('./uploads.ts').then(({ Uploads }) => new Uploads(deps))
      return (await uploads).answer(call, info)
    },
  }
}
