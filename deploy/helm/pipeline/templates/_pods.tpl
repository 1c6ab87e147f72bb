{{/* The fields that every pod's spec has. */}}
{{- define "pipeline.podSpec" -}}
automountServiceAccountToken: false
# Variables such as PIPELINE_INGEST_PORT would look like misspelled settings.
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" "serviceAccountName" }}
{{- with get $.Values $field }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- end }}

{{/* A pod's metadata. Takes root, component, and optionally labels. */}}
{{- define "pipeline.podMetadata" -}}
{{- $own := include "pipeline.selector" .root | fromYaml }}
{{- $_ := set $own "app.kubernetes.io/component" .component -}}
labels: {{- merge $own (.labels | default dict) .root.Values.podLabels | toYaml | nindent 2 }}
annotations: {{- merge (dict "kubectl.kubernetes.io/default-container" "pipeline") .root.Values.podAnnotations | toYaml | nindent 2 }}
{{- end }}

{{/* The fields that every container has. Takes root, image and resources. */}}
{{- define "pipeline.container" -}}
image: {{ .image | quote }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
resources: {{- toYaml (.resources | default dict) | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/*
A container's env and volumeMounts. Takes root, settings, and optionally isBackup. The settings are part of the pod, not
of a ConfigMap, so a change rolls the pods, and a wrong value can't break the pods that are running.
*/}}
{{- define "pipeline.environment" -}}
env:
  {{- range $name, $value := .settings.plain }}
  - name: {{ $name | quote }}
    {{- /* Kubernetes expands $(NAME) unless the dollar sign is doubled. */}}
    value: {{ replace "$" "$$" $value | toJson }}
  {{- end }}
  {{- range $name, $_ := .settings.secret }}
  - name: "{{ $name }}_FILE"
    value: "/run/pipeline/{{ $name }}"
  {{- end }}
  {{- with .root.Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
volumeMounts:
  - { name: tmp, mountPath: /tmp }
  - { name: secrets, mountPath: /run/pipeline, readOnly: true }
  {{- if .isBackup }}
  - { name: backups, mountPath: /backups }
  {{- end }}
  {{- with .root.Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/* The volumes for pipeline.environment. Takes the same, and optionally isIngest. */}}
{{- define "pipeline.volumes" -}}
{{- $values := .root.Values -}}
volumes:
  - { name: tmp, emptyDir: {} }
  - name: secrets
    projected:
      defaultMode: 288 # 0440
      sources:
        {{- range $name, $source := .settings.secret }}
        - secret:
            name: {{ $source.secret | quote }}
            items: [{ key: {{ $source.key | quote }}, path: {{ $name | quote }} }]
        {{- end }}
        {{- if .isIngest }}
        - secret:
            name: {{ $values.connectors.existingSecret | default $values.postgres.existingSecret | quote }}
            items: [{ key: {{ $values.connectors.key | quote }}, path: connector.key }]
            optional: {{ empty $values.connectors.existingSecret }}
        {{- end }}
  {{- if .isBackup }}
  - name: backups
    persistentVolumeClaim: { claimName: {{ $values.backup.existingClaim | quote }} }
  {{- end }}
  {{- with $values.extraVolumes }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/*
A Deployment of either host. Takes root, name, host, component, image, resources, settings, maxSurge, and optionally
isEngine. It leaves the number of pods to an autoscaler if replicas is "".
*/}}
{{- define "pipeline.deployment" -}}
{{- $root := .root }}
{{- $isIngest := eq .host "ingest" }}
{{- $labels := dict "pipeline/deployment" .name "pipeline/host" .host "pipeline/image" (include "pipeline.imageHash" .image) }}
{{- if .isEngine }}{{ $_ := set $labels "pipeline/engine" "true" }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "pipeline.name" $root }}-{{ .name }}
  labels:
    {{- include "pipeline.labels" $root | nindent 4 }}
    pipeline/host: {{ .host }}
spec:
  {{- if ne (toString .replicas) "" }}
  replicas: {{ .replicas }}
  {{- end }}
  # A build that crashes right after it is ready must not replace the running one.
  minReadySeconds: 5
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: {{ .maxSurge }} }
  selector:
    matchLabels:
      {{- include "pipeline.selector" $root | nindent 6 }}
      pipeline/deployment: {{ .name | quote }}
  template:
    metadata: {{- include "pipeline.podMetadata" (dict "root" $root "component" .component "labels" $labels) | nindent 6 }}
    spec:
      {{- include "pipeline.podSpec" $root | nindent 6 }}
      terminationGracePeriodSeconds: {{ $root.Values.terminationGracePeriodSeconds }}
      # Makes the pause container process 1, which reaps orphaned processes.
      shareProcessNamespace: true
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "pipeline.selector" $root | nindent 14 }}
              app.kubernetes.io/component: {{ .component | quote }}
      {{- if $isIngest }}
      initContainers: {{- include "pipeline.waitForProcessors" . | nindent 8 }}
      {{- end }}
      containers:
        - name: pipeline
          args: [{{ .host }}]
          {{- include "pipeline.container" . | nindent 10 }}
          {{- include "pipeline.environment" . | nindent 10 }}
          ports:
            - { name: http, containerPort: 8080 }
          # A migration can take minutes.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          # Liveness ignores the servers, because a restart doesn't end their outage.
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
      {{- include "pipeline.volumes" (dict "root" $root "settings" .settings "isIngest" $isIngest) | nindent 6 }}
{{- end }}

