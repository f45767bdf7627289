// Builds the pause image, which every Pod needs, for an architecture that need not be this machine's.
import { hash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { create, extract } from 'tar'
import { buildImage, pauseRecipe } from '../../node/cli/machines/images.ts'

/** Writes the image to `file`. `busybox` is the temporary folder that fetch-busybox.sh has filled. */
export async function writePauseImage(file: string, architecture: string, busybox: string): Promise<void> {
  const cwd = mkdtempSync(join(busybox, 'image-'))
  const built = join(cwd, 'built.tar')
  await buildImage(pauseRecipe, built, join(busybox, architecture))
  await extract({ file: built, cwd })

  // `buildImage` declares this machine's architecture.
  const [manifest]: [{ Config: string; Layers: string[] }] = JSON.parse(
    readFileSync(join(cwd, 'manifest.json'), 'utf8'),
  )
  const config = JSON.stringify({ ...JSON.parse(readFileSync(join(cwd, manifest.Config), 'utf8')), architecture })
  manifest.Config = `${hash('sha256', config)}.json`
  writeFileSync(join(cwd, manifest.Config), config)
  writeFileSync(join(cwd, 'manifest.json'), JSON.stringify([manifest]))

  mkdirSync(dirname(file), { recursive: true })
  await create({ file, cwd, portable: true }, ['manifest.json', manifest.Config, ...manifest.Layers])
}
