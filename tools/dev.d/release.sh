# shellcheck shell=bash
# ./dev release: builds the files and images that deploy/README.md describes.

RELEASE_KINDS=(archive tool contracts tracker python chart sbom images)
CYCLONEDX_VERSION=6.3.1

release_command() {
  local out=$REPO/artifacts kinds=("${RELEASE_KINDS[@]}") kind started version source work helm python
  local image=${PIPELINE_IMAGE:-pipeline}
  while [ $# -gt 0 ]; do
    case $1 in
      --out=* | --only=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" ;;
      --out) [ -n "${2:-}" ] || die "--out needs a folder"; out=$(realpath -m -- "$2") && shift 2 ;;
      --only) [ -n "${2:-}" ] || die "--only needs a list, such as archive,chart"; IFS=', ' read -ra kinds <<<"$2" && shift 2 ;;
      -h | --help) usage && return ;;
      *) die "unknown argument '$1'. release accepts --out FOLDER and --only $(join , "${RELEASE_KINDS[@]}")" ;;
    esac
  done
  for kind in "${kinds[@]}"; do
    [[ " ${RELEASE_KINDS[*]} " == *" $kind "* ]] || die "--only does not know '$kind'. Choose from: $(join , "${RELEASE_KINDS[@]}")"
  done

  use_state "$REPO/.dev/release"
  lock_state
  version=$(release_version) source=$STATE/source work=$STATE/work
  release_check_output
  release_check_tools
  release_copy_sources "$source"
  # The output folder changes only after everything has been built.
  rm -rf "$work" && mkdir -p "$work/files"
  for kind in "${kinds[@]}"; do
    say "building $kind …"
    started=$SECONDS
    logged_step "$kind" "release_$kind"
    say "built $kind ($((SECONDS - started)) s)"
  done
  release_write_output
  rm -rf "$work"
  [[ " ${kinds[*]} " != *" images "* ]] || say "images: $image:$version $image:$version-slim"
}

release_version() { sed -n 's:.*<VersionPrefix>\(.*\)</VersionPrefix>.*:\1:p' "$REPO/Directory.Build.props"; }

release_runtime() { if [ "$(uname -m)" = aarch64 ]; then echo linux-arm64; else echo linux-x64; fi; }

# release_files VERSION: the names of the release files in the output folder. VERSION may be a pattern.
release_files() (
  cd "$out" || exit
  for pattern in "pipeline-$1-linux-*.tar.gz" "Pipeline.Cli.$1.nupkg" "Pipeline.Contracts.$1.nupkg" \
    "pipeline-tracker-$1.tgz" "pipeline_client-$1-py3-none-any.whl" "pipeline-$1.tgz" "pipeline-$1.cdx.json"; do
    compgen -G "$pattern" || true
  done
)

release_other_files() { release_files '[0-9]*' | grep -vxFf <(release_files "$version") || true; }

# Wildcards such as *.nupkg must match one version only. Files in a folder that the user chose are never deleted.
release_check_output() {
  local others
  { mkdir -p "$out" 2>/dev/null && [ -w "$out" ]; } || die "$out is not a writable folder. Choose another one with --out"
  others=$(release_other_files)
  [ -z "$others" ] || [ "$out" = "$REPO/artifacts" ] ||
    die "$out contains files of another version than $version: ${others//$'\n'/, }. Move them, or choose another folder"
}

