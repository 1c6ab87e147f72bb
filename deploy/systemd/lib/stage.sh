# shellcheck shell=bash
# Assembles and checks the next installation in the folder $stage, without touching the one that is running.
# shellcheck disable=SC2154

# Usage: stage_installation RELEASE DROP_INS on|off|''. Empty arguments keep what is installed.
stage_installation() {
  local units=$stage$units_folder timer
  take_snapshot / "$work/found.tar"
  unpack_snapshot "$work/found.tar" "$stage"
  mkdir -p "$stage${current%/*}" "$units"/{multi-user,timers}.target.wants
  ln -sfn "$1" "$stage$current"
  install -m 644 "$1"/systemd/*.{service,timer} "$units"
  for timer in "${timers[@]}"; do
    ln -sfn "$units_folder/$timer" "$units/timers.target.wants/$timer"
  done
  if [ -n "$2" ]; then
    stage_drop_ins "$2"
  elif [ -z "$(host_units "$stage")" ]; then
    stage_enable pipeline.service
  fi
  case $3 in
    on)
      printf '%s\n' '# Written by deploy --enable-remote, and removed by deploy --disable-remote.' \
        'INGEST_ADDRESS=*' >"$stage/etc/pipeline/remote.env"
      ;;
    off) rm -f "$stage/etc/pipeline/remote.env" ;;
  esac
}

stage_enable() { ln -sfn "$units_folder/$(unit_file "$1")" "$stage$units_folder/multi-user.target.wants/$1"; }

stage_drop_ins() {
  local units=$stage$units_folder name=50-pipeline-yaml.conf folder unit
  rm -f "$units"/multi-user.target.wants/* "$units"/*.d/$name
  for folder in "$1"/*.d; do
    unit=$(basename "$folder" .d)
    [[ $unit =~ ^pipeline(-(ingest|processors)@[1-9][0-9]{0,4})?\.service$ ]] ||
      fail "$folder is not for pipeline.service, pipeline-ingest@PORT.service or pipeline-processors@PORT.service."
    [ -f "$folder/$name" ] || fail "$folder has no $name. Create it with: pipeline deploy render systemd"
    install -D -m 644 "$folder/$name" "$units/$unit.d/$name"
    stage_enable "$unit"
  done
  [ -n "$(host_units "$stage")" ] ||
    fail "$1 has no folder like pipeline.service.d. Pass the folder that 'pipeline deploy render systemd' wrote."
  find "$units" -name '*.d' -type d -empty -delete
}

# systemd would skip these mistakes silently. The messages name only the line, because it may hold a secret.
check_settings_files() {
  local file=/etc/pipeline/pipeline.env line secret
  if LC_ALL=C grep -qaP '^\xEF\xBB\xBF|\x00' "$file" || ! iconv -f UTF-8 -t UTF-8 "$file" >/dev/null 2>&1; then
    fail "$file is not plain UTF-8. Save it as UTF-8 without a byte order mark."
  fi
  if line=$(grep -n -m1 -E '^\s*(export\s|Pipeline(:|__\w+\s*(:|$)))' "$file"); then
    fail "$file:${line%%:*}: Expected NAME=VALUE, without 'export' and with __ in place of each colon in NAME."
  fi
  if line=$(grep -n -m1 -E '^\s*INGEST_ADDRESS\s*=' "$file"); then
    fail "$file:${line%%:*}: Remove INGEST_ADDRESS. Use deploy --enable-remote to accept remote clients."
  fi
  for secret in /etc/pipeline/secrets/*; do
    [[ -f $secret && ${secret##*/} =~ ^(Pipeline__|Kestrel__|OTEL_EXPORTER_OTLP_)[A-Za-z0-9_.]+$ ]] ||
      fail "$secret is not a file named after a setting, such as Pipeline__Postgres__ConnectionString. Rename or remove it."
  done
  if grep -qriE '^[^#;]*Kestrel__Endpoints' "$stage/etc" || [ -n "$(find /etc/pipeline/secrets -iname 'Kestrel__Endpoints*')" ]; then
    fail "Remove the Kestrel__Endpoints settings, because deploy sets the addresses. For HTTPS, set INGEST_SCHEME=https and Kestrel__Certificates__Default__Path."
  fi
}

# Prints the options with which a unit sets its addresses. They may contain variables. Usage: address_options ROOT UNIT
address_options() {
  local instance=${2#*@}
  service_settings "$1/" "$2" | grep '^ExecStart *=' | tail -n 1 |
    grep -oP -- '--(processors-)?urls=[^\s"\x27]+' | sed "s/%i/${instance%.service}/g"
}

# Runs the new build with each host's own user, settings, addresses and restrictions.
validate_stage() {
  local unit word expanded_arguments
  for unit in $(host_units "$stage"); do
    case $unit in
      pipeline-ingest@*) word=ingest ;;
      pipeline-processors@*) word=process ;;
      *) word=all ;;
    esac
    say "Checking the settings of $unit."
    # shellcheck disable=SC2034
    mapfile -t expanded_arguments < <(address_options "$stage" "$unit")
    run_like "$stage" "$unit" confined "$word" --validate </dev/null 2>&1 | tee "$work/validate.log" && continue
    if grep -qE 'Pipeline:Auth:(Required|AllowAnonymous)' "$work/validate.log"; then
      say "Remote access needs authentication. Run 'sudo pipeline keys init' and set Pipeline__Auth__Mode=Keys, or deploy with --disable-remote." >&2
    elif [ ! -s "$work/validate.log" ]; then
      say "The program did not start with this unit. See: journalctl --unit 'pipeline-run-$$-*'" >&2
    fi
    return 1
  done
}
