#!/bin/sh
# Starts Prometheus in compose.yaml. If pipeline.key exists (docs/secure/api-keys.md), Prometheus sends it to the hosts.
set -eu

folder=$(cd "$(dirname "$0")" && pwd)

with_key='/job_name: \(ingest\|processors\)$/a\    authorization: { credentials_file: '$folder/pipeline.key' }'
if [ ! -f "$folder/pipeline.key" ] || grep -q authorization: "$folder/prometheus.yml"; then with_key=''; fi
sed "$with_key" "$folder/prometheus.yml" >/tmp/prometheus.yml

# Compose's Alertmanager needs a password, both for alerts and for its metrics. No other target may get it.
login='basic_auth: { username: admin, password_file: /monitoring/password }'
own='static_configs: \[{ targets: \["alertmanager:9093"\] }\]$'
if [ -f /monitoring/password ] && ! grep -q /monitoring/password /tmp/prometheus.yml; then
  sed -i -e "/^    - $own/"'a\      '"$login" -e "/^    $own/"'a\    '"$login" /tmp/prometheus.yml
fi

# An override file with more hosts lists their service names, separated by spaces (docs/install/deployment-file.md).
targets() { echo "$1" | sed 's/[^ ][^ ]*/"&:8080"/g; s/" *"/", "/g'; }
sed -i -e "s/\"ingest:8080\"/$(targets "${INGEST_HOSTS:-ingest}")/" \
  -e "s/\"processors:8080\"/$(targets "${PROCESSORS_HOSTS:-processors}")/" /tmp/prometheus.yml

# Alerts link to docs/alerts.md. A link in Slack or an e-mail needs the address where the team can read that page.
runbook=${ALERT_RUNBOOK_URL:-docs/alerts.md}
case $runbook in
  *[!A-Za-z0-9._~:/%@+=?\&-]*) valid=no ;;
  docs/alerts.md | http://?* | https://?*) valid=yes ;;
  *) valid=no ;;
esac
if [ $valid = no ]; then
  echo "ALERT_RUNBOOK_URL is ignored: it must be an http(s) URL without a #, with special characters encoded" >&2
  runbook=docs/alerts.md
fi
runbook=$(echo "$runbook" | sed 's/&/\\\&/g')
# Prometheus looks for the rules next to its configuration file.
rm -rf /tmp/rules
cp -RL "$folder/rules" /tmp/rules
sed -i "s|runbook_url: docs/alerts.md#|runbook_url: $runbook#|" /tmp/rules/*.yml

# The objectives cover 30 days, and Prometheus keeps 15 by default. It rejects a flag that is given twice.
case "$*" in *--storage.tsdb.retention.time*) ;; *) set -- --storage.tsdb.retention.time=35d "$@" ;; esac

exec prometheus --config.file=/tmp/prometheus.yml --storage.tsdb.path=/prometheus "$@"
