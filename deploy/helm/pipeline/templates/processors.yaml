{{- $image := include "pipeline.image" . }}
{{- $hash := include "pipeline.imageHash" $image }}
{{- /* Ingest's init container reads this ConfigMap and compares the two Services (files/wait-for-processors.sh). */}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "pipeline.name" . }}-image
  labels: {{- include "pipeline.labels" . | nindent 4 }}
data:
  image: {{ $image | quote }}
---
{{ include "pipeline.service" (dict "root" . "name" "processors" "isHeadless" true
  "selector" (dict "pipeline/host" "processors") "labels" (dict "pipeline/job" "processors")) }}
---
{{ include "pipeline.service" (dict "root" . "name" (print "processors-" $hash) "isHeadless" true
  "selector" (dict "pipeline/host" "processors" "pipeline/image" $hash)) }}
---
{{- /* Ingest probes the engines itself, because one that isn't ready during an outage can still run analyses. */}}
{{ include "pipeline.service" (dict "root" . "name" "engines" "isHeadless" true "withGrpc" true
  "selector" (dict "pipeline/engine" "true")) }}

{{- range $name, $group := include "pipeline.groups" . | fromJson }}
{{- $replicas := $group.replicas }}
{{- if $group.autoscaling.enabled }}{{ $replicas = "" }}{{ end }}
{{- if $.Values.restore.file }}{{ $replicas = 0 }}{{ end }}
{{- $settings := include "pipeline.processorSettings" (dict "root" $ "group" $group) | fromJson }}
---
{{- /* All pods are replaced at once: after a migration, the old ones keep their partitions but store nothing. */}}
{{ include "pipeline.deployment" (dict "root" $ "name" $name "host" "processors" "component" $name "image" $image
  "replicas" $replicas "maxSurge" "100%" "resources" $group.resources "settings" $settings "isEngine" $group.isEngine) }}
{{- end }}
