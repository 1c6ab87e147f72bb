name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    # The tests take about 80 minutes on two cores.
    timeout-minutes: 150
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
      - name: Run all tests, and fail if a test is skipped
        run: >-
          docker run --rm --init --cap-add SYS_ADMIN --security-opt apparmor=unconfined --shm-size 8g
          --volume "$PWD:/workspaces/pipeline" --workdir /workspaces/pipeline pipeline-ci .ci/run
