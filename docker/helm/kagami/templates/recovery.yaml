{{- /*
A recovery is a release without nodes, whose Job fills the claim of the first pod. The next upgrade starts the nodes, and the other two join the first.
An init container would be simpler, but would found a second cluster if the first pod ever lost its volume.
*/ -}}
{{- $name := include "kagami.name" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $previous := include "kagami.previousRecovery" . -}}
{{- $succeeded := false -}}
{{- if $previous -}}
  {{- $succeeded = ((lookup "batch/v1" "Job" $namespace $previous).status).succeeded -}}
{{- end -}}

{{- if not (.Values.recovery).enabled -}}
  {{- if and $previous (not $succeeded) -}}
    {{- fail (printf "The Job %s has not recovered the cluster, so the nodes would start empty. Read its log, and wait for it or repeat the recovery. To give it up, uninstall the release." $previous) -}}
  {{- end -}}
{{- else -}}
  {{- if lookup "apps/v1" "StatefulSet" $namespace $name -}}
    {{- fail (printf "recovery.enabled would stop the nodes of %s. Recover into a new release, or uninstall this one and delete its claims first." $name) -}}
  {{- end -}}
  {{- if $succeeded -}}
    {{- fail (printf "The recovery is complete. Upgrade without recovery.enabled to start the nodes. For another point, uninstall the release and delete the claim data-%s-0." $name) -}}
  {{- end -}}
  {{- range $id := untilStep 1 (int .Values.replicas) 1 -}}
    {{- if lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-%d" $name $id) -}}
      {{- fail (printf "The claim data-%s-%d is left from an earlier cluster, whose nodes would start beside the recovered one. Recover into a release with another name, or delete that cluster's claims if you no longer need them." $name $id) -}}
    {{- end -}}
  {{- end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  labels: {{- include "kagami.selector" . | nindent 4 }}
  annotations:
    # The StatefulSet takes it over by its name.
    helm.sh/resource-policy: keep
spec: {{- include "kagami.dataClaim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "kagami.recoveryJob" . }}
  labels: {{- include "kagami.labels" . | nindent 4 }}
spec:
  # A refusal needs the operator.
  backoffLimit: 0
  template:
    metadata:
      # The Services and the disruption budget must not select this pod.
      labels:
        app.kubernetes.io/name: kagami-recovery
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: kagami
          image: {{ include "kagami.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/entrypoint.sh]
          args: {{ concat (list "bucket" "recover" "--in-chart" "--config" "/run/kagami/config/recovery.properties") (.Values.recovery.options | default list | toStrings) | toJson }}
          env: {{ toJson .Values.extraEnv }}
          resources: {{ toJson .Values.resources }}
          securityContext: {{- include "kagami.containerSecurity" . | nindent 12 }}
          volumeMounts: {{- include "kagami.nodeMounts" . | nindent 12 }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $name }}-0}
        {{- include "kagami.nodeVolumes" . | nindent 8 }}
{{- end }}
