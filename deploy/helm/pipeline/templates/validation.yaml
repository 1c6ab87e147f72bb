{{- /* Rejects values that match the schema but can't work, and reports all problems at once. */}}
{{- $errors := list }}
{{- $values := .Values }}
{{- $groups := include "pipeline.groups" . | fromJson }}
{{- $ingestSettings := include "pipeline.ingestSettings" . }}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,31}$" (include "pipeline.name" .)) }}
  {{- $errors = append $errors (printf "The name %q can't be the prefix of a Service. Set fullnameOverride to at most 32 lowercase letters, digits and hyphens, starting with a letter." (include "pipeline.name" .)) }}
{{- end }}

{{- /* Servers */}}
{{- if not $values.kafka.bootstrapServers }}
  {{- $errors = append $errors "kafka.bootstrapServers is empty. Set it to your brokers, such as kafka.example:9092." }}
{{- end }}
{{- if and $values.influx.existingSecret (not $values.influx.url) }}
  {{- $errors = append $errors "influx.existingSecret is set, but influx.url is empty. Set the URL too." }}
{{- end }}

{{- /* Roles */}}
{{- $pods := dict }}
{{- range $group := $groups }}
  {{- range $group.roles }}{{ $_ := set $pods . (add (get $pods . | default 0) $group.replicasMax) }}{{ end }}
{{- end }}
{{- range list
  (list "events-postgres" true "so no event would be stored. Add it to processors.roles.")
  (list "events-influx" $values.influx.url "but influx.url is set. Add it to processors.roles.")
  (list "failures" $values.rabbitmq.existingSecret "but RabbitMQ is configured. Add it to processors.roles.")
  (list "results-postgres" $pods.analysis "so the results of analysis jobs would not be stored. Add it to processors.roles.")
  (list "analysis" $pods.schedules "so scheduled analyses would never run. Set analysis.enabled=true, or remove the role schedules from processors.roles.") }}
  {{- if and (index . 1) (not (hasKey $pods (first .))) }}
    {{- $errors = append $errors (printf "No processor has the role %s, %s" (first .) (last .)) }}
  {{- end }}
{{- end }}
{{- $processorSettings := include "pipeline.processorSettings" (dict "root" . "group" $groups.processors) }}
{{- $partitions := (fromJson $processorSettings).plain.Pipeline__Kafka__Partitions | default 12 | int }}
{{- range list "events-postgres" "events-influx" }}
  {{- if gt (get $pods . | int) $partitions }}
    {{- $errors = append $errors (printf "Up to %d pods have the role %s, but there are only %d partitions, so some would be idle. Lower the replicas, or add partitions and set settings.Pipeline__Kafka__Partitions." (get $pods .) . $partitions) }}
  {{- end }}
{{- end }}

{{- /* Settings */}}
{{- $ownValues := dict
  "pipeline__postgres__connectionstring" "postgres.existingSecret"
  "pipeline__postgres__replicaconnectionstring" "postgres.replicaKey"
  "pipeline__rabbitmq__uri" "rabbitmq.existingSecret"
  "pipeline__influx__url" "influx.url"
  "pipeline__influx__token" "influx.existingSecret"
  "pipeline__kafka__client__sasl_password" "kafka.existingSecret"
  "pipeline__processors__roles" "the group's roles"
  "aspnetcore_urls" "ingest.port" }}
{{- $all := set (deepCopy $groups) "ingest" $values.ingest }}
{{- range append (values $all) $values }}
  {{- range $setting, $_ := .settings }}
    {{- with get $ownValues (lower $setting) }}
      {{- $errors = append $errors (printf "%s can't be in settings. Use %s instead." $setting .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $name, $group := $all }}
  {{- with $group.autoscaling }}
    {{- if and .enabled (gt (int .minReplicas) (int .maxReplicas)) }}
      {{- $errors = append $errors (printf "The autoscaling of %s has minReplicas %v and maxReplicas %v. Raise maxReplicas." $name .minReplicas .maxReplicas) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Access */}}
{{- $hasKeys := include "pipeline.requiresKeys" $ingestSettings }}
{{- range $name, $group := $all }}
  {{- $settings := include "pipeline.settings" (dict "root" $ "group" $group) }}
  {{- $given := fromJson $settings }}
  {{- $isConfirmed := eq (lower ($given.plain.Pipeline__Auth__AllowAnonymous | default "")) "true" }}
  {{- /* The chart can't read a setting that is in a Secret. The host checks it when it starts. */}}
  {{- if not (or (include "pipeline.requiresKeys" $settings) $isConfirmed $given.secret.Pipeline__Auth__Mode $given.secret.Pipeline__Auth__AllowAnonymous) }}
    {{- $errors = append $errors "Pods would be reachable over the network without authentication, so they would not start. Set settings.Pipeline__Auth__Mode=Keys. If a proxy or a network policy restricts access, set settings.Pipeline__Auth__AllowAnonymous=true." }}
  {{- end }}
{{- end }}
{{- if and $values.ingress.enabled (not $values.ingress.host) }}
  {{- $errors = append $errors "ingress.host is empty. Set it to the host name that clients use." }}
{{- end }}
{{- if and $values.serviceMonitor.enabled (or $hasKeys (include "pipeline.requiresKeys" $processorSettings)) (not $values.serviceMonitor.existingSecret) }}
  {{- $errors = append $errors "Prometheus needs an API key, but serviceMonitor.existingSecret is empty. Create a key with the role metrics, and put it in a Secret." }}
{{- end }}
{{- if and $values.prometheusRule.enabled (not (.Files.Glob "files/rules/*.yml")) }}
  {{- $errors = append $errors "This copy of the chart has no alert rules, because its link files/rules is missing. Install the packaged chart." }}
{{- end }}
{{- if and $values.dashboards.enabled (not (.Files.Glob "files/dashboards/*/*.json")) }}
  {{- $errors = append $errors "This copy of the chart has no dashboards, because its link files/dashboards is missing. Install the packaged chart." }}
{{- end }}

{{- /* Releases and backups */}}
{{- with $values.ingest.release }}
  {{- if and (ne .strategy "rolling") (not .stableTag) }}
    {{- $errors = append $errors (printf "The strategy %s needs ingest.release.stableTag. Set it to the tag that Ingest runs now." .strategy) }}
  {{- end }}
  {{- if and .promoted (ne .strategy "blueGreen") }}
    {{- $errors = append $errors (printf "ingest.release.promoted is only for the strategy blueGreen, not %s. Remove it." .strategy) }}
  {{- end }}
  {{- if ge (int .healthySeconds) (int .timeoutSeconds) }}
    {{- $errors = append $errors "The health gate can never pass. Make ingest.release.timeoutSeconds greater than healthySeconds." }}
  {{- end }}
{{- end }}
{{- if and (or $values.backup.enabled $values.restore.file) (not $values.backup.existingClaim) }}
  {{- $errors = append $errors "backup.existingClaim is empty. Create a PersistentVolumeClaim for the backups, and set its name." }}
{{- end }}
{{- if and $values.restore.file (eq $values.restore.postgresKey $values.postgres.key) }}
  {{- $errors = append $errors "restore.postgresKey is the database that Ingest uses. To restore, name an empty database. If the restore is done, remove restore.file." }}
{{- end }}

{{- with $errors }}{{ fail (printf "\n- %s" (join "\n- " (uniq .))) }}{{ end }}
