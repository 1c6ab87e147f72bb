# shellcheck shell=bash
# .NET's own page for traces, logs and metrics (./dev up --telemetry): the Aspire dashboard, as a process. Its package is
# fetched only when somebody asks for it.

TELEMETRY_VERSION=13.6.5

telemetry_system() {
  case $(uname -s)-$(uname -m) in
    Linux-x86_64) echo linux-x64 ;;
    Linux-aarch64) echo linux-arm64 ;;
    *) return 1 ;;
  esac
}

telemetry_program() {
  local system
  system=$(telemetry_system) || return 1
  echo "${NUGET_PACKAGES:-$HOME/.nuget/packages}/aspire.dashboard.sdk.$system/$TELEMETRY_VERSION/tools/Aspire.Dashboard"
}

telemetry_ensure() {
  local system program folder
  system=$(telemetry_system) || die "the telemetry dashboard is not available for $(uname -sm)"
  program=$(telemetry_program)
  [ ! -f "$program" ] || return 0
  say "downloading the telemetry dashboard (first run only) …"
  folder=$STATE/app/telemetry
  mkdir -p "$folder"
  cat >"$folder/fetch.csproj" <<TEXT
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework><ManagePackageVersionsCentrally>false</ManagePackageVersionsCentrally></PropertyGroup>
  <ItemGroup><PackageDownload Include="Aspire.Dashboard.Sdk.$system" Version="[$TELEMETRY_VERSION]" /></ItemGroup>
</Project>
TEXT
  dotnet restore "$folder/fetch.csproj" >"$STATE/log/telemetry.fetch.log" 2>&1 9>&- || true
  [ -f "$program" ] || die "the telemetry dashboard could not be downloaded; see $STATE/log/telemetry.fetch.log"
}

telemetry_up() {
  local program
  telemetry_ensure
  program=$(telemetry_program)
  if ! alive telemetry; then
    claim_port telemetry
    claim_port otlp
    chmod +x "$program"
    (cd "$(dirname "$program")" && spawn telemetry env ASPNETCORE_URLS="http://127.0.0.1:$(port telemetry)" \
      ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL="http://127.0.0.1:$(port otlp)" ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true "$program")
    ready telemetry 60 http_ok "http://127.0.0.1:$(port telemetry)/"
  fi
}

# What a host needs to send there: every request is traced.
telemetry_settings() {
  ! alive telemetry || printf '%s\n' "OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:$(port otlp)" OTEL_TRACES_SAMPLER_ARG=1
}
