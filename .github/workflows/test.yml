name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  # Together, --ci and --release are --all. tests/README.md describes the tiers.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        tier: [ci, release, faults]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The tests run in the dev container, so the result does not depend on what the runner has installed.
      - name: Build the dev container
        run: docker build --tag pipeline-dev .devcontainer
      - name: Add the programs that the tests need
        run: docker build --tag pipeline-ci --file .devcontainer/ci.Dockerfile .devcontainer
      # The full-disk fault mounts a tmpfs, which needs SYS_ADMIN and which Docker's AppArmor profile denies.
      # With 8 GiB of shared memory, the tests' PostgreSQL keeps its data there.
      - name: Run the tests, and fail if one is skipped
        run: >-
          docker run --rm --init --cap-add SYS_ADMIN --security-opt apparmor=unconfined --shm-size 8g
          --volume "$PWD:/workspaces/pipeline" --workdir /workspaces/pipeline pipeline-ci .ci/run --${{ matrix.tier }}

  # These tests start containers, so they run on the runner itself. The other tests of --deploy need a systemd host and
  # a Kubernetes cluster from PIPELINE_TOOLBOX.
  install:
    # Ubuntu 26.04 has Compose 5, and replaces GNU's core utilities and sudo. None of these has been tested with ./dev.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        tier: [compose, deploy Packages]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # As root, ./dev installs the packages that it needs.
      - name: Run the tests, and fail if one is skipped
        run: |
          sudo git config --system safe.directory '*'
          sudo env "PATH=$PATH" "DOTNET_ROOT=$DOTNET_ROOT" .ci/run --${{ matrix.tier }}

  # Ordinary builds don't audit, so that a new advisory can't break the build of an old commit.
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # Warnings are errors in every project, so an advisory or an unreachable vulnerability database fails the job.
      - name: Check direct and transitive NuGet packages for known vulnerabilities
        run: dotnet restore Pipeline.sln -p:NuGetAudit=true -p:NuGetAuditMode=all -p:NuGetAuditLevel=low
