#!/bin/sh
# Prints Alertmanager's configuration: routes.yml, plus each receiver whose variables are set. Alertmanager does not
# start with an incomplete receiver. In Compose:
#   umask 077; sh /etc/alertmanager/configure.sh >/tmp/alertmanager.yml &&
#     exec alertmanager --config.file=/tmp/alertmanager.yml --storage.path=/alertmanager
#
# ALERT_EMAIL_TO, ALERT_EMAIL_FROM, ALERT_SMTP (host:port)   e-mail; if the server requires a login, ALERT_SMTP_USER and
#                                                            ALERT_SMTP_PASSWORD; ALERT_SMTP_TLS=false if it has no TLS
# ALERT_SLACK_URL                                            Slack's incoming webhook; ALERT_SLACK_CHANNEL (#alerts)
# ALERT_FEISHU_URL, ALERT_DINGTALK_URL                       a group robot's webhook; needs Alertmanager 0.32
# ALERT_WEBHOOK_URL                                          any other service, such as a pager or a chat
# ALERT_ESCALATION_EMAIL_TO                                  who else to notify of unacknowledged pages; needs e-mail
# ALERT_HEARTBEAT_URL                                        a service that alerts you when the heartbeat stops
# ALERT_PLACE                                                the time zone of working hours, such as Europe/Berlin (UTC)
set -eu

folder=$(cd "$(dirname "$0")" && pwd)

# In a single-quoted YAML string, only the single quote needs escaping.
quoted() { printf "'%s'" "$(printf %s "$1" | sed "s/'/''/g")"; }

has_email() { [ -n "${ALERT_EMAIL_TO-}" ] && [ -n "${ALERT_EMAIL_FROM-}" ] && [ -n "${ALERT_SMTP-}" ]; }

has_robot() { [ -n "${ALERT_FEISHU_URL-}${ALERT_DINGTALK_URL-}" ]; }

# webhook URL [PAYLOAD]: an entry of webhook_configs, unless the URL is empty.
webhook() {
  [ -n "$1" ] || return 0
  printf '      - url: %s\n' "$(quoted "$1")"
  echo "        send_resolved: true"
  [ -z "${2-}" ] || echo "        payload: $2"
}

# receiver NAME WEBHOOK-URL [MORE-ADDRESSES]: that webhook, and e-mail and the chats that are configured.
receiver() {
  echo "  - name: $1"
  if has_email; then
    cat <<END
    email_configs:
      - to: $(quoted "$ALERT_EMAIL_TO${3:+, $3}")
        send_resolved: true
        headers: { Subject: '{{ template "pipeline.title" . }}' }
        text: '{{ template "pipeline.text" . }}'
        html: ''
END
  fi
  if [ -n "${ALERT_SLACK_URL-}" ]; then
    cat <<END
    slack_configs:
      - api_url: $(quoted "$ALERT_SLACK_URL")
        channel: $(quoted "${ALERT_SLACK_CHANNEL:-#alerts}")
        send_resolved: true
        title: '{{ template "pipeline.title" . }}'
        text: '{{ template "pipeline.text" . }}'
END
  fi
  if [ -n "$2" ] || has_robot; then
    text=$(quoted '{{ template "pipeline.robot" . }}')
    echo "    webhook_configs:"
    webhook "$2"
    webhook "${ALERT_FEISHU_URL-}" "{ msg_type: text, content: { text: $text } }"
    webhook "${ALERT_DINGTALK_URL-}" "{ msgtype: text, text: { content: $text } }"
  fi
}

sed "s|location: PLACE|location: $(quoted "${ALERT_PLACE:-UTC}" | sed 's/[&|\\]/\\&/g')|" "$folder/routes.yml"
echo
echo "templates: [$(quoted "$folder/messages.tmpl")]"
echo "global:"
# Alertmanager ignores these variables by default. Releases before 0.26 reject the setting.
[ -z "${HTTP_PROXY-}${HTTPS_PROXY-}${http_proxy-}${https_proxy-}" ] || echo "  http_config: { proxy_from_environment: true }"
if has_email; then
  echo "  smtp_smarthost: $(quoted "$ALERT_SMTP")"
  echo "  smtp_from: $(quoted "$ALERT_EMAIL_FROM")"
  echo "  smtp_require_tls: ${ALERT_SMTP_TLS:-true}"
  [ -z "${ALERT_SMTP_USER-}" ] || echo "  smtp_auth_username: $(quoted "$ALERT_SMTP_USER")"
  [ -z "${ALERT_SMTP_PASSWORD-}" ] || echo "  smtp_auth_password: $(quoted "$ALERT_SMTP_PASSWORD")"
elif [ -n "${ALERT_EMAIL_TO-}${ALERT_ESCALATION_EMAIL_TO-}" ]; then
  echo "E-mail notifications are disabled: they need ALERT_EMAIL_TO, ALERT_EMAIL_FROM and ALERT_SMTP" >&2
fi
has_email || has_robot || [ -n "${ALERT_SLACK_URL-}${ALERT_WEBHOOK_URL-}" ] ||
  echo "Alert notifications are disabled, so alerts appear only in Alertmanager's web UI. Configure e-mail, Slack, Feishu, DingTalk or a webhook (docs/alerts.md)" >&2

echo "receivers:"
receiver team "${ALERT_WEBHOOK_URL-}"
receiver escalation "${ALERT_WEBHOOK_URL-}" "${ALERT_ESCALATION_EMAIL_TO-}"
receiver people ""
echo "  - name: webhook"
if [ -n "${ALERT_WEBHOOK_URL-}" ]; then
  echo "    webhook_configs:"
  webhook "$ALERT_WEBHOOK_URL"
fi
echo "  - name: heartbeat"
if [ -n "${ALERT_HEARTBEAT_URL-}" ]; then
  echo "    webhook_configs:"
  echo "      - { url: $(quoted "$ALERT_HEARTBEAT_URL"), send_resolved: false }"
fi