{{/* Ingest's init container. It depends only on the pod's own image, so pinning that image doesn't change the pod. */}}
{{- define "pipeline.waitForProcessors" -}}
{{- $name := include "pipeline.name" .root -}}
- name: wait-for-processors
  command:
    - sh
    - -c
    - | {{- .root.Files.Get "files/wait-for-processors.sh" | trim | nindent 6 }}
  {{- include "pipeline.container" . | nindent 2 }}
  env:
    - { name: OWN_IMAGE, value: {{ .image | quote }} }
    - name: CURRENT_IMAGE
      valueFrom:
        configMapKeyRef: { name: {{ $name }}-image, key: image }
    - { name: ALL_PROCESSORS, value: {{ $name }}-processors }
    - { name: UPGRADED_PROCESSORS, value: {{ $name }}-processors-{{ include "pipeline.imageHash" .image }} }
    - { name: INGEST_SERVICE, value: {{ $name }}-ingest }
{{- end }}

{{/* A pod that runs check-health.sh. Takes root, image, targets, healthySeconds and timeoutSeconds. */}}
{{- define "pipeline.healthCheckSpec" -}}
{{ include "pipeline.podSpec" .root }}
restartPolicy: Never
containers:
  - name: pipeline
    command:
      - sh
      - -c
      - | {{- .root.Files.Get "files/check-health.sh" | trim | nindent 8 }}
      - check-health
    args: {{ toJson .targets }}
    {{- $resources := dict "requests" (dict "cpu" "10m") "limits" (dict "memory" "64Mi") }}
    {{- include "pipeline.container" (dict "root" .root "image" .image "resources" $resources) | nindent 4 }}
    env:
      - { name: HEALTHY_SECONDS, value: "{{ .healthySeconds }}" }
      - { name: TIMEOUT_SECONDS, value: "{{ .timeoutSeconds }}" }
{{- end }}

{{/*
A Service. Takes root, name and selector. Optional: type, port, labels, withGrpc, and isHeadless, which makes its name
resolve to all its pods, ready or not.
*/}}
{{- define "pipeline.service" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pipeline.name" .root }}-{{ .name }}
  labels:
    {{- include "pipeline.labels" .root | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  type: {{ .type | default "ClusterIP" }}
  {{- if .isHeadless }}
  clusterIP: None
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- include "pipeline.selector" .root | nindent 4 }}
    {{- toYaml .selector | nindent 4 }}
  ports:
    - { name: http, port: {{ .port | default 8080 }}, targetPort: 8080 }
    {{- if .withGrpc }}
    - { name: grpc, port: 50051, appProtocol: kubernetes.io/h2c }
    {{- end }}
{{- end }}
