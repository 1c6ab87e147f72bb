# shellcheck shell=bash
# The servers of an environment. For each, in this order: an address in the environment; Docker Compose where an engine
# runs; a process of our own. What was chosen first is kept (run/PART.kind), because the data lies there; only an address,
# or a wish in the environment, overrules it. A part's file defines PART_given, PART_find, PART_start and PART_address.

kind() { cat "$STATE/run/$1.kind" 2>/dev/null || true; }

# servers_find PART…: before anything that takes long. Names everything that is missing, not only the first.
servers_find() {
  local part missing=
  need_command curl curl "it checks whether the servers are ready"
  # Asked here once, so that the subshells know: a daemon that does not answer takes its time.
  compose_works || true
  # In a subshell, which die ends; the choice is kept in a file.
  for part in "$@"; do (choose "$part") || missing=yes; done
  [ -z "$missing" ] || die "some prerequisites are missing; see above, or run ./dev doctor"
  servers_found="$*"
}

servers_up() { servers_up_during true "$@"; }

# servers_up_during BUILD PART…: starts the servers while the function BUILD runs.
servers_up_during() {
  local build=$1 part failed=() composed=()
  shift
  need_dotnet
  [ "${servers_found:-}" = "$*" ] || servers_find "$@"
  for part in "$@"; do [ "$(kind "$part")" != compose ] || composed+=("$part"); done
  [ ${#composed[@]} -eq 0 ] || compose_up "${composed[@]}"
  # Side by side: each spends most of its start waiting.
  starting=()
  : >"$STATE/run/building"
  for part in "$@"; do
    (server_up "$part") &
    starting+=($!)
  done
  "$build"
  rm "$STATE/run/building"
  for part in "$@"; do
    wait "${starting[0]}" || failed+=("$part")
    starting=("${starting[@]:1}")
  done
  [ ${#failed[@]} -eq 0 ] || die "failed to start: ${failed[*]}"
}

# The embedded broker and the readiness checks are part of DevTool, which must be built first.
wait_for_build() {
  while [ -e "$STATE/run/building" ]; do
    kill -0 $$ 2>/dev/null || exit 1
    sleep 0.5
  done
}

# After an interruption: those who still start a server must not report its end as a failure.
stop_starting() { [ ${#starting[@]} -eq 0 ] || kill "${starting[@]}" 2>/dev/null || true; }
starting=()

# choose PART: decides its kind and makes sure that what it needs is there; one part after the other, as apt-get wants.
# PART_find takes a kind; it is told what was there before.
choose() {
  local part=$1 kept
  kept=$(kind "$part")
  if [ -n "$("${part}_given")" ]; then
    FOUND=given
  elif [ -z "$("${part}_wish")" ] && [[ "$kept" =~ ^(compose|given|none|)$ ]] && compose_works; then
    FOUND=compose
  else
    "${part}_find" "$kept"
  fi
  if [ -n "$kept" ] && [ "$kept" != none ] && [ "$kept" != "$FOUND" ]; then
    say "$part: switching from $kept to $FOUND"
    server_down "$part"
  fi
  echo "$FOUND" >"$STATE/run/$part.kind"
}

take() { FOUND=$1; }

# servers_missing PART…: one line for what the product runs without here, and the command that brings it.
servers_missing() {
  local part packages=() effects=()
  for part in "$@"; do
    [ "$(kind "$part")" = none ] || continue
    effects+=("without $("${part}_name"), $("${part}_missing")")
    packages+=("$("${part}_package")")
  done
  [ ${#packages[@]} -eq 0 ] || say "Optional: $(join '; ' "${effects[@]}"). To install: sudo apt-get install -y ${packages[*]}"
}

server_up() {
  local part=$1 what
  case $(kind "$part") in
    none) ;;
    given) given_answers "$part" ;;
    compose) wait_for_build && compose_ready "$part" ;;
    *)
      what=$("${part}_title")
      if alive "$part"; then
        "${part}_wait"
        say "$part: already up ($what)"
        return
      fi
      [ ! -e "$STATE/run/$part.pid" ] || say "$part: the process has exited; restarting it"
      # Processes of this part that no pid file names would hold its data.
      stop_part "$part"
      [ "$(kind "$part")" != embedded ] || wait_for_build
      "${part}_start"
      wait_for_build
      "${part}_wait"
      say "$part: up ($what)"
      ;;
  esac
}

given_answers() {
  local part=$1 address host port
  address=$("${part}_given")
  read -r host port <<<"$(host_and_port "$address" "$("${part}_default_port")")"
  until_true 10 tcp_answers "$host" "$port" || die "$part: cannot connect to $host:$port, the address set in the environment"
  say "$part: using the existing server at $host:$port"
}

server_down() {
  case $(kind "$1") in
    given | none | "") ;;
    compose) compose_down "$1" ;;
    *) stop_part "$1" ;;
  esac
}

# fresh_if_unfinished PART FOLDER: a data folder whose set-up did not finish is worth nothing and breaks the next start.
fresh_if_unfinished() {
  if [ ! -e "$2" ] || [ -e "$STATE/run/$1.made" ]; then return; fi
  say "$1: the previous initialization did not finish; recreating the data directory"
  rm -rf "$2"
}

made() { : >"$STATE/run/$1.made"; }

# server_addresses PART…: shell assignments of all, for .dev/env and for ourselves.
server_addresses() {
  local part
  for part in "$@"; do "${part}_address" "$(kind "$part")"; done
}
