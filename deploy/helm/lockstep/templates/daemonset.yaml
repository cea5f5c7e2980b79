{{- $image := include "lockstep.image" . }}
{{- $kubelet := clean .Values.kubeletDirectory -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lockstep
  namespace: {{ .Release.Namespace }}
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
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      initContainers:
        # Fails while the disk that held the directory at the last start is not mounted.
        - name: disk
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - disk
            - {{ $kubelet }}/plugins/csi.lockstep.dev/disk{{ clean .Values.directory | replace "/" "-" }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            seLinuxOptions: {type: spc_t}
            capabilities:
              drop: [ALL]
              add: [DAC_OVERRIDE]
          resources: {{- toYaml .Values.resources.volumes | nindent 12 }}
          volumeMounts:
            - {name: directory, mountPath: /srv, readOnly: true}
            - name: disks
              mountPath: {{ $kubelet }}/plugins/csi.lockstep.dev
      containers:
        - name: node
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [pod]
          env:
            - name: LOCKSTEP_ID
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: LOCKSTEP_LISTEN
              value: "$(HOST_IP):{{ .Values.ports.peers }}"
            - name: LOCKSTEP_HTTP
              value: "127.0.0.1:{{ .Values.ports.api }}"
            {{- range $key, $value := .Values.settings }}
            - name: LOCKSTEP_{{ $key | upper | replace "-" "_" }}
              value: {{ include "lockstep.setting" $value | quote }}
            {{- end }}
          ports:
            - name: peers
              containerPort: {{ .Values.ports.peers }}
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
              port: {{ .Values.ports.api }}
              path: /readyz
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources.node | nindent 12 }}
          volumeMounts:
            - {name: directory, mountPath: /srv}
        - name: volumes
          image: {{ $image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - volumes
            - kubernetes
            - --node=$(NODE)
            - --kubelet={{ $kubelet }}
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
          resources: {{- toYaml .Values.resources.volumes | nindent 12 }}
          volumeMounts:
            - {name: directory, mountPath: /srv}
            - {name: uses, mountPath: /run/lockstep-kubernetes}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - name: registry
              mountPath: {{ $kubelet }}/plugins_registry
            - name: pods
              mountPath: {{ $kubelet }}/pods
              mountPropagation: Bidirectional
      volumes:
        - name: directory
          hostPath:
            path: {{ .Values.directory }}
            type: {{ eq (toString .Values.createDirectory) "false" | ternary "Directory" "DirectoryOrCreate" }}
        - name: disks
          hostPath:
            path: {{ $kubelet }}/plugins/csi.lockstep.dev
            type: DirectoryOrCreate
        - name: uses
          hostPath:
            path: /run/lockstep-kubernetes
            type: DirectoryOrCreate
        - name: registry
          hostPath:
            path: {{ $kubelet }}/plugins_registry
            type: Directory
        - name: pods
          hostPath:
            path: {{ $kubelet }}/pods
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
