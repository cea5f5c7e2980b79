# The Helm chart as one file for `kubectl apply`; see docs/kubernetes.md. Made by scripts/build/manifest.sh.
apiVersion: v1
kind: Namespace
metadata:
  name: lockstep
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
# GKE admits a pod with a system priority class only in a namespace that has a quota for that class.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: lockstep
  namespace: lockstep
spec:
  hard: {pods: "1000"}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-node-critical]}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lockstep
  namespace: lockstep
automountServiceAccountToken: false
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: lockstep
provisioner: csi.lockstep.dev
reclaimPolicy: Delete
parameters:
  staleStart: "false"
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
    namespace: lockstep
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lockstep
  namespace: lockstep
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
    verbs: [list, create, delete]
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
  namespace: lockstep
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lockstep}
subjects:
  - kind: ServiceAccount
    name: lockstep
    namespace: lockstep
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lockstep
  namespace: lockstep
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: lockstep
  # Pods are updated one at a time, so that the cluster keeps its majority.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lockstep
      annotations:
        kubectl.kubernetes.io/default-container: node
    spec:
      serviceAccountName: lockstep
      hostNetwork: true
      dnsPolicy: Default
      enableServiceLinks: false
      # A node needs up to 80 s to make its last writes durable.
      terminationGracePeriodSeconds: 90
      priorityClassName: system-node-critical
      nodeSelector:
        kubernetes.io/os: linux
      initContainers:
        # Fails while the disk that held the directory at the last start is not mounted.
        - name: disk
          image: "lockstep:1.3.0-SNAPSHOT"
          imagePullPolicy: IfNotPresent
          args:
            - disk
            - /var/lib/kubelet/plugins/csi.lockstep.dev/disk-var-lib-lockstep
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            seLinuxOptions: {type: spc_t}
            capabilities:
              drop: [ALL]
              add: [DAC_OVERRIDE]
          resources:
            requests:
              cpu: 50m
              memory: 160Mi
          volumeMounts:
            - {name: directory, mountPath: /srv, readOnly: true}
            - name: disks
              mountPath: /var/lib/kubelet/plugins/csi.lockstep.dev
      containers:
        - name: node
          image: "lockstep:1.3.0-SNAPSHOT"
          imagePullPolicy: IfNotPresent
          args: [pod]
          env:
            - name: LOCKSTEP_ID
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: LOCKSTEP_LISTEN
              value: "$(HOST_IP):8001"
            - name: LOCKSTEP_HTTP
              value: "127.0.0.1:9801"
          ports:
            - name: peers
              containerPort: 8001
          securityContext:
            allowPrivilegeEscalation: false
            # The kubelet does not relabel a hostPath volume, so SELinux would deny a confined container access to it.
            seLinuxOptions: {type: spc_t}
            capabilities:
              drop: [ALL]
              add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID, LEASE]
          readinessProbe:
            httpGet:
              host: 127.0.0.1
              port: 9801
              path: /readyz
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - {name: directory, mountPath: /srv}
        - name: volumes
          image: "lockstep:1.3.0-SNAPSHOT"
          imagePullPolicy: IfNotPresent
          args:
            - volumes
            - kubernetes
            - --node=$(NODE)
            - --kubelet=/var/lib/kubelet
          env:
            - name: NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          # Only a privileged container can propagate its mounts to the host.
          securityContext:
            privileged: true
          # The container is ready once the kubelet has registered the driver and the node has its role in the
          # cluster and its files. Until then, the probe prints the reason.
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - |
                  line="the driver is starting"
                  [ ! -e /tmp/lockstep-readiness ] || read -r line </tmp/lockstep-readiness
                  echo "$line"
                  [ "$line" = ready ]
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 50m
              memory: 160Mi
          volumeMounts:
            - {name: directory, mountPath: /srv}
            - {name: uses, mountPath: /run/lockstep-kubernetes}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - name: registry
              mountPath: /var/lib/kubelet/plugins_registry
            - name: pods
              mountPath: /var/lib/kubelet/pods
              mountPropagation: Bidirectional
      volumes:
        - name: directory
          hostPath:
            path: /var/lib/lockstep
            type: DirectoryOrCreate
        - name: disks
          hostPath:
            path: /var/lib/kubelet/plugins/csi.lockstep.dev
            type: DirectoryOrCreate
        - name: uses
          hostPath:
            path: /run/lockstep-kubernetes
            type: DirectoryOrCreate
        - name: registry
          hostPath:
            path: /var/lib/kubelet/plugins_registry
            type: Directory
        - name: pods
          hostPath:
            path: /var/lib/kubelet/pods
            type: Directory
        # Only the container "volumes" gets the credentials of the service account.
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
---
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
# The driver runs this pod on the machine of each voter, together with a PodDisruptionBudget. `kubectl drain` waits
# until the driver deletes both.
apiVersion: v1
kind: PodTemplate
metadata:
  name: lockstep-drain-guard
  namespace: lockstep
template:
  metadata:
    labels:
      app.kubernetes.io/name: lockstep-drain-guard
      sidecar.istio.io/inject: "false"
    annotations:
      linkerd.io/inject: disabled
  spec:
    automountServiceAccountToken: false
    enableServiceLinks: false
    terminationGracePeriodSeconds: 0
    tolerations: [{operator: Exists}]
    priorityClassName: system-node-critical
    containers:
      - name: guard
        image: "lockstep:1.3.0-SNAPSHOT"
        imagePullPolicy: IfNotPresent
        command: [sleep, infinity]
        resources:
          requests: {cpu: 1m, memory: 4Mi}
        securityContext:
          runAsUser: 65534
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
---
# The namespace allows privileged pods. Without this policy, the permission to create guards would give the driver root
# access to every machine of the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lockstep-drain-guard
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: by-the-driver
      expression: request.userInfo.username == "system:serviceaccount:lockstep:lockstep"
  validations:
    - message: the Lockstep driver may create only unprivileged pods without volumes
      expression: >-
        !has(object.spec.volumes) && !has(object.spec.initContainers)
        && !object.spec.?hostNetwork.orValue(false) && !object.spec.?hostPID.orValue(false)
        && !object.spec.?hostIPC.orValue(false)
        && object.spec.containers.all(c,
        !c.?securityContext.?allowPrivilegeEscalation.orValue(true)
        && !c.?securityContext.?capabilities.?add.hasValue() && !has(c.ports) && !has(c.envFrom)
        && c.?env.orValue([]).all(e, !e.?valueFrom.?secretKeyRef.hasValue()))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lockstep-drain-guard
spec:
  policyName: lockstep-drain-guard
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: lockstep
