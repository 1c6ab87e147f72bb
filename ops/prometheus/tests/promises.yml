# promtool test rules ops/prometheus/tests/*.yml. Every alert has a test named "<alert> fires …" and one "<alert> rests …".
rule_files: [../rules/objectives.yml, ../rules/alerts.yml]
# Alerts read what the objectives record; promtool has no order of its own.
group_eval_order: [objectives, promises, parts, disks, alerts themselves]
evaluation_interval: 30s

tests:
  # Ingest takes events: requests and events, 99.9 %.
  - name: IngestDown fires when the process is gone
    interval: 15s
    input_series:
      - { series: 'up{job="ingest",instance="a"}', values: 1x40 0x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestDown",alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: count(ALERTS{alertname="IngestDown",alertstate="firing"})
        eval_time: 15m
        exp_samples: &fires [{ labels: "{}", value: 1 }]

  - name: IngestDown fires when nobody scrapes an Ingest
    interval: 15s
    input_series:
      - { series: 'up{job="processors",instance="a"}', values: 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestDown",alertstate="firing"})', eval_time: 5m, exp_samples: *fires }

  - name: IngestDown fires when Ingest starts and dies again and again
    interval: 15s
    input_series:
      - { series: 'up{job="ingest",instance="a"}', values: 1x40 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 0 0 0 1 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestDown",alertstate="firing"})', eval_time: 18m, exp_samples: *fires }

  - name: IngestDown rests while another Ingest answers, and at a first start of a minute
    interval: 15s
    input_series:
      - { series: 'up{job="ingest",instance="a"}', values: 0x3 1x30 0x60 }
      - { series: 'up{job="ingest",instance="b"}', values: 0x3 1x90 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestDown",alertstate="firing"})', eval_time: 3m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="IngestDown",alertstate="firing"})', eval_time: 20m, exp_samples: [] }

  - name: IngestRefuses fires when one request of twenty gets 503
    interval: 15s
    input_series:
      - series: &taken 'http_server_request_duration_count{job="ingest",http_request_method="POST",http_route="/api/v1/events/batch",http_response_status_code="200"}'
        values: 0+19x80
      - series: &refused 'http_server_request_duration_count{job="ingest",http_request_method="POST",http_route="/api/v1/events/batch",http_response_status_code="503"}'
        values: 0+1x80
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestRefuses",alertstate="firing"})', eval_time: 15m, exp_samples: *fires }

  - name: IngestRefuses fires when answers are 200 and one partition of twelve takes nothing
    interval: 15s
    input_series:
      - { series: *taken, values: 0+19x80 }
      - { series: 'pipeline_ingest_events_total{job="ingest",verdict="accepted"}', values: 0+1100x80 }
      - { series: 'pipeline_ingest_events_total{job="ingest",verdict="retry"}', values: 0+100x80 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestRefuses",alertstate="firing"})', eval_time: 15m, exp_samples: *fires }

  - name: IngestRefuses rests after half a bad minute, and when invalid events are rejected
    interval: 15s
    input_series:
      - { series: *taken, values: 0+20x960 19200x2 19200+20x200 }
      - { series: *refused, values: 0x960 20+20x1 40x200 }
      - { series: 'pipeline_ingest_events_total{job="ingest",verdict="accepted"}', values: 0+100x1160 }
      - { series: 'pipeline_ingest_events_total{job="ingest",verdict="rejected"}', values: 0+100x1160 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestRefuses",alertstate="firing"})', eval_time: 4h3m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="IngestRefuses",alertstate="firing"})', eval_time: 4h20m, exp_samples: [] }

  - name: IngestRefuses rests when one of a quiet night's few requests fails
    interval: 15s
    input_series:
      - { series: *taken, values: 0x80 1x80 2x80 }
      - { series: *refused, values: 0x100 1x140 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="IngestRefuses",alertstate="firing"})', eval_time: 29m, exp_samples: [] }

  # Accepted events are stored: 99 % within 10 s, 99.9 % within 60 s.
  - name: EventsNotStored fires when the processors are gone, whose own figures end
    interval: 15s
    input_series:
      - { series: 'pipeline_ingest_oldest_unstored_seconds{job="ingest"}', values: 0x20 0+15x60 }
      - { series: 'pipeline_process_stored_seconds_count{job="processors",road="events-postgres"}', values: 0+1000x20 stale }
      - { series: 'pipeline_process_stored_seconds_bucket{job="processors",road="events-postgres",le="10"}', values: 0+1000x20 stale }
      - { series: 'pipeline_process_stored_seconds_bucket{job="processors",road="events-postgres",le="60"}', values: 0+1000x20 stale }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="EventsNotStored",alertstate="firing"})', eval_time: 5m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="EventsNotStored",alertstate="firing"})', eval_time: 14m, exp_samples: *fires }

  - name: EventsNotStored fires when Ingest is gone too, and nobody says anything
    interval: 15s
    input_series:
      - { series: 'pipeline_ingest_oldest_unstored_seconds{job="ingest"}', values: 0x20 stale }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="EventsNotStored",alertstate="firing"})', eval_time: 14m, exp_samples: *fires }

  - name: EventsNotStored rests while PostgreSQL restarts
    interval: 15s
    input_series:
      - { series: 'pipeline_ingest_oldest_unstored_seconds{job="ingest"}', values: 0x10 0+15x12 0x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="EventsNotStored"})', eval_time: 5m45s, exp_samples: *fires }
      - { expr: 'count(ALERTS{alertname="EventsNotStored",alertstate="firing"})', eval_time: 8m, exp_samples: [] }

  - name: EventsStoredLate fires when a fifth takes more than 10 s, by the notation of Prometheus 2 and 3
    interval: 15s
    input_series:
      - { series: 'pipeline_process_stored_seconds_count{instance="a",road="events-postgres"}', values: 0+1000x80 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="10"}', values: 0+800x80 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="60.0"}', values: 0+1000x80 }
    promql_expr_test:
      - expr: ALERTS{alertname="EventsStoredLate",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="EventsStoredLate",alertstate="firing",objective="stored within 10 s",severity="page"}', value: 1 }

  - name: EventsStoredLate fires when one of fifty takes more than 60 s
    interval: 15s
    input_series:
      - { series: 'pipeline_process_stored_seconds_count{instance="a",road="events-postgres"}', values: 0+1000x80 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="10.0"}', values: 0+980x80 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="60"}', values: 0+980x80 }
    promql_expr_test:
      - expr: ALERTS{alertname="EventsStoredLate",alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="EventsStoredLate",alertstate="firing",objective="stored within 60 s",severity="page"}', value: 1 }

  - name: EventsStoredLate rests when one event of two hundred takes more than 10 s, and none more than 60 s
    interval: 15s
    input_series:
      - { series: 'pipeline_process_stored_seconds_count{instance="a",road="events-postgres"}', values: 0+1000x200 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="10"}', values: 0+995x200 }
      - { series: 'pipeline_process_stored_seconds_bucket{instance="a",road="events-postgres",le="60"}', values: 0+1000x200 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="EventsStoredLate",alertstate="firing"})', eval_time: 45m, exp_samples: [] }

  - name: ConservationBroken fires when an event is missing or counted twice
    interval: 15s
    input_series:
      - { series: 'pipeline_process_conservation_difference{partition="0"}', values: 0x60 }
      - { series: 'pipeline_process_conservation_difference{partition="1"}', values: 0x20 -1x40 }
      - { series: 'pipeline_process_conservation_difference{partition="2"}', values: 0x20 1x40 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="ConservationBroken",alertstate="firing"})', eval_time: 10m, exp_samples: [{ labels: "{}", value: 2 }] }

  - name: ConservationBroken rests while the difference is 0
    interval: 15s
    input_series:
      - { series: 'pipeline_process_conservation_difference{partition="0"}', values: 0x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="ConservationBroken"})', eval_time: 10m, exp_samples: [] }

  - name: Unanswered fires when a page has been firing for half an hour
    interval: 15s
    input_series:
      - { series: 'up{job="ingest",instance="a"}', values: 0x200 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="Unanswered",cause="IngestDown",alertstate="firing"})', eval_time: 30m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="Unanswered",cause="IngestDown",alertstate="firing"})', eval_time: 34m, exp_samples: *fires }

  - name: Unanswered rests when the page was over in time, and for what waits for the morning
    interval: 15s
    input_series:
      - { series: 'up{job="ingest",instance="a"}', values: 0x80 1x120 }
      - { series: 'up{job="ingest",instance="b"}', values: 0x200 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="HostDown",instance="b",alertstate="firing"})', eval_time: 45m, exp_samples: *fires }
      - { expr: 'count(ALERTS{alertname="Unanswered",cause=~"IngestDown|HostDown",alertstate="firing"})', eval_time: 45m, exp_samples: [] }

  - name: KafkaLostRecords fires at once, and also while Ingest restarts
    interval: 1m
    input_series:
      - { series: 'pipeline_unacknowledged_incidents{instance="a"}', values: 0 0 3 3 stale _x7 3x5 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="KafkaLostRecords",alertstate="firing"})', eval_time: 2m, exp_samples: *fires }
      - { expr: 'count(ALERTS{alertname="KafkaLostRecords",alertstate="firing"})', eval_time: 11m, exp_samples: *fires }

  - name: KafkaLostRecords rests before an incident and after it is acknowledged
    interval: 1m
    input_series:
      - { series: 'pipeline_unacknowledged_incidents{instance="a"}', values: 0 0 3 3 0 0 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="KafkaLostRecords",alertstate="firing"})', eval_time: 1m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="KafkaLostRecords",alertstate="firing"})', eval_time: 4m, exp_samples: [] }
