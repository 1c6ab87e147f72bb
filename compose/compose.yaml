# Runs all of Pipeline: docker compose -f compose/compose.yaml up --build   (docs/install/compose.md)
# ./dev uses the four servers with its own ports and secrets. This file contains no passwords: the `secrets` service
# generates them on the first start, unless you set them in variables. All ports are bound to loopback.
# Mounts of the checkout have the option z, without which SELinux denies containers access to them.
name: pipeline

x-lasting: &lasting
  # ./dev sets "no", so that its containers don't come back after a reboot.
  restart: ${PIPELINE_RESTART:-unless-stopped}
  # Gives servers time to flush their data. By default, Docker kills them after 10 s.
  stop_grace_period: 1m
  # By default, Docker never rotates logs. The driver is named because others, such as journald, reject these options.
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: "5" }

x-after-secrets: &after-secrets
  secrets: { condition: service_completed_successfully }

x-host: &host
  <<: *lasting
  image: ${PIPELINE_IMAGE:-pipeline}
  # Only /tmp is writable. It is a volume, because a tmpfs would hold imports of up to 1 GiB in memory.
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-host-settings: &host-settings
  Pipeline__Auth__Mode: ${PIPELINE_AUTH:-None}
  # No port is published beyond this machine.
  Pipeline__Auth__AllowAnonymous: "true"
  # Required with API keys. Trusting the headers is safe because only Ingest writes to these topics.
  Pipeline__Kafka__EventTopics__0__Name: efficiency.events
  Pipeline__Kafka__EventTopics__0__TrustHeaders: "true"
  Pipeline__Kafka__RequestTopics__0__Name: analysis.requests
  Pipeline__Kafka__RequestTopics__0__TrustHeaders: "true"
  Pipeline__Kafka__BootstrapServers: kafka:29092
  Pipeline__Postgres__ConnectionString_FILE: /secrets/postgres-uri
  Pipeline__Influx__Url: http://influx:8086
  Pipeline__Influx__Token_FILE: /secrets/influx
  # For the `pipeline` command in either container.
  INGEST_URL: http://ingest:8080
  PROCESSORS_URL: http://processors:8080
  # pipeline.sh adds these to no_proxy. Setting no_proxy here would replace the list in Docker's own configuration.
  DIRECT_HOSTS: localhost,127.0.0.1,influx,rabbitmq,alertmanager,ingest,processors

