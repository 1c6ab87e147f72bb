# shellcheck shell=bash
# Docker Compose, where an engine answers. Each environment is a Compose project of its own, with our ports and secrets.

compose_works() {
  case ${PIPELINE_SERVERS:-} in
    '') ;;
    local | bare) return 1 ;;
    *) die "PIPELINE_SERVERS must be local or bare, not '$PIPELINE_SERVERS'" ;;
  esac
  if [ -z "${engine_runs:-}" ]; then
    engine_runs=no
    # podman-compose also answers to "docker compose", but lacks this option and others that are used below.
    if command -v docker && timeout 10 docker info && [[ $(timeout 10 docker compose ps --help) == *--status* ]]; then
      engine_runs=yes
    fi >/dev/null 2>&1
  fi
  [ "$engine_runs" = yes ]
}

compose() {
  POSTGRES_PORT=$(port postgres) RABBITMQ_PORT=$(port rabbitmq) KAFKA_PORT=$(port kafka) INFLUX_PORT=$(port influx) \
  POSTGRES_PASSWORD=$(secret postgres) RABBITMQ_PASSWORD=$(secret rabbitmq) \
  INFLUX_PASSWORD=$(secret influx-password) INFLUX_TOKEN=$(secret influx) PIPELINE_RESTART=no \
    docker compose -p "pipeline-$(printf %s "$STATE" | sha256sum | cut -c1-8)" -f "$REPO/compose/compose.yaml" "$@" 9>&-
}

compose_up() { # PART…
  local part
  for part in "$@"; do
    [ -n "$(compose ps -q --status running "$part")" ] || claim_port "$part"
  done
  say "starting with Docker Compose (the first run downloads images): $* …"
  compose up -d --wait --wait-timeout 300 "$@" || {
    compose ps
    compose logs --tail 15 "$@"
    die "Docker Compose could not start: $*. To run the servers without it, set PIPELINE_SERVERS=local"
  }
}

compose_ready() {
  until_true 30 tcp_answers 127.0.0.1 "$(port "$1")" || die "$1: the container is running, but port $(port "$1") does not accept connections"
  say "$1: up (Docker Compose)"
}

# Prints Compose's output only after a failure, so that the result of a test run or a demo stays the last line.
compose_quietly() {
  local output
  output=$(compose "$@" 2>&1) || { echo "$output" >&2 && return 1; }
}

compose_down() { compose_quietly stop -t 30 "$1" && compose_quietly rm -f "$1"; }

# Volumes too, if there are any of this environment.
compose_clean() {
  if grep -qsx compose "$STATE"/run/*.kind; then compose_quietly down -v --remove-orphans; fi
}
