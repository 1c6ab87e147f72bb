# shellcheck shell=bash
# Runs the test projects that test.sh selected, and reports their results.
# shellcheck disable=SC2154 # test_command sets the variables

test_run() {
  local reports=() name
  export PIPELINE_FAULTS_RESULTS=$STATE/results/Faults
  for name in "${projects[@]}"; do
    mkdir -p "$STATE/results/$name"
    reports+=("$STATE/results/$name/report.$([ -n "$coverage" ] && echo trx || echo xml)")
  done
  if [ -n "$coverage" ]; then
    for name in "${projects[@]}"; do test_covered "$name" || true; done
    mapfile -t covered < <(find "$STATE/results" -path '*/In/*' -prune -o -name '*.cobertura.xml' -print)
    devtool coverage "${covered[@]}"
  else
    test_side_by_side
  fi
  if [ -n "$costs" ]; then
    test_print_costs
  elif [ "$tier" = ci ] && [ -z "$coverage" ]; then
    test_print_costs 10
  fi
  say "Tests ($tier) took $((SECONDS - build_started)) s, including the build and excluding installs."
  devtool test-summary "${reports[@]}" || exit 1
}

# Runs two projects at a time, longest first. Faults runs alone at the end: it sends events at a fixed rate, so on a busy
# machine it takes several times as long and uses more CPU time. The subshell has no other jobs that wait could pick up.
test_side_by_side() (
  mapfile -t projects < <(for name in "${projects[@]}"; do echo "$(test_rank "$name") $name"; done | sort | cut -d ' ' -f 2)
  for name in "${projects[@]}"; do
    while [ "$(jobs -rp | wc -l)" -ge "$([ "$name" = Faults ] && echo 1 || echo 2)" ]; do wait -n || true; done
    test_project "$name" &
  done
  wait
)

test_rank() {
  case $1 in
    Pipeline.Tests) echo 1 ;;
    Analysis.Tests | Ingest.Tests | Processors.Tests | Unit.Tests) echo 2 ;;
    Console.Tests | Deploy.Tests | Features.Tests | Operations.Tests) echo 3 ;;
    Lint.Tests | Sinks.Tests | Tracker.Tests) echo 4 ;;
    Faults) echo 6 ;;
    *) echo 5 ;;
  esac
}

# Prints one line, and the runner's output only after a failure. PIPELINE_DEV_PART marks the processes that a test leaves
# behind. The output goes to a file, because such a process would hold a pipe open.
test_project() {
  local log=$STATE/log/$1.log report=$STATE/results/$1/report.xml started=$SECONDS runner condition
  condition=$(test_tier_filter "$1")
  case $condition in
    *!=*) options+=(-trait- "${condition/!/}") ;;
    *=*) options+=(-trait "$condition") ;;
  esac
  [[ -z $costs && $tier != ci ]] || export PIPELINE_TEST_COSTS=$STATE/results/$1/costs.txt
  : >"$log"
  (cd "$(built "tests/$1")" && PIPELINE_DEV_PART="$STATE#tests" exec dotnet "Pipeline.$1.dll" -noLogo -noColor -reporter verbose \
    -result-xml "$report" "${options[@]}" 9>&-) </dev/null >"$log" 2>&1 &
  runner=$!
  [ -z "$verbose" ] || tail -n +1 -s 0.2 -f --pid "$runner" "$log" | sed -u -E '/\[(STARTING|NOT RUN)\]$/d'
  [[ $tier != @(fast|ci) ]] || test_stop_if_hung "$runner" "$log"
  wait "$runner" || [ -n "$verbose" ] || sed -E '/\[(STARTING|FINISHED|NOT RUN)\]/d' "$log"
  printf '%-18s %4d s  %s\n' "$1" $((SECONDS - started)) "$(devtool test-summary "$report" 2>/dev/null | tail -n 1)"
}

# test_stop_if_hung PID LOG: waits for the runner. If no test starts or ends for a long time, it kills the runner, which
# then leaves no report, and names the unfinished tests.
test_stop_if_hung() {
  local seconds=${PIPELINE_TEST_HUNG_SECONDS:-900}
  while ! timeout 5 tail -s 0.2 -f --pid "$1" /dev/null; do
    [ $(($(date +%s) - $(stat -c %Y "$2"))) -gt "$seconds" ] || continue
    kill -KILL "$1"
    say "$(basename "$2" .log) made no progress for $seconds s and was killed. Unfinished tests:"
    awk 'sub(/ \[STARTING\]$/, "") { running[$0]++ } sub(/ \[FINISHED\].*/, "") { running[$0]-- }
      END { for (test in running) if (running[test] > 0) print test }' "$2"
    return
  done
}

# test_print_costs [COUNT]: prints all classes, or this many of the most expensive ones, and the total of all.
test_print_costs() {
  say "  CPU s elapsed s processes in process  class"
  find "$STATE/results" -name costs.txt -exec cat {} + | sort -rn |
    awk -v count="${1:-0}" '
      !count || NR <= count { print }
      { for (i = 1; i <= 4; i++) sum[i] += $i }
      END { printf "%7.1f %9.1f %9d %10d  total\n", sum[1], sum[2], sum[3], sum[4] }'
}

# Coverage comes from the collector that Microsoft.NET.Test.Sdk brings along; it needs VSTest to run the tests.
test_covered() {
  local collector filter=()
  collector=$(printf '%s\n' "${NUGET_PACKAGES:-$HOME/.nuget/packages}"/microsoft.codecoverage/*/build/netstandard2.0 | sort -V | tail -n 1)
  [ ${#words[@]} -eq 0 ] || filter+=("($(join '|' "${words[@]/#/FullyQualifiedName~}"))")
  [ ${#folders[@]} -eq 0 ] || filter+=("(FullyQualifiedName~.$(join '.|FullyQualifiedName~.' "${folders[@]}").)")
  [ -z "$(test_tier_filter "$1")" ] || filter+=("$(test_tier_filter "$1")")
  [ ${#filter[@]} -eq 0 ] || filter=(--filter "$(join '&' "${filter[@]}")")
  PIPELINE_DEV_PART="$STATE#tests" tidy_dotnet test "$(built "tests/$1")/Pipeline.$1.dll" --test-adapter-path "$collector" "${filter[@]}" \
    --collect 'Code Coverage;Format=cobertura' --results-directory "$STATE/results/$1" --logger 'trx;LogFileName=report.trx' </dev/null 9>&-
}
