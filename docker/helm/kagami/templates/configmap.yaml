{{- $name := include "kagami.name" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "kagami.labels" . | nindent 4 }}
data:
  {{- range $id := until (int .Values.replicas) }}
  {{ $name }}-{{ $id }}.properties: |
    {{- include "kagami.properties" (list $ $id) | trimPrefix "\n" | nindent 4 }}
  {{- end }}
  {{- if (.Values.recovery).enabled }}
  recovery-job: {{ include "kagami.recoveryJob" . }}
  # The first node, as a cluster of its own.
  recovery.properties: |
    {{- regexReplaceAll `\n(process\.roles|controller\.quorum\.voters|broker\.rack)=.*` (include "kagami.properties" (list . 0)) "" | trimPrefix "\n" | nindent 4 }}
  {{- end }}
  # For the CLI in a pod.
  admin.properties: |
    bootstrap.servers={{ range $id := until 3 }}{{ if $id }},{{ end }}{{ $name }}-{{ $id }}.{{ include "kagami.domain" $ }}:{{ int $.Values.ports.client }}{{ end }}
    {{- if not .Values.plaintext }}
    security.protocol=SASL_SSL
    ssl.truststore.type=PEM
    ssl.truststore.location=/run/kagami/tls/ca.crt
    sasl.mechanism=PLAIN
    sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
      username="kagami-admin" password="${directory:/run/kagami/sasl:admin-password}";
    {{- else }}
    allow.plaintext=true
    {{- end }}
  {{- if .Values.zones.rack }}
  read-zone.sh: |
    {{- .Files.Get "files/read-zone.sh" | trim | nindent 4 }}
  {{- end }}
