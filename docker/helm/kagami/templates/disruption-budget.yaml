apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kagami.name" . }}
  labels: {{- include "kagami.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "kagami.selector" . | nindent 6 }}
