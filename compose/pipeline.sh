#!/bin/sh
# pipeline ingest|processors [ARGUMENT…]: runs a host or one of its commands (see --help).
# Any other arguments go to the CLI.
set -eu

# Hosts resolve relative paths against their own folder, and the CLI against the current directory.
case ${1-} in
  ingest) program=Ingest name=Pipeline.Ingest && shift && cd /app/Ingest ;;
  processors) program=Processors name=Pipeline.Processors && shift && cd /app/Processors ;;
  *) program=Cli name=pipeline ;;
esac

# Docker passes its proxy to every container, and a proxy can't reach the other services.
if [ -n "${DIRECT_HOSTS-}" ]; then
  no_proxy=$DIRECT_HOSTS,${no_proxy:-${NO_PROXY-}}
  export no_proxy NO_PROXY="$no_proxy"
fi

# Adds the password of Compose's Alertmanager. Setting _FILE in compose.yaml would override an operator's own URLs.
if [ -n "${Pipeline__Advisor__AlertmanagerUrl-}" ] && [ -f /secrets/alertmanager-uri ]; then
  Pipeline__Advisor__AlertmanagerUrl=$(printf %s "$Pipeline__Advisor__AlertmanagerUrl" |
    sed "s|http://alertmanager:9093|$(cat /secrets/alertmanager-uri)|")
fi

exec dotnet "/app/$program/$name.dll" "$@"
