# shellcheck shell=bash
# What TypeScript is built and tested with, and a browser to test the tracker in.

# tests/Support/Programs/NodeJs.cs checks the same minimum.
NODE_MAJOR_MIN=26
CONDA_NODE=26

chromium_path() { command -v "${PIPELINE_CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome; }

node_is_usable() {
  command -v npm >/dev/null && [[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge "$NODE_MAJOR_MIN" ]
}

node_conda_folder() { echo "$(cache_folder)/node-conda-$CONDA_NODE"; }

node_install_hint() { echo "install Node.js $NODE_MAJOR_MIN or later with npm (https://nodejs.org), or install micromamba"; }

# Puts a usable Node.js on PATH and installs the tests' npm packages. Never fails: tests skip if something is missing.
node_ensure() {
  if ! node_is_usable && ! node_from_conda; then
    say "note: the tests that need Node.js will be skipped; $(node_install_hint)"
    return 0
  fi
  node_modules_ensure src/Tracker
  node_modules_ensure src/Console
  node_modules_ensure ops/grafana
  grpc_client_ensure
}

# Only node and npm go on PATH. The environment's other programs, such as openssl, must not hide the system's.
node_from_conda() {
  local folder
  folder=$(node_conda_folder)
  conda_install "$folder" "nodejs=$CONDA_NODE" "Node.js $CONDA_NODE" || return 1
  mkdir -p "$folder/path" && ln -sf ../bin/node ../bin/npm "$folder/path/" || return 1
  export PATH=$folder/path:$PATH
}

# Provides the browsers for the tests. Call it after node_ensure, because Node.js drives them. Never fails.
browser_ensure() {
  node_is_usable || return 0
  if ! chromium_path >/dev/null && is_root; then
    (need_package chromium -- "Chromium is missing (the tracker is tested in it)") || say "note: no Chromium"
    (need_package chromium-headless-shell -- "optional; it runs the console's specs faster") || true
  fi
  if [ "${tier:-}" != ci ] && ! command -v "${PIPELINE_FIREFOX:-firefox-esr}" firefox >/dev/null && is_root; then
    (need_package firefox-esr -- "Firefox is missing (the release tier uses it)") || say "note: no Firefox"
  fi
  PIPELINE_CHROMIUM=$(chromium_path) || { unset PIPELINE_CHROMIUM && return 0; }
  export PIPELINE_CHROMIUM
  # These packages take 600 MB and serve one test of the release tier, so they are installed only where skipping that
  # test fails the run.
  [[ ${PIPELINE_NO_SKIPS:-} != 1 || ${tier:-} == ci ]] || node_modules_ensure ops/grafana/preview
}

# The mark is written last: a folder without it is half installed, or of another lock file.
node_modules_ensure() {
  local folder=$REPO/$1 lock
  lock=$(sha256sum <"$folder/package-lock.json")
  [ "$(cat "$folder/node_modules/.installed" 2>/dev/null)" != "$lock" ] || return 0
  say "installing the npm packages of $1 …"
  if (cd "$folder" && npm ci --no-audit --no-fund >"$STATE/log/npm.$(basename "$1").log" 2>&1 9>&-); then
    echo "$lock" >"$folder/node_modules/.installed"
  else
    say "note: npm could not install them; see $STATE/log/npm.$(basename "$1").log"
  fi
}