services:
  secrets:
    # Any image with a shell would do; this one is needed anyway.
    image: postgres:15
    entrypoint: [sh, /secrets.sh]
    command: []
    network_mode: none
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD-}
      RABBITMQ_PASSWORD: ${RABBITMQ_PASSWORD-}
      INFLUX_PASSWORD: ${INFLUX_PASSWORD-}
      INFLUX_TOKEN: ${INFLUX_TOKEN-}
      GRAFANA_PASSWORD: ${GRAFANA_PASSWORD-}
    volumes:
      - ./secrets.sh:/secrets.sh:ro,z
      - secrets:/secrets
      - grafana-secrets:/grafana
      - monitoring-secrets:/monitoring

  postgres:
    <<: *lasting
    image: postgres:15
    depends_on: *after-secrets
    environment:
      POSTGRES_USER: pipeline
      POSTGRES_DB: pipeline
      POSTGRES_PASSWORD_FILE: /secrets/postgres
    command: >-
      postgres -c max_connections=200 -c shared_buffers=${POSTGRES_SHARED_BUFFERS:-256MB}
      -c min_wal_size=1GB -c max_wal_size=4GB -c fsync=on -c synchronous_commit=on -c timezone=UTC
    shm_size: 512mb
    ports: ["127.0.0.1:${POSTGRES_PORT:-5432}:5432"]
    volumes: ["postgres:/var/lib/postgresql/data", "secrets:/secrets:ro"]
    healthcheck:
      # Checks over TCP, because on the first start the Unix socket responds before the server is ready.
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, pipeline]
      interval: 2s
      timeout: 5s
      retries: 60

  # Converts a copy of the data of RabbitMQ 3.13, which only 4.2 can do. With newer data, it exits at once.
  rabbitmq-upgrade:
    image: ${RABBITMQ_IMAGE:-rabbitmq:4.2}
    hostname: pipeline
    entrypoint: [bash, /upgrade.sh, convert, /volume]
    command: []
    volumes: ["./rabbitmq/upgrade.sh:/upgrade.sh:ro,z", "rabbitmq:/volume"]

  rabbitmq:
    <<: *lasting
    # Before you change it, see "Server versions" in docs/install/compose.md.
    image: ${RABBITMQ_IMAGE:-rabbitmq:4.4}
    depends_on:
      <<: *after-secrets
      rabbitmq-upgrade: { condition: service_completed_successfully }
    # The node name is part of the data path, so it must stay the same when the container is replaced.
    hostname: pipeline
    environment:
      RABBITMQ_DEFAULT_USER: pipeline
    # This image cannot read a password from a file, and it uses "guest" if the password is empty.
    entrypoint:
      - sh
      - -c
      - |
        [ -n "$$RABBITMQ_DEFAULT_PASS" ] || RABBITMQ_DEFAULT_PASS=$$(cat /secrets/rabbitmq 2>/dev/null)
        [ -n "$$RABBITMQ_DEFAULT_PASS" ] || { echo "RABBITMQ_PASSWORD is not set. RabbitMQ will not start without a password." >&2; exit 1; }
        export RABBITMQ_DEFAULT_PASS
        # Copied as root, because the server's user cannot read a checkout made with umask 027.
        install -m 644 /etc/rabbitmq/pipeline/rabbitmq.conf /etc/rabbitmq/conf.d/20-pipeline.conf || exit
        install -m 644 /etc/rabbitmq/pipeline/advanced.config /etc/rabbitmq/advanced.config || exit
        bash /etc/rabbitmq/pipeline/upgrade.sh adopt /var/lib/rabbitmq || exit
        exec docker-entrypoint.sh "$$@"
      - rabbitmq
    command: [rabbitmq-server]
    ports: ["127.0.0.1:${RABBITMQ_PORT:-5672}:5672"]
    volumes:
      - rabbitmq:/var/lib/rabbitmq
      - ./rabbitmq:/etc/rabbitmq/pipeline:ro,z
      - secrets:/secrets:ro
    healthcheck:
      # The port opens when the server is ready. rabbitmq-diagnostics would use a second of CPU time per check.
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/5672"]
      interval: 5s
      timeout: 5s
      retries: 60

  kafka:
    <<: *lasting
    image: apache/kafka:4.2.2
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      # Clients on this machine use the published port, and containers use the INTERNAL listener.
      KAFKA_LISTENERS: PLAINTEXT://:9092,INTERNAL://:29092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://127.0.0.1:${KAFKA_PORT:-9092},INTERNAL://kafka:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_NUM_PARTITIONS: 12
      KAFKA_DEFAULT_REPLICATION_FACTOR: 1
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_LOG_MESSAGE_TIMESTAMP_TYPE: LogAppendTime
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
    ports: ["127.0.0.1:${KAFKA_PORT:-9092}:9092"]
    volumes: ["kafka:/var/lib/kafka/data"]
    healthcheck:
      # A port check, for the same reason as RabbitMQ's.
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/29092"]
      interval: 5s
      timeout: 5s
      retries: 60

  influx:
    <<: *lasting
    image: ${INFLUX_IMAGE:-influxdb:2.10}
    depends_on: *after-secrets
    environment:
      DOCKER_INFLUXDB_INIT_MODE: setup
      DOCKER_INFLUXDB_INIT_USERNAME: pipeline
      DOCKER_INFLUXDB_INIT_PASSWORD_FILE: /secrets/influx-password
      DOCKER_INFLUXDB_INIT_ORG: pipeline
      DOCKER_INFLUXDB_INIT_BUCKET: efficiency_events
      DOCKER_INFLUXDB_INIT_ADMIN_TOKEN_FILE: /secrets/influx
      INFLUXD_REPORTING_DISABLED: "true"
      INFLUXD_PPROF_DISABLED: "true"
      # Hashing the stored tokens can't be undone, and a downgrade to 2.7 would then delete them.
      INFLUXD_USE_HASHED_TOKENS: "false"
    ports: ["127.0.0.1:${INFLUX_PORT:-8086}:8086"]
    volumes: ["influx:/var/lib/influxdb2", "secrets:/secrets:ro"]
    healthcheck:
      # Without --host, the check can reach the temporary server that the first start runs on port 9999.
      test: [CMD, influx, ping, --host, "http://127.0.0.1:8086"]
      interval: 2s
      timeout: 5s
      retries: 60

  # Migrates the schema and creates the topics, so upgrade this service first.
  processors:
    <<: *host
    # Only one service builds the image, because several builds would all export the same name.
    build: { context: .., dockerfile: compose/Dockerfile }
    command: [processors]
    environment:
      <<: *host-settings
      Pipeline__RabbitMq__Uri_FILE: /secrets/rabbitmq-uri
      Pipeline__Processors__Roles: events-postgres,events-influx,failures,analysis,results-postgres,schedules
      Pipeline__Analysis__GrpcAddress: 0.0.0.0:50051
      # Alertmanager isn't in depends_on, because events must be stored even if it can't start.
      # pipeline.sh adds Alertmanager's password to this URL.
      Pipeline__Advisor__AlertmanagerUrl: http://alertmanager:9093
      Pipeline__Advisor__GrafanaUrl: &grafana-url ${GRAFANA_URL:-http://localhost:${GRAFANA_PORT:-3000}/}
      ALERT_RUNBOOK_URL: ${ALERT_RUNBOOK_URL-}
    ports:
      - "127.0.0.1:${PROCESSORS_PORT:-8081}:8080"
      # Windows may reserve this port, so manage-service gives a new installation there another one.
      - "127.0.0.1:${GRPC_PORT:-50051}:50051"
    volumes: ["secrets:/secrets:ro", /tmp]
    depends_on:
      postgres: { condition: service_healthy }
      rabbitmq: { condition: service_healthy }
      kafka: { condition: service_healthy }
      influx: { condition: service_healthy }
      # Migrations grant this role its privileges.
      grafana-role: { condition: service_completed_successfully }

  ingest:
    <<: *host
    pull_policy: never
    command: [ingest]
    environment:
      <<: *host-settings
      Pipeline__Analysis__Engines__0: http://processors:8080
      # The operations API reads dead letters and erases users. Enable it only with API keys or on an operator-only port.
      Pipeline__Ingest__Operations: ${INGEST_OPERATIONS-}
      Pipeline__Connectors__KeyFile: /secrets/connector-key
    ports: ["127.0.0.1:${INGEST_PORT:-8080}:8080"]
    volumes: ["secrets:/secrets:ro", /tmp]
    depends_on:
      processors: { condition: service_healthy }

  prometheus:
    <<: *lasting
    image: prom/prometheus:v3.15.0
    depends_on: *after-secrets
    # Root only copies the configuration. The server runs as the image's user, nobody.
    user: root
    entrypoint: [sh, /run-as-nobody.sh, /etc/prometheus, sh, /config/start.sh, --web.config.file=/monitoring/web.yml]
    command: []
    environment:
      ALERT_RUNBOOK_URL: ${ALERT_RUNBOOK_URL-}
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - ./run-as-nobody.sh:/run-as-nobody.sh:ro,z
      - ../ops/prometheus:/etc/prometheus:ro,z
      - prometheus:/prometheus
      - monitoring-secrets:/monitoring:ro
    healthcheck:
      # -Y off bypasses a proxy. BusyBox's wget ignores no_proxy.
      test: wget -Y off -q -O /dev/null "http://admin:$$(cat /monitoring/password)@127.0.0.1:9090/-/ready"
      interval: 5s
      timeout: 5s
      retries: 24

  alertmanager:
    <<: *lasting
    image: prom/alertmanager:v0.34.1
    depends_on: *after-secrets
    # Root only copies the configuration, as for Prometheus.
    user: root
    # configure.sh adds a receiver for each notification channel whose variables are set (docs/alerts.md).
    entrypoint:
      - sh
      - /run-as-nobody.sh
      - /etc/alertmanager
      - sh
      - -c
      - |
        umask 077
        sh /config/configure.sh >/tmp/alertmanager.yml || exit
        exec alertmanager --config.file=/tmp/alertmanager.yml --storage.path=/alertmanager \
          --web.config.file=/monitoring/web.yml
    command: []
    environment:
      - ALERT_EMAIL_TO
      - ALERT_EMAIL_FROM
      - ALERT_SMTP
      - ALERT_SMTP_USER
      - ALERT_SMTP_PASSWORD
      - ALERT_SMTP_TLS
      - ALERT_SLACK_URL
      - ALERT_SLACK_CHANNEL
      - ALERT_FEISHU_URL
      - ALERT_DINGTALK_URL
      - ALERT_WEBHOOK_URL
      - ALERT_ESCALATION_EMAIL_TO
      - ALERT_HEARTBEAT_URL
      - ALERT_PLACE
    ports: ["127.0.0.1:${ALERTMANAGER_PORT:-9093}:9093"]
    volumes:
      - ./run-as-nobody.sh:/run-as-nobody.sh:ro,z
      - ../ops/alertmanager:/etc/alertmanager:ro,z
      - alertmanager:/alertmanager
      - monitoring-secrets:/monitoring:ro
    healthcheck:
      test: amtool cluster show --alertmanager.url=http://127.0.0.1:9093 --http.config.file=/monitoring/amtool.yml
      interval: 5s
      timeout: 5s
      retries: 24

  # Reports this machine's disk usage to Prometheus.
  node-exporter:
    <<: *lasting
    image: prom/node-exporter:v1.12.1
    command: ["--path.rootfs=/machine"]
    pid: host
    # Never add z here: it would relabel the whole machine. With `pid: host`, Docker applies no SELinux label.
    volumes: ["/:/machine:ro"]

  # Creates Grafana's PostgreSQL role. Migrations define what it can read. Any role that may take advisory locks could
  # stop the storing of events, so only the hosts' role keeps that right.
  grafana-role:
    image: postgres:15
    entrypoint: [sh, -c]
    command:
      - |
        PGPASSWORD=$$(cat /secrets/postgres) psql -qv ON_ERROR_STOP=1 -h postgres -U pipeline <<'SQL'
        \set password `cat /grafana/postgres`
        SELECT 'CREATE ROLE pipeline_grafana' WHERE to_regrole('pipeline_grafana') IS NULL \gexec
        ALTER ROLE pipeline_grafana LOGIN PASSWORD :'password';
        SELECT format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', oid::regprocedure)
        FROM pg_proc WHERE proname ~ '^pg_(try_)?advisory_(xact_)?lock' \gexec
        SQL
    volumes: ["secrets:/secrets:ro", "grafana-secrets:/grafana:ro"]
    depends_on:
      postgres: { condition: service_healthy }

  # Creates Grafana's read-only InfluxDB token for the events bucket.
  grafana-token:
    image: ${PIPELINE_IMAGE:-pipeline}
    pull_policy: never
    # The volume is owned by root.
    user: root
    entrypoint: [python3, /influx-token.py]
    command: []
    healthcheck: { disable: true }
    volumes: ["./influx-token.py:/influx-token.py:ro,z", "secrets:/secrets:ro", "grafana-secrets:/grafana"]
    depends_on:
      influx: { condition: service_healthy }

  # Copies Grafana's files into volumes at every `up`, because its user cannot read a checkout made with umask 027.
  grafana-files:
    image: postgres:15
    entrypoint: [sh, /copy-readable.sh, /source, /target]
    command: []
    network_mode: none
    volumes:
      - ./copy-readable.sh:/copy-readable.sh:ro,z
      - ../ops/grafana/provisioning:/source/provisioning:ro,z
      - ../ops/grafana/dashboards:/source/dashboards:ro,z
      - grafana-provisioning:/target/provisioning
      - grafana-dashboards:/target/dashboards

  grafana:
    <<: *lasting
    image: grafana/grafana:13.2.3
    # The image reads only Grafana's own settings from files. Data sources get theirs from the environment.
    entrypoint:
      - sh
      - -c
      - |
        export PIPELINE_GRAFANA_PASSWORD="$$(cat /grafana/postgres)" PIPELINE_INFLUX_TOKEN="$$(cat /grafana/influx)"
        export PIPELINE_MONITORING_PASSWORD="$$(cat /monitoring/password)"
        NO_PROXY="influx,prometheus,alertmanager,$${NO_PROXY:-$$no_proxy}"
        export NO_PROXY no_proxy="$$NO_PROXY"
        exec /run.sh
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /grafana/admin
      GF_SERVER_ROOT_URL: *grafana-url
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/efficiency/pipeline-efficiency.json
      # A failed update, for example offline, would leave Grafana without the data source (grafana/grafana#132528).
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false"
      PIPELINE_POSTGRES_ADDRESS: postgres:5432
      PIPELINE_POSTGRES_DATABASE: pipeline
      PIPELINE_POSTGRES_SSLMODE: disable
      PIPELINE_INFLUX_URL: http://influx:8086
      PIPELINE_INFLUX_BUCKET: efficiency_events
      PIPELINE_PROMETHEUS_URL: http://prometheus:9090
      PIPELINE_ALERTMANAGER_URL: http://alertmanager:9093
      PIPELINE_MONITORING_USER: admin
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    volumes:
      - grafana-provisioning:/etc/grafana/provisioning:ro
      - grafana-dashboards:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana
      - grafana-secrets:/grafana:ro
      - monitoring-secrets:/monitoring:ro
    healthcheck:
      test: [CMD, wget, -Y, "off", -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      # The first start migrates Grafana's database, which can take minutes on a slow disk.
      start_period: 5m
      interval: 5s
      timeout: 5s
      retries: 24
    depends_on:
      <<: *after-secrets
      grafana-role: { condition: service_completed_successfully }
      grafana-token: { condition: service_completed_successfully }
      grafana-files: { condition: service_completed_successfully }

volumes:
  secrets:
  grafana-secrets:
  monitoring-secrets:
  postgres:
  rabbitmq:
  kafka:
  influx:
  prometheus:
  alertmanager:
  grafana:
  grafana-provisioning:
  grafana-dashboards:
