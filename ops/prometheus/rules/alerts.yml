# Every alert has a runbook in docs/alerts.md. The severity label decides who is notified (ops/alertmanager/routes.yml):
# "page" wakes the on-call person, "ticket" waits for working hours, "escalation" notifies a second person, and
# "heartbeat" proves that notifications still work.
#
# Alertmanager only sends a ticket while the alert is firing. Conditions that clear by themselves but must still be
# reported are therefore recorded, and their alerts look back 65 hours: from Monday morning to Friday evening, plus an
# hour for daylight saving time. keep_firing_for would not work, because Prometheus loses its state on a restart.
groups:
  - name: promises
    rules:
      - alert: IngestDown
        # An average, so that a crash-looping Ingest also counts as down. It is 0 if there is no target.
        expr: (max(avg_over_time(up{job="ingest"}[5m])) or vector(0)) < 0.5
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Ingest is down
          description: >-
            No Ingest instance responded for at least half of the last five minutes, so no events are being accepted.
            Clients buffer their events and retry until their buffers are full.
          runbook_url: docs/alerts.md#ingestdown

      - alert: IngestRefuses
        expr: >-
          (pipeline:objective_burn:1h{objective=~".* taken"} > 14.4 and pipeline:objective_burn:5m > 14.4)
          or (pipeline:objective_burn:6h{objective=~".* taken"} > 6 and pipeline:objective_burn:30m > 6)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Ingest is failing to accept events
          description: >-
            Ingest is responding with 5xx or "retry". The 30-day error budget of the 99.9% objective
            "{{ $labels.objective }}" is burning at {{ $value | printf "%.0f" }} times the sustainable rate.
          runbook_url: docs/alerts.md#ingestrefuses

      - alert: EventsNotStored
        # Ingest reports this metric, so the alert also fires if the processors are down. absent() covers Ingest.
        expr: max(pipeline_ingest_oldest_unstored_seconds) > 60 or absent(pipeline_ingest_oldest_unstored_seconds)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: Accepted events are not reaching PostgreSQL
          description: >-
            For five minutes, the oldest unstored event has been more than 60 s old, or Ingest has not reported its age.
            The events wait in Kafka and are only lost if the topic's size or time retention deletes them.
          runbook_url: docs/alerts.md#eventsnotstored

      - alert: EventsStoredLate
        expr: >-
          (pipeline:objective_burn:1h{objective=~"stored .*"} > 14.4 and pipeline:objective_burn:5m > 14.4)
          or (pipeline:objective_burn:6h{objective=~"stored .*"} > 6 and pipeline:objective_burn:30m > 6)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Events are being stored late
          description: >-
            Too many events are not {{ $labels.objective }}. The 30-day error budget is burning at
            {{ $value | printf "%.0f" }} times the sustainable rate.
          runbook_url: docs/alerts.md#eventsstoredlate

      - alert: BudgetSpent
        expr: pipeline:objective_burn:3d > 1 and pipeline:objective_burn:6h > 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: An error budget will run out this month
          description: >-
            Over the last three days, the objective "{{ $labels.objective }}" has burned its error budget at
            {{ $value | printf "%.1f" }} times the sustainable rate.
          runbook_url: docs/alerts.md#budgetspent

      - alert: ConservationBroken
        # Every host reports all partitions.
        expr: max by (partition) (abs(pipeline_process_conservation_difference)) != 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Events were lost or counted twice
          description: >-
            In partition {{ $labels.partition }}, the number of events read from Kafka and the number accounted for in
            PostgreSQL differ by {{ $value | printf "%.0f" }}. This is a bug, and it may affect more events.
          runbook_url: docs/alerts.md#conservationbroken

      - alert: KafkaLostRecords
        # Every Ingest reports all incidents. The range keeps the alert firing while Ingest restarts.
        expr: max(last_over_time(pipeline_unacknowledged_incidents[15m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: Kafka lost records, so accepted events may be missing
          description: >-
            Unacknowledged incidents: {{ $value | printf "%.0f" }}. pipeline doctor names the partitions and the period
            to send again. The alert fires until you run pipeline incidents acknowledge.
          runbook_url: docs/alerts.md#kafkalostrecords

  - name: parts
    rules:
      - alert: HostDown
        expr: up == 0 or absent(up{job="processors"}) or absent(up{job="node"})
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.job }} is down"
          description: >-
            Prometheus has not been able to scrape {{ $labels.job }} {{ $labels.instance }} for five minutes. Alerts
            that depend on its metrics cannot fire.
          runbook_url: docs/alerts.md#hostdown

      - record: pipeline:deaths:30m
        # CPU time resets when a process restarts. A single job that crashes workers is abandoned after 5 attempts.
        expr: >-
          sum by (job, instance) (increase(pipeline_analysis_worker_deaths_total[30m])) > 5
          or max by (job, instance) (resets(dotnet_process_cpu_time_total[30m])) > 5

      - alert: CrashLoop
        expr: max_over_time(pipeline:deaths:30m[65h])
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.job }} is crashing repeatedly"
          description: >-
            {{ $labels.job }} {{ $labels.instance }} had {{ $value | printf "%.0f" }} Python worker crashes or host
            restarts within 30 minutes.
          runbook_url: docs/alerts.md#crashloop

      - alert: DependencyDown
        expr: >-
          max by (dependency) (pipeline_process_breaker_open) == 1
          or 1 - min by (dependency) (pipeline_dependency_up) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.dependency }} is unavailable"
          description: >-
            For five minutes, {{ $labels.dependency }} has not responded to a host, or its circuit breaker has been
            open. Work that depends on it is delayed.
          runbook_url: docs/alerts.md#dependencydown

      - alert: LagGrows
        # EventsNotStored covers events-postgres.
        expr: >-
          sum by (road) (pipeline_process_lag_records{road!="events-postgres"}) > 1000
          and sum by (road) (pipeline_process_lag_records) > sum by (road) (pipeline_process_lag_records offset 30m)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "Consumer {{ $labels.road }} is falling behind"
          description: >-
            Consumer {{ $labels.road }} has a lag of {{ $value | printf "%.0f" }} records, and the lag has been growing
            for at least 30 minutes.
          runbook_url: docs/alerts.md#laggrows

      - record: pipeline:dead_letters:1h
        # increase() ignores the first value of a new series, so new series are added separately. A series that had a
        # gap of under ten minutes an hour ago is not new. The hand-over metric covers dead letters that stay in
        # RabbitMQ because no process stores them.
        expr: >-
          sum by (reason) (
            (pipeline_process_dead_letters_total
            unless last_over_time(pipeline_process_dead_letters_total[10m] offset 1h))
            or increase(pipeline_process_dead_letters_total[1h])
          ) > 0
          or on () sum by (outcome) (
            (pipeline_publish_hand_overs_total{outcome="dead_letter"}
            unless last_over_time(pipeline_publish_hand_overs_total[10m] offset 1h))
            or increase(pipeline_publish_hand_overs_total{outcome="dead_letter"}[1h])
          ) > 0

      - alert: DeadLetters
        expr: max_over_time(pipeline:dead_letters:1h[65h])
        labels: { severity: ticket }
        annotations:
          summary: "There are dead letters{{ with $labels.reason }}: {{ . }}{{ end }}"
          description: >-
            {{ $value | printf "%.0f" }} records could not be processed within one hour
            {{ with $labels.reason }}({{ . }}){{ else }}despite all retries{{ end }}. They are kept as dead letters, so
            you can redrive them.
          runbook_url: docs/alerts.md#deadletters

      - alert: NoEvents
        # This also fires at night, but e-mail and chats get it only during working hours.
        expr: (sum(increase(pipeline_ingest_events_total{verdict="accepted"}[1h])) or vector(0)) == 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: No events during working hours
          description: Ingest has not accepted any events for 90 minutes during working hours.
          runbook_url: docs/alerts.md#noevents

      - alert: ConnectorFailing
        expr: max by (tenant, connector) (pipeline_connector_failing) == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Connector {{ $labels.connector }} of tenant {{ $labels.tenant }} is failing"
          description: Its syncs have failed for 15 minutes, so recent work is missing until it catches up.
          runbook_url: docs/alerts.md#connectorfailing

      - alert: ConnectorBehind
        expr: >-
          max by (tenant, connector) (pipeline_connector_behind) == 1
          unless max by (tenant, connector) (pipeline_connector_failing) == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Connector {{ $labels.connector }} of tenant {{ $labels.tenant }} is behind"
          description: It has not finished a sync for a long time, so recent work is missing.
          runbook_url: docs/alerts.md#connectorbehind

      - alert: ConnectorSeesOnlyOwnWork
        expr: max by (tenant, connector) (pipeline_connector_own_work_only) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Connector {{ $labels.connector }} of tenant {{ $labels.tenant }} sees only its own work"
          description: The tool hides other people's work from the connector's account.
          runbook_url: docs/alerts.md#connectorseesonlyownwork

  - name: disks
    rules:
      - alert: DiskFull
        expr: >-
          node_filesystem_avail_bytes{fstype=~"ext.|xfs|btrfs|zfs"} / node_filesystem_size_bytes < 0.05
          or (node_filesystem_avail_bytes{fstype=~"ext.|xfs|btrfs|zfs"} / node_filesystem_size_bytes < 0.2
          and predict_linear(node_filesystem_avail_bytes[1h], 4 * 3600) < 0)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.mountpoint }} is full, or will be within hours"
          description: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of {{ $labels.mountpoint }} is free."
          runbook_url: docs/alerts.md#diskfull

      - alert: DiskFills
        expr: >-
          node_filesystem_avail_bytes{fstype=~"ext.|xfs|btrfs|zfs"} / node_filesystem_size_bytes < 0.4
          and predict_linear(node_filesystem_avail_bytes[1d], 7 * 86400) < 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.mountpoint }} will be full within a week"
          description: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of {{ $labels.mountpoint }} is free."
          runbook_url: docs/alerts.md#diskfills

  - name: alerts themselves
    rules:
      - alert: Unanswered
        # The cause label lets the person who handles an alert silence its escalation without silencing the alert.
        expr: >-
          max by (cause) (label_replace(ALERTS{alertstate="firing",severity="page"}, "cause", "$1", "alertname", "(.*)"))
        for: 30m
        labels: { severity: escalation }
        annotations:
          summary: "{{ $labels.cause }} has been firing for 30 minutes"
          description: "{{ $labels.cause }} is not resolved, and nobody has acknowledged it by silencing this alert."
          runbook_url: docs/alerts.md#unanswered

      - record: pipeline:notifications_failed:15m
        expr: sum by (integration) (increase(alertmanager_notifications_failed_total[15m])) > 0

      - alert: NotificationsFail
        expr: max_over_time(pipeline:notifications_failed:15m[65h])
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Alert notifications via {{ $labels.integration }} are failing"
          description: Alertmanager failed to deliver notifications via {{ $labels.integration }}.
          runbook_url: docs/alerts.md#notificationsfail

      - alert: Heartbeat
        expr: vector(1)
        labels: { severity: heartbeat }
        annotations:
          summary: Alerting is working
          description: This alert always fires. An external service should notify you if it stops receiving it.
          runbook_url: docs/alerts.md#heartbeat