# Reports every missing program before the long builds start.
release_check_tools() {
  local kind missing=()
  [[ "${kinds[*]}" != *@(archive|tool|contracts|sbom)* ]] || need_dotnet
  for kind in "${kinds[@]}"; do
    case $kind in
      tracker) node_is_usable || node_from_conda || missing+=("tracker: $(node_install_hint)") ;;
      python) python=$(wheel_builder) || missing+=("python: install Python 3 with setuptools 61 or later and wheel (Debian: python3-setuptools python3-wheel)") ;;
      chart) helm=$(helm_path) || missing+=("chart: install Helm (https://helm.sh), or install micromamba") ;;
      images)
        [[ ${image##*/} != *[:@]* ]] || die "PIPELINE_IMAGE is '$image', but it must be a name without a tag. The tag is the version"
        toolbox_engine images dotnet
        docker_answers || missing+=("images: install Docker and start it, so that 'docker info' succeeds")
        ;;
    esac
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  printf '  %s\n' "${missing[@]}" >&2
  die "some programs are missing; see above. Install them, or choose the other artifacts with --only"
}

# Prints the first interpreter that can build a wheel without downloading anything.
wheel_builder() {
  local candidate
  while read -r candidate; do
    "$candidate" -c 'import setuptools.config.pyprojecttoml; setuptools.Distribution().get_command_class("bdist_wheel")' 2>/dev/null &&
      echo "$candidate" && return
  done < <(PATH=/usr/bin:$PATH type -aP python3)
  return 1
}

docker_answers() { timeout 30 docker info >/dev/null 2>&1 9>&-; }

# toolbox_engine ARGUMENT…: starts the toolbox's container engine, unless another one runs or DOCKER_HOST names another
# one. It has no registry, so the arguments tell its script which images to build.
toolbox_engine() {
  local containers=$PIPELINE_TOOLBOX/containers/containers variables
  [ -x "$containers" ] && is_root || return 0
  case ${DOCKER_HOST:-} in
    '') ! docker_answers || return 0 ;;
    "unix://$(dirname "${CONTAINERS_CONF:-}")/docker.sock") ;;
    *) return 0 ;;
  esac
  say "using the toolbox's container engine, with stand-ins for the official images (the first run builds them) …"
  # The engine outlives this clone, and "docker run" fails once the engine's working directory is deleted.
  variables=$(env -C / "$(realpath -s "$containers")" up 9>&-) || die "the toolbox's container engine did not start; see above"
  "$containers" "$@" 9>&- || die "the toolbox could not build its images; see above"
  eval "$variables"
}

# release_copy_sources FOLDER: updates a copy of the files that Git tracks, including uncommitted changes. Building there
# keeps stray files out of the release and leaves the checkout's bin and obj alone. Only changed files get a new
# modification time, so builds are incremental.
release_copy_sources() (
  files=()
  cd "$REPO" || exit
  git ls-files --error-unmatch Pipeline.sln >/dev/null ||
    die "a release contains the files that Git tracks, so it needs git and a clone. In a plain copy, run: git init && git add -A"
  git ls-files --others --exclude-standard src python deploy ops | sed 's/^/note: left out because Git does not track it: /'
  # ReadyToRun compares only modification times, so it would keep the old code of an updated package.
  packages=$({ dotnet --version 2>/dev/null || true; cat Directory.Packages.props; } | sha256sum)
  [ "$(cat "$1.packages" 2>/dev/null)" = "$packages" ] || rm -rf "$1"
  mkdir -p "$1" && echo "$packages" >"$1.packages"

  # Links and scripts are always copied, because a checksum doesn't show a changed link or mode.
  while IFS= read -rd '' file; do
    if [ -L "$file" ] || [ -x "$file" ]; then printf 'always  %s\0' "./$file"; elif [ -f "$file" ]; then files+=("./$file"); fi
  done < <(git ls-files -z -- ':!tests' ':!bench' ':!tools') >"$1.wanted"
  printf '%s\0' "${files[@]}" | xargs -0 sha256sum -z >>"$1.wanted"
  (cd "$1" && find . -regex '\./src/[^/]*/\(bin\|obj\)' -prune -o -type l -printf 'link  %p\0' -o -type f -exec sha256sum -z {} +) >"$1.present"
  paths_only_in "$1.present" "$1.wanted" | (cd "$1" && xargs -0r rm)
  paths_only_in "$1.wanted" "$1.present" | xargs -0r cp -P --parents -t "$1"
)

# paths_only_in LIST OTHER_LIST: both have the format of sha256sum -z.
paths_only_in() { LC_ALL=C comm -z23 <(LC_ALL=C sort -z "$1") <(LC_ALL=C sort -z "$2") | cut -z -d ' ' -f 3-; }

