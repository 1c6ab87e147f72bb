# Who is notified of which alerts, and when. configure.sh adds the configured receivers and fills in the time zone.
# The receiver people is e-mail and chats, webhook is the generic webhook, and team is both.
route:
  receiver: team
  # One notification for all tickets and one for all pages, because an outage triggers many alerts.
  group_by: [severity]
  group_wait: 30s
  group_interval: 5m
  # Less than a day, so that an alert that was firing in the evening is sent again in the morning.
  repeat_interval: 12h
  routes:
    - matchers: [severity="page"]
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 1h
    - matchers: [severity="escalation"]
      receiver: escalation
      repeat_interval: 1h
    - matchers: [severity="heartbeat"]
      receiver: heartbeat
      group_wait: 0s
      group_interval: 1m
      repeat_interval: 5m
    - matchers: [alertname="NoEvents"]
      group_by: [alertname]
      # Alertmanager drops what happens outside an interval, even an alert's end, so the generic webhook has none.
      routes:
        - { receiver: webhook, continue: true }
        - { receiver: people, active_time_intervals: [people-annotate] }
    # An anomaly in hourly buckets resolves after a few hours, so it would be lost if it waited for the morning.
    - matchers: [alertname="AnalysisAnomaly", bucket="hour"]
      group_by: [tenant, schedule]
    - matchers: [alertname="AnalysisAnomaly", notify="now"]
      group_by: [tenant, schedule]
    # These are about the annotation work, and there can be many, so they stay out of the operator's tickets.
    - matchers: [alertname=~"AnalysisAnomaly|ScheduleFailing"]
      group_by: [tenant, schedule]
      routes:
        - { receiver: webhook, continue: true }
        - { receiver: people, active_time_intervals: [working-hours] }
    - matchers: [severity="ticket"]
      routes:
        - { receiver: webhook, continue: true }
        - { receiver: people, active_time_intervals: [working-hours] }

# Suppress alerts that are a consequence of another alert.
inhibit_rules:
  - source_matchers: [alertname="IngestDown"]
    target_matchers: [alertname=~"IngestRefuses|EventsNotStored|NoEvents"]
  - source_matchers: [alertname="EventsNotStored"]
    target_matchers: [alertname=~"EventsStoredLate|ScheduleFailing"]
  # Handling the cause also covers the escalations of its consequences.
  - source_matchers: [alertname="IngestDown"]
    target_matchers: [alertname="Unanswered", cause=~"IngestRefuses|EventsNotStored"]
  - source_matchers: [alertname="EventsNotStored"]
    target_matchers: [alertname="Unanswered", cause="EventsStoredLate"]
  - source_matchers: [alertname="DiskFull"]
    target_matchers: [alertname="DiskFills"]
    equal: [instance, mountpoint]

time_intervals:
  - name: working-hours
    time_intervals:
      - weekdays: ["monday:friday"]
        times: [{ start_time: "09:00", end_time: "17:00" }]
        location: PLACE
  # NoEvents looks back 90 minutes.
  - name: people-annotate
    time_intervals:
      - weekdays: ["monday:friday"]
        times: [{ start_time: "10:30", end_time: "17:00" }]
        location: PLACE
