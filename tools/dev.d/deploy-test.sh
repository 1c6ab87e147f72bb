# shellcheck shell=bash
# What ./dev test --deploy and --compose install. tests/Deploy.Tests/Builds.cs describes the builds and repeats these names.

TEST_IMAGE=pipeline-test
NEXT_VERSION=77.0.0
# Release 0.5.0, from which every upgrade test starts.
PREVIOUS_COMMIT=2d233830c1c8f620e6d27b4cbd8a4e7acf0d3bfd

deploy_test_engine() {
  git -C "$REPO" cat-file -e "$PREVIOUS_COMMIT" ||
    die "these tests upgrade from commit $PREVIOUS_COMMIT, which this clone lacks. Run: git fetch --unshallow"
  export PIPELINE_TEST_PREVIOUS_COMMIT=$PREVIOUS_COMMIT
  # The result is cached, so an engine that starts here doesn't move the run's shared servers into containers.
  compose_works || true
  deploy_test_server_images >"$STATE/run/images.yaml"
  toolbox_engine for "$STATE/run/images.yaml"
  docker_answers || die "these tests need a container engine. Install Docker and start it, so that 'docker info' succeeds"
}

# The images of both releases' Compose files, with the defaults of variables, and the older ones that a test upgrades.
deploy_test_server_images() {
  git -C "$REPO" show "$PREVIOUS_COMMIT:compose/compose.yaml" | cat - "$REPO/compose/compose.yaml" |
    sed -nE '/PIPELINE_IMAGE/d; s/[$][{][A-Z_]+:-(.*)[}]/\1/; /^ *image:/p'
  printf 'image: %s\n' rabbitmq:3.13 influxdb:2.7
}

# The builds stay in .dev/deploy-test. PIPELINE_TEST_BUILDS names a folder of builds to use even if they are out of date.
deploy_test_builds() {
  local version checksum
  [ -z "${PIPELINE_TEST_BUILDS:-}" ] || return 0
  export PIPELINE_TEST_BUILDS=$REPO/.dev/deploy-test/builds
  version=$(release_version) checksum=$(deploy_test_checksum)
  deploy_test_build previous "$PREVIOUS_COMMIT"
  deploy_test_build current "$checksum"
  deploy_test_build next "$checksum"
}

deploy_test_checksum() {
  git -C "$REPO" diff --no-ext-diff --binary "$PREVIOUS_COMMIT" -- src python deploy compose ops 'Directory.*' global.json \
    package.json LICENSE .dockerignore tools/dev.d/{release,deploy-test}.sh | sha256sum
}

# deploy_test_build NAME SOURCES: fills the folder $out, unless it was built from these sources and still has its image.
deploy_test_build() {
  local out=$PIPELINE_TEST_BUILDS/$1 source=$REPO/.dev/deploy-test/$1
  if [ -f "$out.stamp" ] && [ "$(cat "$out.stamp")" = "$2 $(deploy_test_image_id)" ]; then
    say "the $1 release is up to date"
    return
  fi
  say "building the $1 release …"
  rm -rf "$out" "$out.stamp"
  "deploy_test_$1"
  echo "$2 $(deploy_test_image_id)" >"$out.stamp"
}

# The image has the version that is in the archive's name.
deploy_test_image_id() {
  local tag
  tag=$(basename "$out"/pipeline-*-linux-*.tar.gz "-$(release_runtime).tar.gz")
  docker image inspect -f '{{.Id}}' "$TEST_IMAGE:${tag#pipeline-}" 2>/dev/null
}

deploy_test_previous() {
  rm -rf "$source"
  git clone -q --shared --no-checkout "$REPO" "$source"
  git -C "$source" checkout -q --detach "$PREVIOUS_COMMIT"
  (cd "$source" && bash "$REPO/tools/use-current-sdk.sh")
  PIPELINE_IMAGE=$TEST_IMAGE "$source/dev" release --only archive,chart,images --out "$out" 9>&-
  rm -rf "$source"
}

deploy_test_current() { PIPELINE_IMAGE=$TEST_IMAGE "$REPO/dev" release --out "$out" 9>&-; }

deploy_test_next() {
  release_copy_sources "$source" >/dev/null
  logged_step next deploy_test_next_files
}

# Replaces only the product's own assemblies in the current archive and slim image, which saves two ReadyToRun builds.
deploy_test_next_files() {
  local work=$out/work
  echo 'CREATE TABLE next_release (id int PRIMARY KEY);' >src/Sinks/Postgres/Schema/Control/9000_next_release.sql
  echo 'static partial class SinkTables { static TableDeclaration Next => new("control.next_release", TableKind.State, ""); }' \
    >>src/Sinks/Postgres/Schema/Tables.cs
  release_dotnet build src/Cli -p:VersionPrefix="$NEXT_VERSION"
  mkdir -p "$work/pipeline-$NEXT_VERSION" "$work/image/files"
  cp src/Cli/bin/Release/net11.0/{pipeline,Pipeline.*}.{dll,pdb} "$work/image/files/"
  tar -xzf "$PIPELINE_TEST_BUILDS/current/pipeline-$version-$(release_runtime).tar.gz" -C "$work/pipeline-$NEXT_VERSION" --strip-components 1
  cp "$work"/image/files/* "$work/pipeline-$NEXT_VERSION/app/"
  pack_archive "$work/pipeline-$NEXT_VERSION" "$out"
  printf '%s\n' "FROM $TEST_IMAGE:$version-slim" 'USER root' 'COPY files /app/Cli' \
    'RUN cd /app && rm -r Ingest Processors && cp -al Cli Ingest && cp -al Cli Processors' 'USER 1654' >"$work/image/Dockerfile"
  docker build -t "$TEST_IMAGE:$NEXT_VERSION" "$work/image"
  rm -rf "$work"
}
