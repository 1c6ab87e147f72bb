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
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The tests run in the dev container, so the result does not depend on what the runner has installed.
      - name: Build the dev container
        run: docker build --tag pipeline-dev .devcontainer
      - name: Run the tests
        run: docker run --rm --init --volume "$PWD:/workspaces/pipeline" --workdir /workspaces/pipeline pipeline-dev ./dev test
