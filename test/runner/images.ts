// Makes what the tests of containers share, unless it is there: kubectl and the images. Jobs that run side by side
// would each make them, and those in a network namespace of their own could not download the packages.
import { hasImages, TestCluster } from '../support/clusters/cluster.ts'
import { testImage } from '../support/kubelet/containerd.ts'
import { kubectlPath } from '../support/kubectl.ts'

kubectlPath()
for (const image of ['pause', 'busybox', 'nginx'] as const) await testImage(image)
if (!hasImages()) {
  const cluster = await TestCluster.up('--peers', '1')
  await cluster.purge()
}
