// A program of its own, which merges the trees of one snapshot. It gets a MergeOrder as its input and prints a
// MergeResult. It parses a repository's whole index, which would stall the daemon.
import { createReadStream } from 'node:fs'
import { type IncomingMessage, request, type RequestOptions } from 'node:http'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { messageOf } from '../../../base/errors.ts'
import { changesOf } from '../../../kubelet/volumes/instant/tracking/changes.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { holderFailed } from '../../errors.ts'
import { idOf, type Key } from './encryption.ts'
import { type PackFiles, TreePacks } from './packs.ts'
import { TreeMerge } from './trees.ts'

/** What to merge, and where. */
export interface MergeOrder {
  /** Of a gateway. */
  readonly url: string
  /** Restic's cache of this repository, which has the index and most trees. */
  readonly cache: string
  readonly key: Key
  readonly isCompressed: boolean
  readonly indexes: readonly string[]
  /** As for `TreeMerge.merge`. */
  readonly live: string
  readonly staged: string
  readonly paths: readonly string[]
}

/** See TreeMerge. */
export interface MergeResult {
  readonly tree: string
  readonly droppedBytes: number
}

async function send(url: string, options: RequestOptions, body?: Buffer): Promise<Buffer> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { ...options, agent: false }, resolve)
      .on('error', reject)
      .end(body)
  })
  if (response.statusCode !== 200 && response.statusCode !== 206)
    throw holderFailed.make({ reason: await text(response) })
  return buffer(response)
}

function filesOf({ url, cache }: MergeOrder): PackFiles {
  return {
    read: async (kind, name, range) => {
      const file = createReadStream(join(cache, kind, name.slice(0, 2), name), range)
      const cached = await buffer(file).catch(ifMissing(undefined))
      const headers = range === undefined ? {} : { range: `bytes=${range.start}-${range.end}` }
      return cached ?? send(`${url}${kind}/${name}`, { headers })
    },
    save: async (kind, content) => void (await send(`${url}${kind}/${idOf(content)}`, { method: 'POST' }, content)),
  }
}

async function merge(order: MergeOrder): Promise<MergeResult> {
  const packs = new TreePacks(filesOf(order), order.key, order.isCompressed)
  for (const name of order.indexes) await packs.readIndex(name)
  const trees = new TreeMerge(packs)
  const tree = await trees.merge(order.live, order.staged, changesOf(order.paths))
  await packs.flush()
  return { tree, droppedBytes: trees.droppedBytes }
}

try {
  process.stdout.write(JSON.stringify(await merge(JSON.parse(await text(process.stdin)))))
} catch (error) {
  process.stderr.write(messageOf(error))
  process.exitCode = 1
}
