# shellcheck shell=bash
# ./dev doctor: each thing that is needed, where it was found and in which version, or the command that brings it.

doctor_command() {
  doctor_missing=0
  say "required:"
  doctor_dotnet
  doctor_tool curl curl essential
  doctor_tool setsid util-linux essential
  doctor_tool flock util-linux essential
  if compose_works; then
    found "Docker engine" "$(docker version --format '{{.Server.Version}}' 2>/dev/null); the servers will run in Docker Compose"
  else
    doctor_postgres
  fi
  say "broker (Kafka or the embedded one):"
  doctor_kafka
  say "optional (./dev test needs these, and installs them when run as root):"
  compose_works || doctor_rabbitmq
  doctor_influx
  doctor_tool git git optional
  doctor_node
  doctor_python
  doctor_grpc
  if compose_works; then :; else absent "Docker engine" "not running, or without Docker Compose; the servers will run as local processes"; fi
  found "toolbox" "${PIPELINE_TOOLBOX:-none (PIPELINE_TOOLBOX); tests/README.md lists the tests that need it}"
  found "larger trace" "${PIPELINE_TRACE:-none (PIPELINE_TRACE); the tests use an excerpt}"
  doctor_room
  [ "$doctor_missing" -eq 0 ] || {
    say "missing requirements: $doctor_missing"
    return 1
  }
  say "all requirements are met"
}

found() { printf '  ok       %-15s %s\n' "$1" "$2"; }
absent() { printf '  absent   %-15s %s\n' "$1" "$2"; }
missing() {
  printf '  MISSING  %-15s %s\n' "$1" "$2"
  doctor_missing=$((doctor_missing + 1))
}
install_with() { echo "sudo apt-get install -y $*"; }

doctor_tool() { # COMMAND PACKAGE essential|optional [WHY]
  if command -v "$1" >/dev/null; then
    found "$1" "$(command -v "$1")"
  elif [ "$3" = essential ]; then
    missing "$1" "$(install_with "$2")"
  else
    absent "$1" "$(install_with "$2")${4:+ ($4)}"
  fi
}

doctor_dotnet() {
  local version
  if version=$(cd "$REPO" && dotnet --version 2>/dev/null); then
    found ".NET SDK" "$version, $(command -v dotnet)"
  else
    missing ".NET SDK" "11.0 (global.json): https://dotnet.microsoft.com/download/dotnet/11.0"
  fi
}

doctor_python() {
  local missing interpreter needed_for="the Python algorithms and their tests"
  interpreter=$(python_interpreter)
  [ -z "$interpreter" ] || found "Python for ./dev up" "$interpreter"
  missing=$(python_missing "${!PYTHON_MODULES[@]}")
  if [ -n "$interpreter" ] || python_runs_algorithms; then needed_for="Python tests and linters"; fi
  if [ -z "$missing" ]; then
    found "Python packages" "/usr/bin/python3 has ${!PYTHON_MODULES[*]}"
  else
    # shellcheck disable=SC2086 # a list of packages
    absent "Python packages" "$(install_with $missing) ($needed_for)"
  fi
}

doctor_node() {
  if node_is_usable; then
    found Node.js "$(node --version), $(command -v node)"
  elif [ -e "$(node_conda_folder)/whole" ]; then
    found Node.js "$CONDA_NODE, $(node_conda_folder)/bin"
  elif conda_command >/dev/null; then
    found Node.js "$CONDA_NODE from conda-forge; ./dev test downloads it on first use"
  else
    absent Node.js "$(node_install_hint) (tracker, dashboard and gRPC client tests)"
  fi
}

doctor_grpc() {
  if grpc_client_is_there; then
    found "gRPC client" "$(grpc_client_folder): ${GRPC_NPM[*]}"
  else
    absent "gRPC client" "${GRPC_NPM[*]}; ./dev test installs it from npm (tests only)"
  fi
}

