#!/bin/sh
# Manages the passwords of compose.yaml. Runs before the servers at every start. A password comes from its variable if
# set, else from the previous start, else it is generated. Any container that mounts the volumes can read them.
set -eu

# keep FILE GIVEN: writes the file atomically, so that an interrupted start cannot leave a partial password.
keep() {
  if [ -n "$2" ]; then
    printf %s "$2" >"$1.new"
  elif [ ! -s "$1" ]; then
    head -c 30 /dev/urandom | base64 | tr -d '+/=\n' >"$1.new"
  else
    return 0
  fi
  mv "$1.new" "$1"
}

# encoded FILE: percent-encodes every byte for use in a URI, because a password can contain any character.
encoded() { od -An -v -tx1 "$1" | tr -d '\n' | tr ' ' %; }

keep /secrets/postgres "$POSTGRES_PASSWORD"
keep /secrets/rabbitmq "$RABBITMQ_PASSWORD"
keep /secrets/influx-password "$INFLUX_PASSWORD"
keep /secrets/influx "$INFLUX_TOKEN"
keep /secrets/postgres-uri "postgres://pipeline:$(encoded /secrets/postgres)@postgres/pipeline"
keep /secrets/rabbitmq-uri "amqp://pipeline:$(encoded /secrets/rabbitmq)@rabbitmq/%2F"
# Encrypts the tokens of connectors, so it must outlive the container of Ingest.
keep /secrets/connector-key ""
# Grafana gets a separate volume, because anyone who can edit a data source could read the other passwords.
keep /grafana/admin "$GRAFANA_PASSWORD"
keep /grafana/postgres ""

# Without a password, Prometheus and Alertmanager would let any web page read alerts and silence them. They need it as a
# bcrypt hash, which this image can compute only with Perl.
keep /monitoring/password ""
keep /monitoring/salt ""
password=$(cat /monitoring/password)
hash=$(perl -e 'print crypt $ARGV[0], q($2b$10$) . $ARGV[1]' "$password" "$(cat /monitoring/salt)")
keep /monitoring/web.yml "basic_auth_users: { admin: '$hash' }"
keep /monitoring/amtool.yml "basic_auth: { username: admin, password: '$password' }"
keep /secrets/alertmanager-uri "http://admin:$password@alertmanager:9093"
