apiVersion: v1
kind: ServiceAccount
metadata:
  name: lockstep
  namespace: {{ .Release.Namespace }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lockstep
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, create, update, delete]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lockstep
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: lockstep}
subjects:
  - kind: ServiceAccount
    name: lockstep
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lockstep
  namespace: {{ .Release.Namespace }}
rules:
  # The first pod creates the Secret lockstep-cluster, so that a Helm upgrade never replaces it. Kubernetes
  # cannot restrict the create permission to one name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [lockstep-cluster]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list{{ if ne (toString .Values.drainGuard) "false" }}, create, delete{{ end }}]
  - apiGroups: [""]
    resources: [podtemplates]
    resourceNames: [lockstep-drain-guard]
    verbs: [get]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, create, delete]
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [lockstep]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lockstep
  namespace: {{ .Release.Namespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lockstep}
subjects:
  - kind: ServiceAccount
    name: lockstep
    namespace: {{ .Release.Namespace }}
