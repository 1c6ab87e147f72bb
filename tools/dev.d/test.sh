# shellcheck shell=bash
# ./dev test and ./dev bench: every run has servers of its own, made for it and deleted after it.

TEST_SERVERS=(postgres rabbitmq kafka influx)

# shellcheck disable=SC2034 # test-run.sh reads the variables
test_command() {
  local tier=${preset_tier:-} coverage='' costs='' verbose='' faults='' compose='' deploy='' filters=() options=() projects=() words=() folders=()
  while [ $# -gt 0 ]; do
    case $1 in
      --ci | --slow | --release | --all) tier=${1#--} ;;
      --coverage) coverage=yes ;;
      --costs) costs=yes ;;
      --verbose) verbose=yes ;;
      -h | --help) usage && return ;;
      --faults) faults=yes verbose=yes && TEST_SERVERS=() ;;
      --compose) compose=yes && TEST_SERVERS=() ;;
      --deploy) deploy=yes && TEST_SERVERS=(postgres kafka) ;;
      --) shift && options=("$@") verbose=yes && break ;;
      -*) die "unknown option $1. test accepts --ci, --slow, --release, --all, --coverage, --costs, --verbose, --faults, --compose and --deploy; test runner options go after --" ;;
      *) filters+=("$1") ;;
    esac
    shift
  done
  # Tests that are selected by name run whichever tier they are in.
  [ -z "$faults$compose$deploy${filters[*]}${options[*]}" ] || tier=${tier:-all}
  tier=${tier:-fast}
  case ${CI:-} in true | 1) export PIPELINE_NO_SKIPS=${PIPELINE_NO_SKIPS:-1} ;; esac
  # CI uses the excerpt of the commit trace and a smaller sample of the faults.
  [ "$tier" != ci ] || export PIPELINE_TRACE='' PIPELINE_FAULTS_MINUTES=2
  test_selection "${filters[@]}"
  test_environment test
  test_run
}

lint_command() {
  local preset_tier=lint
  test_command "$@"
}

