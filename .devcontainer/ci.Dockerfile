# The dev container plus everything that ./dev test --all needs and doesn't install itself, so that no test is skipped.
# Build Dockerfile with the tag pipeline-dev first, as .github/workflows/test.yml does.
FROM pipeline-dev
# Kafka needs Java, the embedded Python workers need libpython, and the release tier needs Firefox.
RUN apt-get update \
 && apt-get install -y --no-install-recommends firefox-esr libpython3.11 mount openjdk-17-jre-headless python3-venv \
 && rm -rf /var/lib/apt/lists/*
# ./dev uses micromamba to get PostgreSQL 18, Helm and Docker Compose from conda-forge.
COPY --from=mambaorg/micromamba:2.9.0 /bin/micromamba /usr/local/bin/micromamba
COPY --from=apache/kafka:4.2.0 /opt/kafka/libs /opt/kafka/libs
# InfluxDB 2 stays off PATH. Otherwise ./dev wouldn't install Debian's 1.x, which some tests need.
COPY --from=influxdb:2.7.12 /usr/local/bin/influxd /opt/influxdb/influxd
COPY --from=ghcr.io/shopify/toxiproxy:2.5.0 /toxiproxy /usr/local/bin/toxiproxy-server
COPY --from=jaegertracing/all-in-one:1.65.0 /go/bin/all-in-one-linux /usr/local/bin/jaeger-all-in-one
COPY --from=ghcr.io/yannh/kubeconform:v0.7.0 /kubeconform /usr/local/bin/kubeconform
ENV KAFKA_HOME=/opt/kafka INFLUXD=/opt/influxdb/influxd
# Fail here, and not an hour into the tests, if a copied program doesn't run on Debian.
RUN micromamba --version && "$INFLUXD" version && toxiproxy-server -version && jaeger-all-in-one version && kubeconform -v
