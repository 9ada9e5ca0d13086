{{- $name := include "kagami.name" . -}}
{{- /* An upgrade with --reuse-values can lack it. */ -}}
{{- $bucket := .Values.bucket | default dict -}}
{{- $secrets := dict "tls" .Values.tls.secretName "sasl" .Values.sasl.secretName "mirror-key" .Values.mirrorKey.secretName "bucket" $bucket.secretName -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kagami.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node becomes ready without the others. An update still replaces one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kagami.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kagami.selector" . | nindent 8 }}
      annotations:
        # The nodes' files differ only in IDs and addresses, so that adding a node need not restart the others.
        checksum/config: {{ print (include "kagami.properties" (list . 0)) (toJson .Values.external.addresses) | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "kagami.selector" . | nindent 14 }}
      {{- if .Values.onePodPerHost }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "kagami.selector" . | nindent 18 }}
      {{- end }}
      {{- if .Values.zones.rack }}
      initContainers:
        - name: zone
          image: {{ .Values.zones.image | default (include "kagami.image" .) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [bash, /run/kagami/config/read-zone.sh, /run/kagami/api, /run/kagami/zone/name]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: ZONE_LABEL
              value: {{ quote .Values.zones.label }}
          resources: {{ toJson .Values.resources }}
          securityContext: {{- include "kagami.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /run/kagami/config, readOnly: true}
            - {name: api, mountPath: /run/kagami/api, readOnly: true}
            - {name: zone, mountPath: /run/kagami/zone}
            - {name: tmp, mountPath: /tmp}
      {{- end }}
      containers:
        - name: kagami
          image: {{ include "kagami.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/entrypoint.sh]
          args: [server, --config, "/run/kagami/config/$(POD_NAME).properties"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            {{- range $listener, $port := .Values.ports }}
            {{- if or (ne $listener "external") $.Values.external.addresses }}
            - {name: {{ $listener }}, containerPort: {{ int $port }}}
            {{- end }}
            {{- end }}
          # The route responds before the node has a quorum or has recovered its logs, so neither wait causes a restart.
          startupProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Holds back the next restart or eviction until this node's replicas are in sync.
          readinessProbe:
            httpGet: {path: /health/caught-up, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext: {{- include "kagami.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /run/kagami/config, readOnly: true}
            {{- if .Values.zones.rack }}
            - {name: zone, mountPath: /run/kagami/zone, readOnly: true}
            {{- end }}
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $volume }}, mountPath: /run/kagami/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if $bucket.claimName }}
            - {name: backup, mountPath: /backup}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: {{ $name }}}
        {{- if .Values.zones.rack }}
        - name: zone
          emptyDir: {}
        - name: api
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $volume }}
          {{- /* A node starts without the bucket's keys. */}}
          secret: {secretName: {{ quote $secret }}, {{ if eq $volume "bucket" }}optional: true, {{ end }}defaultMode: 288} # 0440
        {{- end }}
        {{- end }}
        {{- with $bucket.claimName }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
