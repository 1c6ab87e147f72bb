# The dashboards' data sources. Variables come from Grafana's environment and are described in docs/analyze/dashboards.md.
apiVersion: 1

datasources:
  - name: Pipeline PostgreSQL
    uid: pipeline-postgres
    type: grafana-postgresql-datasource
    url: $PIPELINE_POSTGRES_ADDRESS
    user: pipeline_grafana
    jsonData:
      database: $PIPELINE_POSTGRES_DATABASE
      sslmode: $PIPELINE_POSTGRES_SSLMODE
      postgresVersion: 1500
      maxOpenConns: 10
    secureJsonData:
      password: $PIPELINE_GRAFANA_PASSWORD

  # Uses InfluxQL, which versions 1, 2 and 3 support. The header has the format of version 2: "Token " and the token.
  - name: Pipeline InfluxDB
    uid: pipeline-influx
    type: influxdb
    url: $PIPELINE_INFLUX_URL
    jsonData:
      version: InfluxQL
      dbName: $PIPELINE_INFLUX_BUCKET
      httpMode: GET
      httpHeaderName1: Authorization
    secureJsonData:
      httpHeaderValue1: Token $PIPELINE_INFLUX_TOKEN

  - name: Pipeline Prometheus
    uid: pipeline-prometheus
    type: prometheus
    url: $PIPELINE_PROMETHEUS_URL
    basicAuth: true
    basicAuthUser: $PIPELINE_MONITORING_USER
    jsonData:
      httpMethod: POST
      # The same as Prometheus's scrape interval.
      timeInterval: 15s
    secureJsonData:
      basicAuthPassword: $PIPELINE_MONITORING_PASSWORD

  - name: Pipeline Alertmanager
    uid: pipeline-alertmanager
    type: alertmanager
    url: $PIPELINE_ALERTMANAGER_URL
    basicAuth: true
    basicAuthUser: $PIPELINE_MONITORING_USER
    jsonData:
      implementation: prometheus
    secureJsonData:
      basicAuthPassword: $PIPELINE_MONITORING_PASSWORD
