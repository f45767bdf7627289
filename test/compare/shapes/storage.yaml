# Volumes, claims and what CSI drivers write.
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-csi}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: example.com, volumeHandle: a}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: plain}
spec: {accessModes: [ReadWriteOnce], storageClassName: a, resources: {requests: {storage: 1Gi}}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: compare}
provisioner: example.com/a
parameters: {a: b}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: {name: compare}
driverName: example.com
parameters: {a: b}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: compare.example.com}
spec: {}
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: compare}
spec: {drivers: [{name: example.com, nodeID: a}]}
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: {name: plain}
storageClassName: a
capacity: 1Gi
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: compare}
spec: {attacher: example.com, nodeName: n1, source: {persistentVolumeName: a}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-host-path}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: /a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-local}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /a}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}]}]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-nfs}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  nfs: {server: a, path: /a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-iscsi}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  iscsi: {targetPortal: 'a:3260', iqn: 'iqn.2001-04.com.example:a', lun: 1, secretRef: {name: a}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-fc}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  fc: {targetWWNs: [a], lun: 1}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-rbd}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  rbd: {monitors: [a], image: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-cephfs}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  cephfs: {monitors: [a]}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-cinder}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  cinder: {volumeID: a, secretRef: {name: a, namespace: a}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-gce}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  gcePersistentDisk: {pdName: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-aws}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  awsElasticBlockStore: {volumeID: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-glusterfs}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  glusterfs: {endpoints: a, path: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-flocker}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  flocker: {datasetName: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-quobyte}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  quobyte: {registry: 'a:1', volume: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-flex}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  flexVolume: {driver: a, options: {a: b}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-azure-file}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  azureFile: {secretName: a, shareName: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-azure-disk}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  azureDisk: {diskName: a, diskURI: 'https://a.example.com/a'}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-vsphere}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  vsphereVolume: {volumePath: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-photon}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  photonPersistentDisk: {pdID: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-portworx}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  portworxVolume: {volumeID: a}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-scale-io}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  scaleIO: {gateway: a, system: a, volumeName: a, secretRef: {name: a}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: compare-storageos}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageos: {volumeName: a, secretRef: {name: a, namespace: a}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: bound}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 2Gi}}
  volumeName: a
  volumeAttributesClassName: a
  dataSourceRef: {apiGroup: example.com, kind: Sample, name: a}
status: {phase: Bound, capacity: {storage: 1Gi}, currentVolumeAttributesClassName: a, allocatedResources: {storage: 2Gi}, allocatedResourceStatuses: {storage: NodeResizePending}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: compare-zoned}
provisioner: example.com/a
allowedTopologies: [{matchLabelExpressions: [{key: a, values: [b]}]}]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: tokens.example.com}
spec: {tokenRequests: [{audience: a, expirationSeconds: 3600}], nodeAllocatableUpdatePeriodSeconds: 60}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: {name: compare-inline}
spec: {attacher: example.com, nodeName: n1, source: {inlineVolumeSpec: {accessModes: [ReadWriteOnce], csi: {driver: example.com, volumeHandle: a}}}}
