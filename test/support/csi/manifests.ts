// What a storage driver's chart installs, for the tests' driver: the CSIDriver object, and a DaemonSet whose Pods have
// the mounts and rights that node plugins of real drivers have (csi-driver-host-path, ceph-csi and csi-driver-nfs agree
// on them). No image has Node, so they take the machine's, with this checkout; `data` is a folder that all machines
// see, as a NAS would be.
import { join } from 'node:path'
import type { CSIDriverSpec } from '../../../node/objects/generated/storage-v1.ts'

const checkout = join(import.meta.dirname, '../../..')
/** Of the machine, over those of the image. */
const programs: readonly string[] = ['/usr', '/bin', '/sbin', '/lib', '/lib64', checkout]
const kubelet = '/var/lib/kubelet'

const listOf = (items: readonly object[]): string => JSON.stringify({ apiVersion: 'v1', kind: 'List', items })

export const driverName = 'test.csi.example.com'

export function driverManifests(data: string, spec: CSIDriverSpec = { attachRequired: false }): string {
  const plugin = `${kubelet}/plugins/${driverName}`
  const options = {
    name: driverName,
    data,
    socket: '/csi/csi.sock',
    endpoint: `${plugin}/csi.sock`,
    registration: `/registration/${driverName}-reg.sock`,
    needsAttachment: spec.attachRequired !== false,
  }
  const volumes = [
    { name: 'socket-dir', path: plugin, at: '/csi', type: 'DirectoryOrCreate' },
    { name: 'registration-dir', path: `${kubelet}/plugins_registry`, at: '/registration', type: 'Directory' },
    {
      name: 'mountpoint-dir',
      path: `${kubelet}/pods`,
      at: `${kubelet}/pods`,
      type: 'DirectoryOrCreate',
      mountPropagation: 'Bidirectional',
    },
    {
      name: 'plugins-dir',
      path: `${kubelet}/plugins`,
      at: `${kubelet}/plugins`,
      type: 'Directory',
      mountPropagation: 'Bidirectional',
    },
    { name: 'dev-dir', path: '/dev', at: '/dev', type: 'Directory' },
    { name: 'data', path: data, at: data, type: 'DirectoryOrCreate' },
    ...programs.map((path, i) => ({ name: `program-${i}`, path, at: path, type: 'Directory' })),
  ]
  const container = {
    name: 'driver',
    image: 'busybox',
    imagePullPolicy: 'IfNotPresent',
    securityContext: { privileged: true },
    env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    command: [
      '/bin/sh',
      '-c',
      `exec ${process.execPath} ${checkout}/test/support/csi/main.ts '${JSON.stringify(options).slice(0, -1)},"nodeId":"'$NODE_NAME'"}'`,
    ],
    volumeMounts: volumes.map(({ name, at, mountPropagation }) => ({
      name,
      mountPath: at,
      ...(mountPropagation === undefined ? {} : { mountPropagation }),
    })),
  }
  const labels = { app: 'csi-driver' }
  return listOf([
    { apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: driverName }, spec },
    {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'csi-driver', namespace: 'kube-system' },
      spec: {
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            terminationGracePeriodSeconds: 5,
            containers: [container],
            volumes: volumes.map(({ name, path, type }) => ({ name, hostPath: { path, type } })),
          },
        },
      },
    },
  ])
}

/**
 * A volume of the driver, or of another source, with a claim that is bound to it, both called `name`. The driver's
 * store must have it.
 */
export const volumeManifests = (
  name: string,
  volumeMode = 'Filesystem',
  source: object = { csi: { driver: driverName, volumeHandle: name } },
): string =>
  listOf([
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: {
        capacity: { storage: '8Mi' },
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        storageClassName: '',
        volumeMode,
        ...source,
      },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: '',
        volumeMode,
        volumeName: name,
        resources: { requests: { storage: '8Mi' } },
      },
    },
  ])
