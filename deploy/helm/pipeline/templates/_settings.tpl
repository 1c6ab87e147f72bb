{{/*
Each of the first three templates returns JSON with `plain`, the environment variables of a kind of pod, and `secret`,
the settings that it reads from Secrets.
*/}}

{{/* Takes root, the chart's own plain and secret settings, and group. The user's settings override the chart's. */}}
{{- define "pipeline.settings" -}}
{{- $values := .root.Values }}
{{- $plain := dict "Pipeline__Kafka__BootstrapServers" $values.kafka.bootstrapServers }}
{{- $secret := dict "Pipeline__Postgres__ConnectionString" (dict "secret" $values.postgres.existingSecret "key" $values.postgres.key) }}
{{- range $name, $value := .plain }}{{ $_ := set $plain $name $value }}{{ end }}
{{- range $name, $value := .secret }}{{ $_ := set $secret $name $value }}{{ end }}
{{- if not .isJob }}
  {{- with $values.kafka.existingSecret }}
    {{- $_ := set $plain "Pipeline__Kafka__Client__security_protocol" "SASL_SSL" }}
    {{- $_ := set $plain "Pipeline__Kafka__Client__sasl_mechanism" "SCRAM-SHA-512" }}
    {{- $_ := set $secret "Pipeline__Kafka__Client__sasl_username" (dict "secret" . "key" $values.kafka.usernameKey) }}
    {{- $_ := set $secret "Pipeline__Kafka__Client__sasl_password" (dict "secret" . "key" $values.kafka.passwordKey) }}
  {{- end }}
  {{- with $values.influx.url }}{{ $_ := set $plain "Pipeline__Influx__Url" . }}{{ end }}
  {{- with $values.influx.existingSecret }}
    {{- $_ := set $secret "Pipeline__Influx__Token" (dict "secret" . "key" $values.influx.key) }}
  {{- end }}
{{- end }}
{{- range list $values .group }}
  {{- range $name, $value := .settings }}
    {{- $_ := set $plain $name (ternary $value (toJson $value) (kindIs "string" $value)) }}
    {{- $_ := unset $secret $name }}
  {{- end }}
  {{- range $name, $value := .secretSettings }}
    {{- $_ := set $secret $name $value }}
    {{- $_ := unset $plain $name }}
  {{- end }}
{{- end }}
{{- if not (or .isJob (eq (lower ($plain.Pipeline__Auth__Mode | default "")) "keys") $secret.Pipeline__Auth__HostNames) }}
  {{- $_ := set $plain "Pipeline__Auth__HostNames" (list (include "pipeline.hostNames" .root) $plain.Pipeline__Auth__HostNames | compact | join ",") }}
{{- end }}
{{- toJson (dict "plain" $plain "secret" $secret) }}
{{- end }}

{{/* The names of the release's Services and Ingress. Without API keys, the hosts reject names that aren't listed. */}}
{{- define "pipeline.hostNames" -}}
{{- $namespace := .Release.Namespace }}
{{- $names := list (printf "*.%s.svc" $namespace) (printf "*.%s.svc.cluster.local" $namespace) }}
{{- range list "ingest" "ingest-candidate" "processors" "engines" }}
  {{- $service := printf "%s-%s" (include "pipeline.name" $) . }}
  {{- $names = concat $names (list $service (printf "%s.%s" $service $namespace)) }}
{{- end }}
{{- if .Values.ingress.enabled }}{{ $names = append $names .Values.ingress.host }}{{ end }}
{{- join "," $names }}
{{- end }}

{{/*
XDG_DATA_HOME makes /run/pipeline/connector.key the default of Pipeline:Connectors:KeyFile, and ENGINES_DNS_URL is the
default of Pipeline:Discovery:Dns.
*/}}
{{- define "pipeline.ingestSettings" -}}
{{- $name := include "pipeline.name" . }}
{{- $plain := dict
  "Pipeline__Postgres__MigrateAtStart" "false"
  "Pipeline__Ingest__StopDelay" "00:00:05"
  "XDG_DATA_HOME" "/run"
  "PROCESSORS_URL" (printf "http://%s-processors:8080" $name) }}
{{- $engines := printf "http://%s-engines:8080" $name }}
{{- range include "pipeline.groups" . | fromJson }}
  {{- if .isEngine }}{{ $_ := set $plain "ENGINES_DNS_URL" $engines }}{{ end }}
{{- end }}
{{- $secret := dict }}
{{- with .Values.postgres.replicaKey }}
  {{- $_ := set $secret "Pipeline__Postgres__ReplicaConnectionString" (dict "secret" $.Values.postgres.existingSecret "key" .) }}
{{- end }}
{{- include "pipeline.settings" (dict "root" . "group" .Values.ingest "plain" $plain "secret" $secret) }}
{{- end }}

{{/* Takes root and group. */}}
{{- define "pipeline.processorSettings" -}}
{{- $values := .root.Values }}
{{- $given := (include "pipeline.settings" . | fromJson).plain }}
{{- $ingest := (include "pipeline.ingestSettings" .root | fromJson).plain }}
{{- $plain := dict "Pipeline__Processors__Roles" (join "," .group.roles) }}
{{- /* With API keys, every topic must say whether its headers are trusted. Those that Ingest writes to are. */}}
{{- range $list, $topic := dict
  "Pipeline__Kafka__EventTopics__" ($ingest.Pipeline__Kafka__EventsTopic | default "efficiency.events")
  "Pipeline__Kafka__RequestTopics__" ($ingest.Pipeline__Kafka__RequestsTopic | default "analysis.requests") }}
  {{- if eq $topic (get $given (print $list "0__Name") | default $topic) }}
    {{- $_ := set $plain (print $list "0__Name") $topic }}
    {{- $_ := set $plain (print $list "0__TrustHeaders") "true" }}
  {{- end }}
{{- end }}
{{- if .group.isEngine }}
  {{- $_ := set $plain "Pipeline__Processors__StopDelay" "00:00:05" }}
  {{- $_ := set $plain "Pipeline__Analysis__GrpcAddress" "0.0.0.0:50051" }}
  {{- with dig "limits" "memory" "" (.group.resources | default dict) }}
    {{- /* The host and the imported libraries need 768 MiB. Each worker needs its limit and 128 MiB for arrays. */}}
    {{- $available := sub (include "pipeline.bytes" .) (mul 768 1048576) }}
    {{- $worker := add ($given.Pipeline__Analysis__PythonMemoryBytesMax | default 1073741824) (mul 128 1048576) }}
    {{- $_ := set $plain "Pipeline__Analysis__PythonWorkersMax" (div $available $worker | max 1 | toString) }}
  {{- end }}
{{- end }}
{{- $secret := dict }}
{{- with $values.rabbitmq.existingSecret }}
  {{- $_ := set $secret "Pipeline__RabbitMq__Uri" (dict "secret" . "key" $values.rabbitmq.key) }}
{{- end }}
{{- include "pipeline.settings" (dict "root" .root "group" .group "plain" $plain "secret" $secret) }}
{{- end }}

{{/* Converts a quantity such as 1.5Gi to bytes. */}}
{{- define "pipeline.bytes" -}}
{{- $text := toJson . | trimAll "\"" }}
{{- $unit := regexFind "[A-Za-z]*$" $text }}
{{- $factors := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (trimSuffix $unit $text) (get $factors $unit) | int64 }}
{{- end }}

{{/* Returns "true" if the given settings require API keys. */}}
{{- define "pipeline.requiresKeys" -}}
{{- if eq (lower ((fromJson .).plain.Pipeline__Auth__Mode | default "")) "keys" }}true{{ end }}
{{- end }}
