apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.lockstep.dev
spec:
  attachRequired: false
  podInfoOnMount: true
  # The kubelet passes fsGroup to the driver, and does not change any files itself.
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ .Values.storageClass.name }}
provisioner: csi.lockstep.dev
reclaimPolicy: {{ .Values.storageClass.reclaimPolicy }}
parameters:
  staleStart: {{ .Values.storageClass.staleStart | quote }}
