// shoal image load: an image archive for all peers.
import { Readable } from 'node:stream'
import { controlRoutes } from '../../control/routes.ts'
import { openImageArchive } from '../machines/image-archive.ts'
import { lineProgress, type Progress } from '../progress.ts'
import { targetFlags } from '../remote/flags.ts'
import { askDaemon } from '../target.ts'
import { defineVerb } from '../verb.ts'

/** Without a word. A large image takes long on slow disks, and a daemon that ends closes the connection. */
const loadTimeoutMs = 3_600_000

/** The same stream, which says when all of it has been sent. */
function told(archive: Readable, progress: Progress): Readable {
  let bytes = 0
  const sent = (): string => `${Math.ceil(bytes / 1_000_000)} MB sent`
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const chunk of archive) {
      bytes += chunk.length
      yield chunk
    }
    progress.step(`${sent()}; all nodes load the image`)
  }
  return Readable.from(counted(), { objectMode: false })
}

export const imageLoadVerb = defineVerb({
  usage: 'image load <archive>',
  summary: 'load an image onto every full peer from an archive (docker save), an OCI folder or standard input (-)',
  changes: true,
  flags: targetFlags,
  examples: ['shoal image load nginx.tar.gz', 'docker save app:1 | shoal image load -'],
  run: async (context, [archive], flags) => {
    const openStream = async (): Promise<Readable> => {
      const opened = await openImageArchive(archive, () => process.stdin)
      return context.isWatched === true ? told(opened, lineProgress(context.err, () => performance.now())) : opened
    }
    const request = controlRoutes.loadImage.request({ ...(archive === '-' ? { stream: await openStream() } : { openStream }), timeoutMs: loadTimeoutMs })
    const { loaded, failed } = await askDaemon(context, flags, request)
    for (const { peer, images } of loaded) context.out(`${peer}: ${images.join(', ')}`)
    for (const { peer, error } of failed) context.err(`${peer}: not loaded: ${error}`)
    return failed.length === 0 ? 0 : 1
  },
})