doctor_postgres() {
  local bin version
  if [ -n "${PIPELINE_POSTGRES:-}" ]; then
    found PostgreSQL "set by PIPELINE_POSTGRES"
  elif bin=$(postgres_installed); then
    found PostgreSQL "$(postgres_version "$bin"), $bin"
  elif [ -e "$(conda_folder)/whole" ]; then
    found PostgreSQL "$CONDA_POSTGRES, $(conda_bin)"
  elif is_root && command -v apt-get >/dev/null; then
    found PostgreSQL "the system package will be installed on first use"
  elif conda_command >/dev/null; then
    found PostgreSQL "$CONDA_POSTGRES from conda-forge will be downloaded on first use (60 MB)"
  elif [ -x "$(bundle_bin)/postgres" ]; then
    found PostgreSQL "$(postgres_version "$(bundle_bin)"), $(bundle_bin)"
  elif bundle_package >/dev/null; then
    found PostgreSQL "${BUNDLE_VERSION%%-*} will be downloaded on first use (23 MB)"
  else
    missing PostgreSQL "$(install_with postgresql)"
  fi
}

doctor_rabbitmq() {
  if [ -n "${PIPELINE_RABBITMQ:-}" ]; then
    found RabbitMQ "set by PIPELINE_RABBITMQ"
  elif [ -x "$(rabbitmq_script)" ]; then
    found RabbitMQ "$(basename "$(compgen -G '/usr/lib/rabbitmq/lib/rabbitmq_server-*' | head -n 1)"), $(rabbitmq_script)"
  else
    absent RabbitMQ "$(install_with rabbitmq-server); until then, $(rabbitmq_missing)"
  fi
}

doctor_kafka() {
  local java
  java=$(java_major)
  if [ -n "${PIPELINE_KAFKA:-}" ]; then
    found Kafka "set by PIPELINE_KAFKA"
  elif [ -z "$java" ] || [ "$java" -lt 17 ]; then
    absent Kafka "Java 17 is missing: $(install_with openjdk-17-jre-headless); until then, the embedded broker is used"
  elif kafka_jars "${KAFKA_HOME:-/nowhere}/libs"; then
    found Kafka "KAFKA_HOME=$KAFKA_HOME, Java $java"
  elif [ -n "$PIPELINE_TOOLBOX" ] && kafka_jars "$PIPELINE_TOOLBOX/kafka/libs"; then
    found Kafka "$PIPELINE_TOOLBOX/kafka, Java $java"
  elif kafka_jars "$(kafka_cache)/$KAFKA_NAME/libs"; then
    found Kafka "$(kafka_cache)/$KAFKA_NAME, Java $java"
  elif http_ok "$KAFKA_URL.sha512"; then
    found Kafka "will be downloaded from archive.apache.org on first use, Java $java"
  else
    absent Kafka "archive.apache.org is unreachable, so the embedded broker is used; set KAFKA_HOME to use a local Kafka"
  fi
}

doctor_influx() {
  if [ -n "${PIPELINE_INFLUX_URL:-}" ]; then
    found InfluxDB "set by PIPELINE_INFLUX_URL"
  elif [ -n "${INFLUXD:-}" ]; then
    found InfluxDB "INFLUXD=$INFLUXD"
  elif [ -n "$PIPELINE_TOOLBOX" ] && [ -x "$PIPELINE_TOOLBOX/influxdb/influxdb" ]; then
    found InfluxDB "$PIPELINE_TOOLBOX/influxdb"
  elif command -v influxd >/dev/null; then
    found InfluxDB "$(command -v influxd), $(influxd version 2>/dev/null | head -n 1)"
  else
    absent InfluxDB "$(install_with influxdb); until then, $(influx_missing)"
  fi
}

# A full demo with all servers takes about this much.
doctor_room() {
  local free
  free=$(df -Pk "$REPO" | awk 'NR == 2 { print int($4 / 1048576) }')
  if [ "$free" -ge 3 ]; then found "disk" "$free GB free"; else missing "disk" "$free GB free; 3 GB are required"; fi
}