# logged_step NAME COMMAND…: runs the command in $source, and prints the end of its log if it fails.
logged_step() {
  local log=$STATE/log/$1.log result
  # Bash ignores set -e inside a command that is followed by ||.
  set +e
  (set -e && umask 022 && cd "$source" && "${@:2}") >"$log" 2>&1 9>&-
  result=$?
  set -e
  [ $result -eq 0 ] || { tail -n 20 "$log" >&2 && die "could not build $1; see $log"; }
}

# The copy is not a Git repository, so the commit that --version prints is passed in.
release_dotnet() {
  with_compiler_server "$@" -p:RunAnalyzers=false -p:EnableSourceControlManagerQueries=false -p:EnableSourceLink=false \
    -p:SourceRevisionId="$(release_commit)"
}

release_commit() { git -C "$REPO" rev-parse -q --verify HEAD || true; }

release_archive() {
  local folder=$work/pipeline-$version
  release_dotnet publish src/Cli -o "$folder/app" -r "$(release_runtime)" --self-contained -p:PublishReadyToRun=true
  cp -r deploy/systemd "$folder/"
  cp LICENSE "$folder/"
  pack_archive "$folder" "$work/files"
}

# pack_archive FOLDER DESTINATION
pack_archive() {
  tar -czf "$2/${1##*/}-$(release_runtime).tar.gz" -C "${1%/*}" --sort=name --owner=0 --group=0 --numeric-owner \
    --mode=u+rwX,go=rX "${1##*/}"
}

release_tool() {
  # The package gets everything in this folder, including what an earlier build left.
  rm -rf src/Cli/bin/Release/net11.0/publish
  release_dotnet pack src/Cli -o "$work/files"
}

release_contracts() { release_dotnet pack src/Contracts -o "$work/files"; }

release_tracker() {
  npm pkg set version="$version"
  node src/Tracker/tools/pack.js "$work/files"
}

release_python() {
  # setuptools writes into the source folder, so it gets a copy.
  cp -rL python/client "$work/python" && cd "$work/python" || return
  sed -i "s/^version = .*/version = \"$version\"/" pyproject.toml
  "$python" -c 'import sys; from setuptools import build_meta; build_meta.build_wheel(sys.argv[1])' "$work/files"
}

release_chart() { "$helm" package deploy/helm/pipeline --version "$version" --app-version "$version" --destination "$work/files"; }

release_sbom() {
  local folder
  folder=$(cache_folder)/cyclonedx-$CYCLONEDX_VERSION
  [ -x "$folder/dotnet-CycloneDX" ] || dotnet tool install CycloneDX --version "$CYCLONEDX_VERSION" --tool-path "$folder"
  tidy_dotnet restore src/Cli --disable-build-servers
  # --recursive adds the packages of PythonWorker, which ships with the program but is not one of its references.
  "$folder/dotnet-CycloneDX" src/Cli/Cli.csproj --recursive --exclude-dev --disable-package-restore \
    --set-name pipeline --set-version "$version" --spec-version 1.6 \
    --output-format Json --output "$work/files" --filename "pipeline-$version.cdx.json"
}

release_images() {
  local options=(-f compose/Dockerfile --build-arg POSTGRES_CLIENT="${POSTGRES_CLIENT:-}"
    --label org.opencontainers.image.version="$version" --label org.opencontainers.image.revision="$(release_commit)")
  docker build "${options[@]}" -t "$image:$version" .
  docker build "${options[@]}" -t "$image:$version-slim" --target slim .
}

release_write_output() {
  local file files
  while read -r file; do
    rm "$out/$file" && say "deleted $file, which belongs to another version"
  done < <(release_other_files)
  find "$work/files" -type f -exec mv -ft "$out" {} +
  mapfile -t files < <(release_files "$version")
  [ ${#files[@]} -gt 0 ] || { rm -f "$out/SHA256SUMS" && return; }
  (cd "$out" && sha256sum "${files[@]}" >SHA256SUMS && say "files in $out:" && du -h "${files[@]}" SHA256SUMS)
}
