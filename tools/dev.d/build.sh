# shellcheck shell=bash
# Builds what runs, or everything. dotnet decides what is out of date; two builds of one tree at once would trip over each other.

# Analyzers and nullable analysis don't change the output, so only ./dev test runs them.
WITHOUT_ANALYZERS=(-p:RunAnalyzers=false -p:Features=run-nullable-analysis=never)

build_product() { build "the hosts (about a minute the first time)" tools/product.slnf "${WITHOUT_ANALYZERS[@]}"; }

build_solution() { build "everything, including tests and benchmarks (about two minutes the first time)" Pipeline.sln; }

# build_tests PROJECT…: builds these test projects, what they reference, and DevTool.
build_tests() {
  local name list='"tools/DevTool/DevTool.csproj"' filter=$STATE/run/tests.slnf
  for name in "$@"; do list+=", \"tests/$name/$name.csproj\""; done
  echo "{ \"solution\": { \"path\": \"../../../Pipeline.sln\", \"projects\": [$list] } }" >"$filter"
  # Without this property, MSBuild builds the referenced projects that the filter doesn't list in Debug.
  build "$(join ', ' "$@")" "$filter" -p:ShouldUnsetParentConfigurationAndPlatform=false
}

build() { # DESCRIPTION SOLUTION [OPTION…]
  local log=$STATE/log/build.log started=$SECONDS
  need_dotnet
  say "building $1 …"
  shift
  (
    exec 8>"$REPO/.dev/lock/build"
    flock -n 8 || { say "another ./dev is building; waiting for it …" && flock -w 900 8; }
    # Copies of the packages in every output folder would take 3 GB.
    cd "$REPO" && with_compiler_server build "$@" -p:CreateHardLinksForCopyLocalIfPossible=true >"$log" 2>&1 8>&- 9>&-
  ) || {
    grep -E 'error|warn' "$log" | sort -u | head -n 30 >&2 || true
    die "the build failed; see $log"
  }
  say "built ($((SECONDS - started)) s)"
}

# One compiler process for all projects halves the build time. It has its own pipe name, so stopping it afterwards doesn't
# affect the compiler server of an editor or of another clone.
with_compiler_server() ( # DOTNET_COMMAND ARGUMENT…
  pipe=pipeline-build-$BASHPID
  trap 'stop_part build; rm -f "/tmp/$pipe"' EXIT
  tune_for_short_runs
  # The compiler and MSBuild allocate heavily. They are precompiled, so only their hottest methods are compiled again.
  export DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x10000000
  DOTNET_TC_CallCountThreshold=0x1000 PIPELINE_DEV_PART="$STATE#build" \
    tidy_dotnet "$@" -c Release -v quiet -clp:NoSummary -nodeReuse:false -p:UseSharedCompilation=true -p:SharedCompilationId="$pipe"
)

# Builds, tests and the demo are limited by the CPU, and their processes exit before the JIT compiler's optimizations pay
# off. ./dev up and benchmarks don't get these settings.
tune_for_short_runs() {
  export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
  export DOTNET_TC_CallCountThreshold=0x400
}

# Optional: without it the tests start the hosts as they were built.
precompile_hosts() {
  local folder=$REPO/tools/Precompile/bin/publish log=$STATE/log/precompile.log
  say "precompiling the hosts …"
  if tidy_dotnet publish "$REPO/tools/Precompile" -o "$folder" --disable-build-servers >"$log" 2>&1 9>&-; then
    export PIPELINE_TEST_PRECOMPILED=$folder
  else
    say "note: the hosts could not be precompiled, so the tests take longer; see $log"
  fi
}

# dotnet leaves a folder in the temporary one each time; it gets one of its own, which is deleted. Not one of ours under
# the repository: the names of its sockets would become too long. Told of a terminal it would also write control codes to it.
tidy_dotnet() {
  local folder result=0
  folder=$(mktemp -d)
  TMPDIR=$folder TERM=dumb dotnet "$@" || result=$?
  rm -rf "$folder"
  return $result
}

# A project's built folder. Hosts run from a copy (see hosts.sh).
built() { echo "$REPO/$1/bin/Release/net11.0"; }

devtool() { TERM=dumb dotnet "$(built tools/DevTool)/Pipeline.DevTool.dll" "$@"; }
