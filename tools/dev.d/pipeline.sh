# shellcheck shell=bash
# ./dev pipeline: runs this checkout's pipeline command against the hosts of ./dev up.

pipeline_command() {
  local program stamp=$REPO/.dev/run/pipeline.built url
  program=$(built src/Cli)/pipeline.dll
  # Even a build that has nothing to do takes seconds, so it is skipped unless a source file has changed.
  if [ ! -f "$program" ] || [ ! -f "$stamp" ] || sources_changed_since "$stamp"; then
    use_state "$REPO/.dev"
    mkdir -p "$REPO/.dev/lock"
    build "the pipeline command" src/Cli/Cli.csproj "${WITHOUT_ANALYZERS[@]}" >&2
    touch "$stamp"
  fi
  for url in INGEST_URL PROCESSORS_URL; do
    [ -n "${!url:-}" ] || [ -z "$(up_address $url)" ] || export "$url=$(up_address $url)"
  done
  exec dotnet "$program" "$@"
}

sources_changed_since() {
  [ -n "$(find "$REPO"/{src,python,Directory.*} \( -name bin -o -name obj -o -name node_modules -o -name __pycache__ \) \
    -prune -o -newer "$1" -print -quit)" ]
}
