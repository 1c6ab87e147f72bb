# shellcheck shell=bash
# ./dev demo: the whole way of the data once, in an environment of its own that is gone afterwards.

DEMO_SERVERS=(postgres rabbitmq kafka influx)
DEMO_FILE=tests/Fixtures/activity-2000.ndjson
DEMO_OLDER_CLIENT=tests/Fixtures/older-client-batch.json

demo_command() {
  local keep=
  case "${1:-}" in '') ;; --keep) keep=yes ;; *) die "unknown option $1; demo accepts only --keep" ;; esac
  use_state "$REPO/.dev/demo"
  lock_state
  # What an earlier demo left, if it was killed.
  delete_state
  use_state "$REPO/.dev/demo"
  temporary_state
  servers_find "${DEMO_SERVERS[@]}"
  tune_for_short_runs
  servers_up_during build_product "${DEMO_SERVERS[@]}"
  # Whoever stays may want to look inside; without the page the demo is the same.
  [ -z "$keep" ] || (telemetry_up) || true
  load_addresses "${DEMO_SERVERS[@]}"
  demo_add_algorithm
  # The charts on Status come from the snapshots.
  [ -z "$keep" ] || export Pipeline__Advisor__SnapshotInterval=${Pipeline__Advisor__SnapshotInterval:-10s}
  hosts_up
  eval "$(host_addresses)"
  demo_run "$keep"
  if [ -n "$keep" ]; then demo_keep; else demo_next_steps; fi
}

# temporary_state: whatever ends this command, nothing stays behind; only after a failure the logs do.
temporary_state() {
  trap 'temporary_end $?' EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM HUP
}

temporary_end() {
  local part
  trap '' INT TERM HUP
  trap - EXIT
  set +e
  stop_starting
  # The servers' last words may go to the log only: what was printed last is the result.
  # An error of ours may only be the echo of a host's death.
  for part in "${HOST_PARTS[@]}"; do
    if [ "$1" -ne 0 ] && [ -e "$STATE/run/$part.pid" ] && ! alive "$part"; then warn "$part crashed" && log_end "$part"; fi
  done
  if [ "$1" -ne 0 ] && compgen -G "$STATE/log/*" >/dev/null; then
    rm -rf "$REPO/.dev/log.failed" && cp -a "$STATE/log" "$REPO/.dev/log.failed"
    warn "stopping; the logs are kept in .dev/log.failed"
  fi
  # The data is deleted, so nothing needs to shut down cleanly.
  stop_signal=KILL delete_state || warn "some processes could not be stopped; find them with: ps -ef | grep '$STATE'"
  exit "$1"
}

demo_run() { # KEEP
  local sample=$REPO/$DEMO_FILE total half sampled=0 simulated
  say
  # In the console, the sample's 31 projects, which ended years ago, would bury those of the team.
  if [ -z "$1" ]; then
    total=$(grep -c . "$sample")
    half=$((total / 2))
    sampled=$((total + 1))
    say "sending $total sample events made from public commit logs (half over HTTP,"
    say "half to the topic) and a batch in Xtreme1's format …"
    {
      devtool send-http --url "$INGEST_URL" --file "$sample" --count "$half"
      devtool send-topic --kafka "$KAFKA" --topic efficiency.events --file "$sample" --from "$half"
      devtool send-http --url "$INGEST_URL" --body "$REPO/$DEMO_OLDER_CLIENT"
    } >"$STATE/sent" || { cat "$STATE/sent" && exit 1; }
  fi
  say "sending five simulated weeks of a small team …"
  simulated=$(devtool demo-send --kafka "$KAFKA") || { echo "$simulated" && exit 1; }
  say "waiting until all events are stored …"
  report $((sampled + simulated)) >"$STATE/report" || { cat "$STATE/report" && log_end processors && exit 1; }
  servers_missing "${DEMO_SERVERS[@]}" | fold -s -w 80
  say
  PIPELINE_DEV_POSTGRES=$POSTGRES devtool demo-setup --url "$INGEST_URL"
  say
  PIPELINE_DEV_POSTGRES=$POSTGRES devtool week --url "$INGEST_URL"
  demo_jobs
  say
}

# Adds crash_once to the built-in algorithms, unless the user has set a folder of their own.
demo_add_algorithm() {
  [ -z "${Pipeline__Analysis__PythonAlgorithms:-}" ] || return 0
  export Pipeline__Analysis__PythonAlgorithms=$STATE/data/algorithms
  install -D -m 644 -t "$STATE/data/algorithms" "$REPO/tools/dev.d/crash_once.py"
}

demo_jobs() {
  local algorithm=$STATE/data/algorithms/crash_once.py pipe=$STATE/run/crash retry=()
  [ ! -e "$algorithm" ] || retry=(--crash-pipe "$pipe")
  mkfifo "$pipe"
  {
    # The attempt that reads this byte crashes.
    printf x >&7
    devtool demo-jobs --kafka "$KAFKA" --processors-url "$PROCESSORS_URL" --has-rabbitmq "${RABBITMQ:+yes}" "${retry[@]}"
  } 7<>"$pipe"
  # With --keep, the console shouldn't offer this algorithm.
  rm -f "$algorithm"
}

demo_next_steps() {
  say "To see this team in your browser, run the demo again and keep it running:"
  say "  ./dev demo --keep    prints the address of the console, which ends in /console"
}

# report EVENTS: waits until that many are stored and none is in flight, then prints what each store holds.
report() {
  local influx=()
  [ -z "$INFLUX_URL" ] || influx=(--influx-url "$INFLUX_URL" --influx-api "$INFLUX_API" --influx-bucket "$INFLUX_BUCKET" --influx-org "$INFLUX_ORG")
  PIPELINE_DEV_POSTGRES=$POSTGRES PIPELINE_DEV_INFLUX_TOKEN=$INFLUX_TOKEN devtool report --kafka "$KAFKA" --wait-for "$1" "${influx[@]}"
}

demo_keep() {
  local addresses=(--url "$INGEST_URL" --kafka "$KAFKA")
  # stop_all ends it with the environment's other processes.
  spawn live-events dotnet "$(built tools/DevTool)/Pipeline.DevTool.dll" demo-live "${addresses[@]}"
  devtool demo-examples "${addresses[@]}"
  host_addresses
  server_addresses "${DEMO_SERVERS[@]}"
  say
  ! alive telemetry || say "Traces, logs and metrics: http://127.0.0.1:$(port telemetry)"
  say "Open the console in your browser: $INGEST_URL/console"
  say "Press Ctrl-C to stop everything and delete the data."
  trap 'exit 0' INT TERM
  # A pipe to which nobody writes: a signal interrupts read, and no process stays behind.
  mkfifo "$STATE/run/never"
  while :; do read -r _ <>"$STATE/run/never" || true; done
}
