{{- $name := include "kagami.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "kagami.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # The nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {{- include "kagami.selector" . | nindent 4 }}
  ports:
    {{- range list "client" "broker" "controller" "metrics" }}
    - {name: {{ . }}, port: {{ get $.Values.ports . | int }}, targetPort: {{ . }}}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "kagami.labels" . | nindent 4 }}
spec:
  # A pod with a lagging replica is not ready but serves clients, and under load that can be every pod.
  publishNotReadyAddresses: true
  selector: {{- include "kagami.selector" . | nindent 4 }}
  ports:
    - {name: client, port: {{ int .Values.ports.client }}, targetPort: client}
{{- range $id, $address := .Values.external.addresses }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}-external
  labels: {{- include "kagami.labels" $ | nindent 4 }}
  annotations: {{ $address.annotations | default dict | toJson }}
spec:
  type: {{ $.Values.external.type }}
  {{- with $.Values.external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  # A node can lead some partitions while it catches up on others.
  publishNotReadyAddresses: true
  selector: {{- include "kagami.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: external
      port: {{ int $address.port }}
      targetPort: external
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ int $address.port }}
      {{- end }}
{{- end }}
