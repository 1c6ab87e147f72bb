# shellcheck shell=bash
# Decides which projects, tests and servers a run of ./dev test has. Only its arguments and the test sources matter.
# shellcheck disable=SC2154,SC2034 # test_command declares the variables

# test_selection FILTER…: sets projects, folders, words, options and TEST_SERVERS.
test_selection() {
  local filter name names_project=''
  if [ -n "$faults" ]; then
    projects=(Faults)
    PIPELINE_FAULTS=$(IFS=, && echo "${*:-all}") && export PIPELINE_FAULTS
  elif [ -n "$compose" ]; then
    projects=(Pipeline.Tests) options+=(-class '*.ComposeRunTests' -explicit only)
  elif [ -n "$deploy" ]; then
    projects=(Deploy.Tests) options+=(-explicit only)
    for filter in "$@"; do options+=(-method "*$filter*"); done
  else
    for filter in "$@"; do ! grep -qixF -e "$filter" -e "$filter.Tests" <<<"$(test_projects)" || names_project=yes; done
    for filter in "$@"; do test_add_filter "$filter"; done
    # The runner selects the classes that match any filter, so ours would widen the caller's.
    [[ " ${options[*]} " == *' -class '* ]] || for filter in "${folders[@]}"; do options+=(-class "*.$filter.*"); done
    for filter in "${words[@]}"; do options+=(-method "*$filter*"); done
    for name in $(test_projects); do ! test_has_match "$name" || projects+=("$name"); done
    [ ${#projects[@]} -gt 0 ] || die "no test matches: $*"
    mapfile -t TEST_SERVERS < <(for name in "${projects[@]}"; do test_servers_of "$name"; done | xargs -r -n 1 | sort -u)
  fi
}

test_projects() { (cd "$REPO/tests" && dirname ./*.Tests/*.csproj Faults/*.csproj | sed 's|^\./||'); }

# test_sources PROJECT…: prints paths relative to tests.
test_sources() { (cd "$REPO/tests" && find "$@" \( -name bin -o -name obj \) -prune -o -name '*.cs' -print); }

# A filter is the name of a folder, or else part of a project's name, or else part of a test's full name.
test_add_filter() {
  local name=${1%.Tests} all matches
  mapfile -t all < <(test_projects)
  if [[ $name == */* ]]; then
    name=${name/.Tests/}
    name=${name//\//.}
    folders+=("$name" "${name/./.Tests.}")
  # Beside a project's name, the only folders are those that mirror a project of src.
  elif grep -qiF -- "${names_project:+Unit.Tests}/$name/" <<<"$(test_sources "${all[@]}")"; then
    folders+=("$name")
  elif matches=$(printf '%s\n' "${all[@]}" | grep -iF -- "$name"); then
    for name in $matches; do folders+=("${name%.Tests}"); done
  else
    words+=("$1")
  fi
}

# Whether a project may have a selected test. This reads its sources, so that other projects needn't be built.
test_has_match() {
  local files word
  mapfile -t files < <(test_sources "$1" | sed 's|^|./|' | grep -iE "/($(join '|' "${folders[@]:-.*}"))(\.Tests)?/")
  [ ${#files[@]} -gt 0 ] || return 1
  case $tier/$1 in
    fast/Unit.Tests | lint/Lint.Tests) ;;
    fast/*) test_files_contain 'Smoke]' || return 1 ;;
    lint/*) test_files_contain 'Lint]' || return 1 ;;
    release/*) test_files_contain 'Release]' || return 1 ;;
  esac
  [ ${#words[@]} -gt 0 ] || return 0
  for word in "${words[@]}"; do test_files_contain "${word##*.}" && return; done
  return 1
}

test_files_contain() { (cd "$REPO/tests" && grep -qiF -- "$1" "${files[@]}"); }

test_servers_of() {
  case $tier/$1 in
    */Unit.Tests | */Lint.Tests) ;;
    lint/*) echo postgres kafka ;;
    */Sinks.Tests) echo postgres influx ;;
    */Operations.Tests) echo postgres kafka influx ;;
    */Analysis.Tests | */Console.Tests | */DevTool.Tests | */Ingest.Tests | */Tracker.Tests) echo postgres kafka ;;
    *) echo postgres kafka influx rabbitmq ;;
  esac
}

# test_tier_filter PROJECT: prints the condition on the trait Tier, if the run has one.
test_tier_filter() {
  case $tier/$1 in
    fast/Unit.Tests) echo 'Tier!=Slow' ;;
    fast/*) echo Tier=Smoke ;;
    lint/*) echo Tier=Lint ;;
    ci/*) echo 'Tier!=Release' ;;
    slow/*) echo Tier=Slow ;;
    release/*) echo Tier=Release ;;
  esac
}

# test_selects NAME…: whether the run has any of these test projects.
test_selects() {
  local name
  for name in "$@"; do [[ " ${projects[*]} " != *" $name.Tests "* ]] || return 0; done
  return 1
}
