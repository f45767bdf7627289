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
