// Replaces damaged databases of containerd and keeps its images. containerd deletes every blob that its database does
// not list, so the blobs are first saved as hard links, and then imported from there. The links go only once the import
// is verified and on disk. After an interruption at any point, the next start continues.
import { link, mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { messageOf } from '../base/errors.ts'
import { expecting, ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import { feed, outputOf } from '../platform/piped-programs.ts'
import { readBolt } from './bolt.ts'
import { syncRoot } from './checkpoint.ts'
import { entriesOf, removeContainers } from './containers.ts'
import { contentOf } from './content.ts'
import { blobPath, blobsIn, type ContainerdFolders, pathIn } from './folders.ts'
import { mustRun, withContainerd } from './maintenance.ts'
import { type ImageRecord, imagesIn } from './records.ts'

async function savedImages(root: string): Promise<readonly ImageRecord[]> {
  return JSON.parse(await readFile(pathIn(root, 'savedImages'), 'utf8').catch(ifMissing('[]')))
}

const saveImages = (root: string, images: readonly ImageRecord[]): Promise<void> =>
  writeFileAtomic(pathIn(root, 'savedImages'), JSON.stringify(images), { flush: true })

/** Saves the images, and leaves containerd with no data. If their names are lost too, the blobs go to lost+found. */
export async function reset(folders: ContainerdFolders, images: readonly ImageRecord[] | undefined): Promise<void> {
  const { root } = folders
  const saved = blobsIn(pathIn(root, images === undefined ? 'unnamed' : 'saved'))
  await mkdir(saved, { recursive: true, mode: 0o700 })
  for (const blob of await entriesOf(blobsIn(pathIn(root, 'content'))))
    await link(blob, join(saved, basename(blob))).catch(expecting(['EEXIST'], undefined))
  if (images !== undefined) {
    const byName = new Map([...(await savedImages(root)), ...images].map((image) => [image.name, image]))
    await saveImages(root, [...byName.values()])
  }
  await syncRoot(root)
  await removeContainers(folders)
  // Content without a database counts as damage, so in this order an interrupted reset is repeated.
  for (const place of ['database', 'importMarks', 'cri', 'snapshotter', 'content'] as const)
    await rm(pathIn(root, place), { recursive: true, force: true })
}

/** Imports one image under all its names. False if its blobs are missing or corrupt. It is unpacked on first use. */
async function importImage(
  root: string,
  ctrFlags: readonly string[],
  digest: string,
  names: readonly ImageRecord[],
): Promise<boolean> {
  const layout = pathIn(root, 'saved')
  const { present, missing, platforms } = contentOf(layout, { digest })
  const ownPlatform = `linux/${process.arch === 'x64' ? 'amd64' : process.arch}`
  const platform = platforms.find((name) => name.startsWith(ownPlatform)) ?? platforms[0]
  if (platform === undefined) return false
  const { size } = await stat(join(layout, blobPath(digest)))
  const manifests = names.map(({ name, mediaType }) => ({
    mediaType,
    digest,
    size,
    annotations: { 'io.containerd.image.name': name },
  }))
  await writeFile(join(layout, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
  await writeFile(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
  const local = /--local\b/.test(await mustRun('ctr', 'images', 'import', '--help')) ? ['--local'] : []
  const selection = missing.length === 0 ? ['--all-platforms'] : ['--platform', platform]
  const files = ['oci-layout', 'index.json', ...new Set(present.map(blobPath))]
  // Without padding, which ctr does not read.
  const archive = outputOf('tar', ['-C', layout, '--blocking-factor=1', '-cf', '-', ...files])
  await feed('ctr', [...ctrFlags, 'images', 'import', ...local, ...selection, '--no-unpack', '-'], archive)
  // containerd stores a corrupt blob under another digest, and reports no error.
  if (contentOf(pathIn(root, 'content'), { digest }).platforms.includes(platform)) return true
  await mustRun('ctr', ...ctrFlags, 'images', 'remove', ...names.map(({ name }) => name))
  return false
}

/** Imports the saved images, if there are any. Returns those that the next start should try again. */
export async function importSaved(
  folders: ContainerdFolders,
  report: (line: string) => void,
): Promise<readonly ImageRecord[]> {
  const { root } = folders
  const known = new Set(readBolt(pathIn(root, 'database'), imagesIn).map(({ name }) => name))
  const wanted = (await savedImages(root)).filter(({ name }) => !known.has(name))
  const failed: ImageRecord[] = []
  if (wanted.length === 0) return failed
  await withContainerd(folders, async (ctrFlags) => {
    for (const [digest, names] of Map.groupBy(wanted, (image) => image.digest)) {
      const label = names.map(({ name }) => name).join(', ')
      try {
        const isRestored = await importImage(root, ctrFlags, digest, names)
        report(isRestored ? `restored ${label}` : `dropped ${label}: its files are missing or corrupt`)
      } catch (error) {
        report(`could not restore ${label}, and will retry at the next start: ${messageOf(error)}`)
        failed.push(...names)
      }
    }
  })
  return failed
}

/** Deletes what was saved, except for these images. Call it once the others are in the checkpoint. */
export async function releaseSaved(root: string, kept: readonly ImageRecord[]): Promise<void> {
  const layout = pathIn(root, 'saved')
  if (kept.length === 0) return rm(layout, { recursive: true, force: true })
  await saveImages(root, kept)
  const needed = new Set(kept.flatMap((image) => contentOf(layout, image).present))
  for (const blob of await entriesOf(blobsIn(layout))) if (!needed.has(`sha256:${basename(blob)}`)) await rm(blob)
}
