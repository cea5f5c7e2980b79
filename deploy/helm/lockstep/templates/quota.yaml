{{- if hasPrefix "system-" (.Values.priorityClassName | default "") }}
# GKE admits a pod with a system priority class only in a namespace that has a quota for that class.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: lockstep
  namespace: {{ .Release.Namespace }}
spec:
  hard: {pods: "1000"}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [{{ .Values.priorityClassName }}]}
{{- end }}
