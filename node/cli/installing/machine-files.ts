// What a real machine gets besides its data, whoever puts it there: `shoal install` or the Debian package. Texts and
// places are here; writing them is the business of install.ts and debian-package.ts.
import { copyFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { access, constants, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { installedFolders } from '../../containerd/folders.ts'
import { expecting } from '../../platform/failures.ts'
import { containerdConfig } from '../machines/containerd-config.ts'
import { buildImage, pauseRecipe } from '../machines/images.ts'
import { copyTree } from './tree.ts'
import { linkForEarlierVersions } from './units.ts'

/** Where the program lies. */
export const place = '/opt/shoal'

/** The systemd units, whose files are in systemd/. The container runtime comes first. */
export const units = [
  'shoal-containerd.service',
  'shoal-warden.service',
  'shoal.service',
  'shoal-shutdown.service',
] as const

/** Below /etc or /usr/lib. The last file by name counts, and unattended-upgrades brings one that gives 30 s. */
export const logindFile = 'systemd/logind.conf.d/zz-shoal.conf'

/** Its text. */
export const logindConfig = `# Shoal's Pods get this long to stop before the machine goes down (shoal-shutdown.service).
[Login]
InhibitDelayMaxSec=300
`

/** needrestart reads it, also if it is installed after Shoal. */
export const needrestartFile = 'etc/needrestart/conf.d/shoal.conf'

/** Its text, which is Perl. */
export const needrestartConfig = String.raw`# Shoal restarts its own services after an update, one node at a time.
$nrconf{override_rc}{qr(^shoal(-containerd|-warden|-shutdown)?\.service$)} = 0;
`

/** Text of /etc/default/shoal until somebody changes it. */
export const defaults = `# Options of the Shoal daemon, read by shoal.service; docs/options.md in ${place} has all of them. After a change:
#   systemctl restart shoal
#SHOAL_NAME=
#SHOAL_ADDRESS=
#SHOAL_ZONE=
`

/** Configuration of the peer's own containerd beside whatever else runs on the machine. */
export const runtimeConfig = (cniPlugins: string): string =>
  containerdConfig({
    cniPlugins,
    wholeMachine: true,
    folders: installedFolders,
  })

/**
 * Fills a folder with the program, its packages and Node, and the images that came with the project; that of sandboxes
 * is always there.
 */
export async function fillProgram(project: string, node: string, folder: string): Promise<void> {
  await copyTree(project, folder, node)
  for (const unit of units) linkForEarlierVersions(folder, unit)
  const images = join(folder, 'images')
  mkdirSync(images)
  // An installed copy has them elsewhere than an archive.
  const bundled = [join(project, 'bundle/images'), join(project, 'images')].find((one) => existsSync(one))
  if (bundled !== undefined)
    for (const name of readdirSync(bundled)) copyFileSync(join(bundled, name), join(images, name))
  const pause = join(images, '00-pause.tar')
  if (!existsSync(pause)) await buildPauseImage(project, pause)
}

/** The project keeps the packages for the next time, unless it is read-only, as on a medium or a network share. */
async function buildPauseImage(project: string, archive: string): Promise<void> {
  const bundled = join(project, 'bundle/packages')
  if (existsSync(bundled)) return buildImage(pauseRecipe, archive, bundled)
  const isWritable = await access(project, constants.W_OK).then(() => true, expecting(['EACCES', 'EROFS'], false))
  if (isWritable) return buildImage(pauseRecipe, archive, join(project, '.cache/packages'))
  const downloads = `${archive}.packages`
  await buildImage(pauseRecipe, archive, downloads)
  await rm(downloads, { recursive: true })
}
