// Which control groups the runtime wants to be named. Needs some that can be written.
import { equal, match } from 'node:assert/strict'
import { criRuntime } from '../../../../node/kubelet/runtime/cri.ts'
import { cgroupPath } from '../../../../node/kubelet/spec/cgroup-names.ts'
import { sandboxConfig } from '../../../contract/runtime.ts'
import { startContainerd } from '../../../support/kubelet/containerd.ts'

describe('kubelet / runtime / cri on a containerd that leaves control groups to systemd', () => {
  it('says so, and takes the group that follows from it', async () => {
    const containerd = await startContainerd([], (text) =>
      text.replace('BinaryName = "runc"', 'BinaryName = "runc"\n        SystemdCgroup = true'),
    )
    const runtime = criRuntime(containerd.endpoint)
    try {
      equal(await runtime.cgroupDriver(), 'systemd')
      const failure = (cgroup: string): Promise<string> =>
        runtime.runSandbox(sandboxConfig('uid', `${containerd.folder}/logs`, cgroup), '').then(() => 'none', String)
      match(await failure('/kubepods'), /expected cgroupsPath to be of format "slice:prefix:name"/)
      // Systemd itself is not there in a test. The name has passed when it is asked for.
      match(
        await failure(`${cgroupPath('systemd', '/kubepods', ['burstable', 'pod1-2'])}`),
        /systemd not running|dbus|none/,
      )
    } finally {
      runtime.close()
      await containerd.stop()
    }
  })
})
