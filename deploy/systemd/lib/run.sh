# shellcheck shell=bash
# Runs the pipeline command in a temporary unit that is a copy of a host's unit, so that systemd itself reads the
# settings, drop-ins and credentials. ROOT is / or an unpacked snapshot.
# shellcheck disable=SC2154

# Prints the [Service] settings of a unit and its drop-ins, in systemd's order. Usage: service_settings ROOT UNIT
service_settings() {
  local folder=${1%/}$units_folder template name file files
  template=$(unit_file "$2")
  files=("$folder/$template")
  while read -r name; do
    file=$folder/$2.d/$name
    [ -e "$file" ] || file=$folder/$template.d/$name
    files+=("$file")
  done < <(for file in "$folder"/{"$2","$template"}.d/*.conf; do say "${file##*/}"; done | LC_ALL=C sort -u)
  # The first program drops comments, and the second joins continued lines.
  sed -s -e '1s/^\xEF\xBB\xBF//' -e 's/\r$//' -e 's/^[[:space:]]*//' -e '/^[#;]/d' -e "\$G" "${files[@]}" |
    sed -e ':join' -e '/\\$/{N; s/\\\n/ /; b join}' |
    awk '/^\[/ { inside = /^\[Service\]/; next } inside' |
    sed -E "s#^(EnvironmentFile=-?|LoadCredential=setting:)/etc/pipeline/(pipeline\.env|remote\.env|secrets)\$#\1${1%/}/etc/pipeline/\2#"
}

# Usage: run_like ROOT UNIT confined|unconfined ARGUMENT...
# "unconfined" takes only the user and the settings, so the command sees the same files as that user does.
# $extra_settings may hold more lines for the [Service] section, and the array $expanded_arguments more arguments, in
# which systemd expands the unit's variables.
run_like() {
  local root=${1%/} unit=$2 name=pipeline-run-$$-$RANDOM.service filter options=(--pipe) status=0
  if [ "$3" = confined ]; then
    filter=(-v '^(Exec[A-Za-z]*|Type|Restart[A-Za-z]*|Standard[A-Za-z]*|Timeout[A-Za-z]*|RuntimeDirectory) *=')
  else
    filter=('^(User|Group|SupplementaryGroups|Environment|EnvironmentFile|(Load|Set)Credential[A-Za-z]*) *=')
    options+=(--property="WorkingDirectory=-$PWD")
  fi
  shift 3
  mkdir -p "/run/systemd/system/$name.d"
  {
    say '[Service]'
    service_settings "$root/" "$unit" | grep -E "${filter[@]}"
    say "${extra_settings:-}"
  } >"/run/systemd/system/$name.d/settings.conf"
  # systemd would expand a single dollar sign in an argument.
  systemd-run --quiet --wait --collect --unit="$name" --description="pipeline ${1:-}" "${options[@]}" -- \
    "$(readlink "$root$current")/app/pipeline" "${@//\$/\$\$}" "${expanded_arguments[@]}" || status=$?
  rm -rf "/run/systemd/system/$name.d"
  return "$status"
}

# Runs a command with the settings of the first host. Usage: run_pipeline ROOT ARGUMENT...
run_pipeline() {
  local units
  mapfile -t units < <(host_units "${1%/}")
  run_like "$1" "${units[0]:-pipeline.service}" unconfined "${@:2}" </dev/null
}

# Prints the host that runs Python algorithms, if there is one.
python_unit() {
  local unit roles
  for unit in $(host_units); do
    [[ $unit != pipeline-ingest@* ]] || continue
    roles=$(systemctl show --value -p Environment "$unit" | grep -oP 'Pipeline__Processors__Roles=\K[^"=]*' || true)
    if [[ ${roles:-analysis} =~ analysis|engine ]]; then
      say "$unit"
      return
    fi
  done
}

# Usage: back_up ROOT FILE. Also succeeds, without a file, if the database holds nothing that could be backed up.
back_up() {
  run_pipeline "$1" backup "$2" >"$work/backup.log" 2>&1 ||
    grep -q -e 'has no Pipeline schema' -e 'a restore into this database has not finished' "$work/backup.log"
}