# test_environment NAME: packages, build, servers, and what the tests are told about them.
test_environment() {
  # shellcheck disable=SC2034 # read by install.sh
  local may_install=yes
  use_state "$REPO/.dev/$1"
  lock_state
  delete_state
  use_state "$REPO/.dev/$1"
  temporary_state
  # .NET takes time zones from the system; without them statistics know UTC alone.
  [ -e /usr/share/zoneinfo/Asia/Kathmandu ] || ! is_root || need_package tzdata -- "time zones are missing (statistics by time zone)"
  python_ensure
  command -v shellcheck >/dev/null || ! is_root || need_package shellcheck -- "shellcheck is missing (a test lints the scripts)"
  [ "$1" != test ] || [ "$tier" = fast ] || ! test_selects Analysis Console Deploy Pipeline Tracker || node_ensure
  servers_find "${TEST_SERVERS[@]}"
  if [ "$1" = test ] && [ -n "$faults$compose${TEST_SERVERS[*]}" ]; then
    own_servers_find
    if [[ $tier == @(ci|slow|release|all) && -z $compose$deploy ]]; then
      ! test_selects Console Deploy Pipeline Tracker || browser_ensure
      ! test_selects Deploy || protoc_ensure
      [ "$tier" = ci ] || ! test_selects Pipeline || newest_postgres_find
      ! test_selects Pipeline || command -v kcat >/dev/null || ! is_root || ! command -v apt-get >/dev/null ||
        need_package kcat -- "the examples of the README produce with kcat"
      ! test_selects Pipeline || duckdb_find
      faults_find
    fi
    [ "$tier" = fast ] || ! test_selects Deploy Pipeline || deploy_tools_ensure
  fi
  [ -z "${deploy:-}${compose:-}" ] || deploy_test_engine
  # shellcheck disable=SC2034 # read by test-run.sh
  build_started=$SECONDS
  [ "$1" != test ] || tune_for_short_runs
  servers_up_during "$1_build" "${TEST_SERVERS[@]}"
  [ ${#TEST_SERVERS[@]} -eq 0 ] || test_addresses
}

test_build() {
  if [ "$tier" = fast ] || [ ${#filters[@]} -gt 0 ]; then
    build_tests "${projects[@]}"
  else
    build_solution
    [ "$tier" = lint ] || [ -n "$faults$compose$deploy" ] || precompile_hosts
  fi
  [ -z "$deploy" ] || deploy_test_builds
}

bench_build() { build_solution; }

test_addresses() {
  load_addresses "${TEST_SERVERS[@]}"
  export PIPELINE_TEST_KAFKA=${KAFKA:-} PIPELINE_TEST_KAFKA_KIND=${KAFKA_KIND:-} PIPELINE_TEST_POSTGRES=$POSTGRES
  export PIPELINE_TEST_RABBITMQ=${RABBITMQ:-}
  export PIPELINE_TEST_INFLUX_URL=${INFLUX_URL:-} PIPELINE_TEST_INFLUX_TOKEN=${INFLUX_TOKEN:-}
  export PIPELINE_TEST_INFLUX_ORG=${INFLUX_ORG:-} PIPELINE_TEST_INFLUX_API=${INFLUX_API:-}
  say "running on: $(servers_in_words "${TEST_SERVERS[@]}")"
}

# What single tests start for themselves, with settings that the shared servers must not get. Where something cannot be
# had they are skipped and say so.
own_servers_find() {
  local bin missing=()
  if is_root && command -v apt-get >/dev/null; then
    postgres_installed >/dev/null || missing+=(postgresql)
    [ -x /usr/sbin/pgbouncer ] || missing+=(pgbouncer)
    command -v influxd >/dev/null || missing+=(influxdb)
    command -v promtool >/dev/null || missing+=(prometheus)
    command -v amtool >/dev/null || missing+=(prometheus-alertmanager)
    [ ${#missing[@]} -eq 0 ] || need_package "${missing[@]}" -- "some tests start servers of their own"
  fi
  bin=$(postgres_installed) || { (conda_ensure) && bin=$(conda_bin); } || { (bundle_ensure) && bin=$(bundle_bin); } || bin=''
  export PIPELINE_TEST_POSTGRES_BIN=$bin
  # The client programs must not be older than the server.
  [ ! -x "$bin/pg_restore" ] || PATH=$bin:$PATH
  [ -z "$compose$deploy" ] || return 0
  # The shared servers may run in containers, or not at all.
  [[ $(kind kafka) == @(local|embedded) || -z $faults$(kind kafka) ]] || { [ -z "$faults" ] && ! kafka_java; } || kafka_find ''
  [[ $(kind influx) == @(local?|none) || -z $faults$(kind influx) ]] || (influx_find '') || true
  PIPELINE_TEST_KAFKA_LIBS=$(cat "$STATE/run/kafka.libs" 2>/dev/null) || true
  PIPELINE_TEST_INFLUXD=$(cat "$STATE/run/influx.binary" 2>/dev/null) || true
  export PIPELINE_TEST_KAFKA_LIBS PIPELINE_TEST_INFLUXD
}

# The smoke tests also run on conda-forge's PostgreSQL, which is newer than most systems'. Without it, they are skipped.
newest_postgres_find() {
  PIPELINE_TEST_NEWEST_POSTGRES_BIN=$(conda_ensure >&2 && conda_bin) || true
  export PIPELINE_TEST_NEWEST_POSTGRES_BIN
}

# DuckDB reads the files of pipeline mirror. Without it, those tests are skipped.
duckdb_find() {
  PIPELINE_TEST_DUCKDB=$(conda_program duckdb duckdb-cli=1 DuckDB) || true
  export PIPELINE_TEST_DUCKDB
}

servers_in_words() {
  local part list=
  for part in "$@"; do list+="${list:+; }$(server_words "$part")"; done
  echo "$list"
}

server_words() {
  case $(kind "$1") in
    given) echo "$1 from the environment" ;;
    compose) echo "$1 in Docker Compose" ;;
    none) echo "no $("${1}_name")" ;;
    *) "${1}_title" ;;
  esac
}

bench_command() {
  case " $* " in *' --help '* | *' -h '*) cat "$REPO/bench/usage.txt" && return ;; esac
  test_environment bench
  if PIPELINE_TEST_KAFKA_PID=$(pid_of kafka); then export PIPELINE_TEST_KAFKA_PID; fi
  if PIPELINE_TEST_INFLUX_PID=$(pid_of influx); then export PIPELINE_TEST_INFLUX_PID; fi
  cd "$REPO" && PIPELINE_DEV_PART="$STATE#tests" dotnet "$(built bench)/Pipeline.Benchmarks.dll" "$@" 9>&-
}
