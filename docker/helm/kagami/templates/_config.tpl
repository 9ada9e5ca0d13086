{{/* The broker configs that the value config cannot change, as YAML. Arguments: the root context and a node ID. */}}
{{- define "kagami.fixedConfig" -}}
{{- $root := first . -}}
{{- $id := last . -}}
{{- $name := include "kagami.name" $root -}}
{{- $domain := include "kagami.domain" $root -}}
{{- with $root.Values -}}
{{- $listeners := list -}}
{{- $advertised := list -}}
{{- $protocols := list -}}
{{- range $listener := concat (list "client" "broker" "controller") (ternary (list) (list "external") (empty .external.addresses)) -}}
  {{- $port := get $root.Values.ports $listener | int -}}
  {{- $address := dict "host" (printf "%s-%d.%s" $name $id $domain) "port" $port -}}
  {{- if and (eq $listener "external") (lt $id (len $root.Values.external.addresses)) -}}
    {{- $address = index $root.Values.external.addresses $id -}}
  {{- end -}}
  {{- $listeners = append $listeners (printf "%s://0.0.0.0:%d" (upper $listener) $port) -}}
  {{- $advertised = append $advertised (printf "%s://%s:%d" (upper $listener) $address.host (int $address.port)) -}}
  {{- $protocols = append $protocols (printf "%s:%s" (upper $listener) (ternary "PLAINTEXT" "SASL_SSL" $root.Values.plaintext)) -}}
{{- end -}}
{{- $voters := list -}}
{{- range until 3 -}}
  {{- $voters = append $voters (printf "%d@%s-%d.%s:%d" . $name . $domain (int $root.Values.ports.controller)) -}}
{{- end -}}
node.id: {{ $id }}
process.roles: {{ ternary "broker,controller" "broker" (lt $id 3) }}
log.dirs: /data/logs
metadata.log.dir: /data/metadata
listeners: {{ join "," $listeners }}
advertised.listeners: {{ join "," $advertised }}
listener.security.protocol.map: {{ join "," $protocols }}
inter.broker.listener.name: BROKER
controller.listener.names: CONTROLLER
controller.quorum.voters: {{ join "," $voters }}
metrics.listener: http://0.0.0.0:{{ int .ports.metrics }}
allow.plaintext: {{ .plaintext }}
{{- if .zones.rack }}
broker.rack: ${directory:/run/kagami/zone:name}
{{- end }}
{{- if .mirrorKey.secretName }}
mirror.secrets.key.file: /run/kagami/mirror-key/mirror-secrets.key
{{- end }}
{{- with .bucket }}
{{- if .claimName }}
bucket.url: file:/backup
{{- else if .url }}
bucket.url: {{ quote .url }}
bucket.credentials: {{ ternary "chain" "/run/kagami/bucket/credentials" (empty .secretName) }}
{{- with .endpoint }}
bucket.endpoint: {{ quote . }}
{{- end }}
{{- with .region }}
bucket.region: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}
{{- if not .plaintext }}
{{- if .tls.combinedPem }}
ssl.keystore.location: /run/kagami/tls/{{ .tls.combinedPem }}
{{- else }}
ssl.keystore.key: ${directory:/run/kagami/tls:tls.key}
ssl.keystore.certificate.chain: ${directory:/run/kagami/tls:tls.crt}
{{- end }}
ssl.keystore.type: PEM
ssl.truststore.type: PEM
ssl.truststore.location: /run/kagami/tls/ca.crt
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
{{- /* Only the nodes can log in to these listeners, so no ACL can let a client act as a node. */}}
{{- range list "broker" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms: PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config: >-
  org.apache.kafka.common.security.plain.PlainLoginModule required username="kagami-node"
  password="${directory:/run/kagami/sasl:node-password}" user_kagami-node="${directory:/run/kagami/sasl:node-password}";
{{- end }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The broker configs that the value config can replace, as YAML. */}}
{{- define "kagami.defaultConfig" -}}
{{- if not .Values.plaintext }}
sasl.enabled.mechanisms: SCRAM-SHA-512,SCRAM-SHA-256,PLAIN
{{- range ternary (list "client") (list "client" "external") (empty .Values.external.addresses) }}
listener.name.{{ . }}.plain.sasl.jaas.config: >-
  org.apache.kafka.common.security.plain.PlainLoginModule required user_kagami-admin="${directory:/run/kagami/sasl:admin-password}";
{{- end }}
{{- end }}
{{- end -}}

{{/* The properties file of a node. Arguments: the root context and the node ID. */}}
{{- define "kagami.properties" -}}
{{- $root := first . -}}
{{- $config := include "kagami.defaultConfig" $root | fromYaml -}}
{{- range $key, $value := $root.Values.config }}{{ $_ := set $config $key $value }}{{ end -}}
{{- range $key, $value := include "kagami.fixedConfig" . | fromYaml }}{{ $_ := set $config $key $value }}{{ end -}}
{{- if not $root.Values.plaintext -}}
  {{- $_ := set $config "super.users" (list "User:kagami-node" "User:kagami-admin" (get $config "super.users") | compact | join ";") -}}
{{- end -}}
{{- range $key, $value := $config }}
{{- /* toJson writes a large number without an exponent. */}}
{{ $key }}={{ ternary (toString $value | replace "\\" "\\\\" | replace "\n" "\\n") (toJson $value) (kindIs "string" $value) }}
{{- end }}
{{- end -}}
