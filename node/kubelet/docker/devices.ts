// Turns the hostPath volumes that a Pod marks as devices into devices of its containers, like `docker run --device`.
// Admission has judged only their paths. A container can create device files in any folder that it may write, so no
// file counts unless the kernel has a device at that path.
import { chmod, chown, lstat, mkdir, readdir, readFile, realpath, rm } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { isDeviceVolume } from '../../objects/docker/annotations.ts'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { expecting, ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { containerConfigFailed } from '../errors.ts'
import type { RuntimeDevice } from '../runtime/types.ts'
import { specOf } from '../view.ts'

const refuse = (reason: string): Error => containerConfigFailed.make({ reason })

/** The device file at the path, or those in the folder. Links in the folder are left out, as in Docker. */
async function deviceFilesAt(path: string): Promise<readonly string[]> {
  const stats = await lstat(path)
  if (!stats.isDirectory()) return stats.isCharacterDevice() || stats.isBlockDevice() ? [path] : []
  const names = await readdir(path)
  return (await Promise.all(names.map((name) => deviceFilesAt(join(path, name))))).flat()
}

/** The runtime gets a copy in `folder`, since a container could replace the file after it was checked. */
async function verifiedCopy(file: string, folder: string): Promise<string> {
  const stats = await lstat(file)
  // See makedev(3).
  const major = (stats.rdev >>> 8) & 0xfff
  const minor = (stats.rdev & 0xff) | ((stats.rdev >>> 12) & 0xfff00)
  const [type, letter] = stats.isBlockDevice() ? ['block', 'b'] : ['char', 'c']
  const facts = await readFile(`/sys/dev/${type}/${major}:${minor}/uevent`, 'utf8').catch(ifMissing(''))
  const name = relative('/dev', file)
  if (!facts.split('\n').includes(`DEVNAME=${name}`))
    throw refuse(`the kernel has no device named ${file}; load its driver, or use the kernel's name for it`)
  const copy = join(folder, name)
  await mkdir(dirname(copy), { recursive: true, mode: 0o700 })
  await rm(copy, { force: true })
  const { status, stderr } = await runCommand('mknod', [copy, letter, String(major), String(minor)])
  if (status !== 0) throw refuse(`cannot pass the device ${file}: ${stderr.trim()}`)
  await chown(copy, stats.uid, stats.gid)
  // Some versions of uutils apply the umask to `mknod -m`.
  await chmod(copy, stats.mode & 0o777)
  return copy
}

/**
 * The container's devices. `folder` belongs to the kubelet; it is undefined on a rootless node, where nobody can
 * create device files. Throws containerConfigFailed.
 */
export async function hostDevices(
  pod: Pod,
  { volumeMounts = [] }: Container,
  folder: string | undefined,
): Promise<readonly RuntimeDevice[]> {
  const devices: RuntimeDevice[] = []
  for (const { name, mountPath, readOnly, subPath, subPathExpr } of volumeMounts) {
    if (!isDeviceVolume(pod, name)) continue
    const path = specOf(pod).volumes?.find((volume) => volume.name === name)?.hostPath?.path ?? ''
    if (!path.startsWith('/dev/') || (subPath ?? subPathExpr) !== undefined)
      throw refuse(`the device volume "${name}" must be a hostPath under /dev, mounted without subPath`)
    const real = await realpath(path).catch(expecting(['ENOENT', 'ENOTDIR'], ''))
    const files = real.startsWith('/dev/') ? await deviceFilesAt(real) : []
    if (files.length === 0) throw refuse(`this node has no device at ${path}; plug it in, or choose another node`)
    for (const file of files) {
      // Whoever may write /dev itself is root already, and NVIDIA's devices there are not in sysfs.
      const isTrusted = folder === undefined || dirname(file) === '/dev'
      devices.push({
        hostPath: isTrusted ? file : await verifiedCopy(file, folder),
        containerPath: join(mountPath, relative(real, file)),
        permissions: readOnly === true ? 'r' : 'rwm',
      })
    }
  }
  return devices
}
