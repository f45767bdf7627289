// The configuration of a machine's own containerd. Pure text. Several containerds on one kernel must not share sockets,
// state or cgroups, so everything is named; where the daemon may not lower oom scores, it says so.
import { dirname, join } from 'node:path'
import type { ContainerdFolders } from '../../containerd/folders.ts'
import { pauseRecipe } from './images.ts'

export interface ContainerdOptions {
  readonly cniPlugins: string
  /** The program that makes containers; runc unless told otherwise. */
  readonly runc?: string | undefined
  /** Nothing of other peers is on this machine, so nothing of it is held back. */
  readonly wholeMachine?: boolean
  /** Those of a machine unless told otherwise. */
  readonly folders?: ContainerdFolders
}

/** Of a machine of `shoal up`, and of a node in a container. */
export const machineFolders: ContainerdFolders = {
  root: '/var/lib/containerd',
  state: '/run/containerd',
  socket: '/run/containerd/containerd.sock',
  runcState: '/run/runc',
  cniConfigurations: '/var/lib/shoal/cni',
}

/** The `runc` for who may make no control groups. `main` is the program's main file, beside whose folders it lies. */
export const runcWithoutGroups = (main: string): string => join(dirname(main), 'cli/machines/runc-without-groups.sh')

/** Containers on GPUs of NVIDIA are made by a program of NVIDIA's toolkit, which people may install at any time. Without it nobody is hurt by this. It needs root. */
const nvidiaRuntime = (state: string): string => `    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia.options]
        BinaryName = "/usr/bin/nvidia-container-runtime"
        Root = "${state}"
`

/** Text of a machine's containerd configuration; paths are those inside the machine. Versions 1.6 to 2 take it: newer ones convert it. */
export function containerdConfig({ cniPlugins, runc = 'runc', wholeMachine = false, folders = machineFolders }: ContainerdOptions): string {
  return `version = 2
root = "${folders.root}"
state = "${folders.state}"
oom_score = 0
disabled_plugins = ["io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.aufs", "io.containerd.internal.v1.opt"]
[grpc]
  address = "${folders.socket}"
[ttrpc]
  address = "${folders.socket}.ttrpc"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseRecipe.name}"
  restrict_oom_score_adj = true
  disable_apparmor = ${!wholeMachine}
  disable_hugetlb_controller = true
  enable_cdi = true
  stream_server_address = "127.0.0.1"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        BinaryName = "${runc}"
        Root = "${folders.runcState}"
${runc === 'runc' ? nvidiaRuntime(folders.runcState) : ''}  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "/etc/containerd/certs.d"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${cniPlugins}"
    conf_dir = "${folders.cniConfigurations}"
[plugins."io.containerd.nri.v1.nri"]
  socket_path = "${folders.state}/nri.sock"
`
}
