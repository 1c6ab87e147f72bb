{{- define "pipeline.name" -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-pipeline" .Release.Name) (contains "pipeline" .Release.Name)) -}}
{{- end }}

{{/* Selects every pod of the release. */}}
{{- define "pipeline.selector" -}}
app.kubernetes.io/name: pipeline
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Not for pods: a new chart version must not restart an Ingest that is pinned to an older tag. */}}
{{- define "pipeline.labels" -}}
{{ include "pipeline.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "pipeline.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "pipeline.stableImage" -}}
{{ .Values.image.repository }}:{{ .Values.ingest.release.stableTag | default .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* Takes an image, and returns a form of it that fits into names and labels. */}}
{{- define "pipeline.imageHash" -}}
{{ sha256sum . | trunc 10 }}
{{- end }}

{{/* Returns every group of processors as JSON, by name. Each gets two more fields: isEngine and replicasMax. */}}
{{- define "pipeline.groups" -}}
{{- $groups := deepCopy .Values.extraProcessors }}
{{- $_ := set $groups "processors" (deepCopy .Values.processors) }}
{{- if .Values.analysis.enabled }}
  {{- $_ := set $groups "analysis" (deepCopy .Values.analysis) }}
{{- end }}
{{- range $name, $group := $groups }}
  {{- $isEngine := or (has "analysis" $group.roles) (has "engine" $group.roles) }}
  {{- $replicas := $group.replicas | default 1 | int }}
  {{- $autoscaling := $group.autoscaling | default dict }}
  {{- $_ := set $group "isEngine" $isEngine }}
  {{- $_ := set $group "replicas" $replicas }}
  {{- $_ := set $group "autoscaling" $autoscaling }}
  {{- $_ := set $group "replicasMax" (ternary $autoscaling.maxReplicas $replicas ($autoscaling.enabled | default false)) }}
  {{- $_ := set $group "resources" ($group.resources | default (ternary $.Values.analysis $.Values.processors $isEngine).resources) }}
{{- end }}
{{- toJson $groups }}
{{- end }}
