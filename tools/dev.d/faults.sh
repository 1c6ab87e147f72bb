# shellcheck shell=bash
# The programs that only the fault suite needs. A fault that lacks one is skipped, and the reason says what to install.

faults_find() {
  local binary missing=()
  # Neither Debian 12 nor conda-forge packages Toxiproxy.
  if ! command -v toxiproxy-server >/dev/null; then
    [ -n "$PIPELINE_TOOLBOX" ] && [ -x "$PIPELINE_TOOLBOX/toxiproxy/toxiproxy" ] || return 0
    binary=$("$PIPELINE_TOOLBOX/toxiproxy/toxiproxy" path) || die "the toolbox's Toxiproxy could not be unpacked"
    PATH=$PATH:${binary%/*}
  fi
  is_root && command -v apt-get >/dev/null || return 0
  [ -x "$(rabbitmq_script)" ] || is_bare || missing+=(rabbitmq-server)
  compgen -G '/usr/lib/*/faketime/libfaketime.so.1' >/dev/null || missing+=(libfaketime)
  [ ${#missing[@]} -eq 0 ] || need_package "${missing[@]}" -- "needed by the fault suite"
}
