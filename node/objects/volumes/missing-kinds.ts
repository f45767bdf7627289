// The kinds of volumes that no machine can mount. Most were part of Kubernetes once and have become CSI drivers: then
// the driver is named that people install instead. Pure.
// Source: Kubernetes documentation, Volumes (types); the names of drivers are those that Kubernetes translates old
// volumes to, or their makers'.

/** By kind: the CSI driver that has taken its place; empty where there is none. */
const successors: ReadonlyMap<string, string> = new Map([
  ['awsElasticBlockStore', 'ebs.csi.aws.com'],
  ['azureDisk', 'disk.csi.azure.com'],
  ['azureFile', 'file.csi.azure.com'],
  ['cephfs', 'cephfs.csi.ceph.com'],
  ['cinder', 'cinder.csi.openstack.org'],
  ['gcePersistentDisk', 'pd.csi.storage.gke.io'],
  ['portworxVolume', 'pxd.portworx.com'],
  ['quobyte', 'csi.quobyte.com'],
  ['rbd', 'rbd.csi.ceph.com'],
  ['scaleIO', 'csi-vxflexos.dellemc.com'],
  ['storageos', 'csi.storageos.com'],
  ['vsphereVolume', 'csi.vsphere.vmware.com'],
  ['fc', ''],
  ['flexVolume', ''],
  ['flocker', ''],
  ['glusterfs', ''],
  ['photonPersistentDisk', ''],
])

/** What to take in the place of a kind that is missing; undefined for one that works. */
export function insteadOfKind(kind: string): string | undefined {
  if (kind === 'gitRepo') return 'clone into an emptyDir in an init container'
  const driver = successors.get(kind)
  if (driver === undefined) return undefined
  return `install ${driver === '' ? 'a CSI driver' : `the CSI driver ${driver}`}, and make the volume one of kind csi`
}
