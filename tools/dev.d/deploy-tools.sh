# shellcheck shell=bash
# The programs that check the files in deploy/ and compose/. tests/Deploy.Tests/DeployTools.cs reads the variables.

# Never fails: tests skip if something is missing.
deploy_tools_ensure() {
  if ! command -v systemd-analyze >/dev/null && is_root; then
    (need_package systemd -- "systemd-analyze is missing (a test checks the units)") || true
  fi
  PIPELINE_TEST_SYSTEMD_ANALYZE=$(command -v systemd-analyze || true)
  PIPELINE_TEST_HELM=$(helm_path || true)
  PIPELINE_TEST_COMPOSE=$(conda_program docker-compose docker-compose=2 "Docker Compose 2" || true)
  PIPELINE_TEST_PWSH=$(conda_program pwsh powershell=7 "PowerShell 7" || true)
  export PIPELINE_TEST_SYSTEMD_ANALYZE PIPELINE_TEST_HELM PIPELINE_TEST_COMPOSE PIPELINE_TEST_PWSH
}

helm_path() { conda_program helm kubernetes-helm=4 "Helm 4"; }

# conda_program NAME PACKAGE DESCRIPTION: prints the program's path. It prefers conda-forge's, whose version is known.
conda_program() {
  local folder
  folder=$(cache_folder)/$1-conda-${2##*=}
  if conda_install "$folder" "$2" "$3" >&2; then echo "$folder/bin/$1"; else command -v "$1"; fi
}
