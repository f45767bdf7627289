// A mount behind which nobody answers, as that of an NFS server that is gone: whoever touches it hangs. It is a file
// system in user space whose program never reads a question. Needs /dev/fuse, and root, if only of a user namespace.
import { execFileSync, spawn } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { isMountPoint } from '../../../node/kubelet/volumes/mount-table.ts'
import { eventually } from '../eventually.ts'

/** Mounts it at the folder. What it answers ends it, and whatever hangs there fails then. */
export async function hungMount(folder: string): Promise<() => Promise<void>> {
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK)
  } catch (cause) {
    throw new Error(
      'this test needs /dev/fuse, which this user may not open; root can allow it, as udev does: chmod 666 /dev/fuse',
      { cause },
    )
  }
  const script =
    'exec 3<> /dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hung "$0" && exec sleep 600'
  const server = spawn('sh', ['-c', script, folder], { stdio: 'ignore' })
  const release = async (): Promise<void> => {
    server.kill('SIGKILL')
    if (await isMountPoint(folder)) execFileSync('umount', ['-c', '-i', '-l', folder])
  }
  try {
    await eventually('the mount', () => isMountPoint(folder))
  } catch (error) {
    await release()
    throw error
  }
  return release
}
