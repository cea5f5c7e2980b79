{{- if ne (toString .Values.drainGuard) "false" }}
# The driver runs this pod on the machine of each voter, together with a PodDisruptionBudget. `kubectl drain` waits
# until the driver deletes both.
apiVersion: v1
kind: PodTemplate
metadata:
  name: lockstep-drain-guard
  namespace: {{ .Release.Namespace }}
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
    {{- with .Values.priorityClassName }}
    priorityClassName: {{ . }}
    {{- end }}
    {{- with .Values.image.pullSecrets }}
    imagePullSecrets: {{- toYaml . | nindent 6 }}
    {{- end }}
    containers:
      - name: guard
        image: {{ include "lockstep.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [sleep, infinity]
        resources:
          requests: {cpu: 1m, memory: 4Mi}
        securityContext:
          runAsUser: 65534
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
{{- if semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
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
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:lockstep"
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
        kubernetes.io/metadata.name: {{ .Release.Namespace }}
{{- end }}
{{- end }}
