// Makes up for two things that containerd 2.1 lacks when it mounts images.
// - It would mount the whole image in place of a part (`subPath`), without a word. But it mounts an image for as long
//   as the sandbox lives, and tells where in the status of a container. So a container is made and removed again to
//   learn that place, and the real one gets a path below it. No container can write there, so what is checked stays as
//   it is.
// - In a user namespace it would have the ids of an overlay mapped, which most kernels refuse. So they are not: the
//   files are nobody's.
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { runtimeError } from '../errors.ts'
import type { Call } from '../rpc.ts'
import type { ContainerConfig, RuntimeMount } from './types.ts'

const isPart = ({ imageSubPath = '' }: RuntimeMount): boolean => imageSubPath !== ''

async function partAt(
  root: string | undefined,
  { containerPath, imageSubPath = '', propagation }: RuntimeMount,
): Promise<RuntimeMount> {
  const refused = (why: string): Error =>
    runtimeError.make({
      call: 'CreateContainer',
      notFound: false,
      reason: `failed to mount subPath "${imageSubPath}" of an image volume: ${why}`,
    })
  if (root === undefined || root === '') throw refused("the runtime does not report the image's location")
  const hostPath = await realpath(join(root, imageSubPath)).catch(ifMissing(undefined))
  if (hostPath === undefined) throw refused('the image has no such path')
  if (!`${hostPath}/`.startsWith(`${await realpath(root)}/`)) throw refused('it points outside the image')
  return { containerPath, hostPath, readonly: true, propagation }
}

/**
 * The configuration in a form that this runtime honours. `create` makes a container and answers its id. Rejects with
 * runtimeError.
 */
export async function withImageMounts(
  call: Call,
  wanted: ContainerConfig,
  create: (config: ContainerConfig) => Promise<string>,
): Promise<ContainerConfig> {
  if (wanted.mounts.every(({ image }) => image === undefined)) return wanted
  const { runtimeName, runtimeVersion } = await call<{ runtimeName: string; runtimeVersion: string }>('Version', {
    version: 'v1',
  })
  if (runtimeName !== 'containerd' || !/^v?2\.1\./.test(runtimeVersion)) return wanted
  const config = {
    ...wanted,
    mounts: wanted.mounts.map((mount) =>
      mount.image === undefined ? mount : { ...mount, uidMappings: [], gidMappings: [] },
    ),
  }
  if (!config.mounts.some(isPart)) return config
  const id = await create(config)
  try {
    const { status } = await call<{ status: { mounts: readonly RuntimeMount[] } }>('ContainerStatus', { id })
    const rootOf = (mount: RuntimeMount): string | undefined =>
      status.mounts.find(({ containerPath }) => containerPath === mount.containerPath)?.hostPath
    return {
      ...config,
      mounts: await Promise.all(
        config.mounts.map(async (mount) => (isPart(mount) ? partAt(rootOf(mount), mount) : mount)),
      ),
    }
  } finally {
    await call('RemoveContainer', { id })
  }
}
