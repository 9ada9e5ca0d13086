{{- $name := include "kagami.name" . -}}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (include "kagami.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "kagami.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings:
        # The alert rules expect one job for each cluster, with a name that starts with kagami.
        - {action: replace, targetLabel: job, replacement: kagami/{{ .Release.Namespace }}/{{ .Release.Name }}}
        # A pod keeps its name, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- merge (include "kagami.labels" . | fromYaml) .Values.alerts.labels | toYaml | nindent 4 }}
# files/alerts.yml is a link to docker/alerts.yml.
spec: {{- .Files.Get "files/alerts.yml" | trim | nindent 2 }}
{{- end }}
