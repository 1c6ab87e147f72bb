# shellcheck shell=bash
# PostgreSQL as a process of our own on loopback. Which one, for new data: an installed one from 15 on, else
# the system's package where root may install it, else conda-forge's, else a bundle.
# Data that is there already stays with the PostgreSQL that made it.

postgres_given() { echo "${PIPELINE_POSTGRES:-}"; }
postgres_wish() { :; }
postgres_default_port() { echo 5432; }
postgres_title() { echo "PostgreSQL $(postgres_version "$(postgres_bin)")"; }
postgres_version() { "$1/postgres" --version | sed -E 's/^[^0-9]*([0-9]+).*/\1/'; }

# The folder of the programs that were chosen for this environment.
postgres_bin() { cat "$STATE/run/postgres.bin"; }

postgres_find() {
  local data bin
  take local
  data=$(cat "$(postgres_folder)/PG_VERSION" 2>/dev/null) || data=
  [ -e "$STATE/run/postgres.made" ] || data=
  if [ -n "$data" ]; then
    bin=$(postgres_of_version "$data") ||
      die "the data in $(postgres_folder) was created by PostgreSQL $data, which is no longer installed. Install it, or delete the data with ./dev clean"
  elif ! bin=$(postgres_installed); then
    if is_root && ! is_bare && command -v apt-get >/dev/null; then
      # Nothing runs without it, so that it is installed without being asked for.
      may_install=yes need_package postgresql -- "PostgreSQL is missing"
      bin=$(postgres_installed) || die "PostgreSQL 15 or later is still missing"
    elif conda_ensure; then bin=$(conda_bin)
    else bundle_ensure && bin=$(bundle_bin); fi
  fi
  echo "$bin" >"$STATE/run/postgres.bin"
}

# The newest that is installed, from 15 on. The versioned folders: programs of the same name elsewhere may be wrappers.
postgres_installed() {
  local bin
  ! is_bare || return 1
  while read -r bin; do
    if [ -x "$bin/postgres" ] && [ "$(postgres_version "$bin")" -ge 15 ]; then echo "$bin" && return; fi
  done < <(printf '%s\n' /usr/lib/postgresql/*/bin /usr/pgsql-*/bin | sort -Vr; dirname "$(command -v postgres || echo /)")
  return 1
}

# As root the server runs as another user, who may not enter root's home.
cache_folder() { if is_root; then echo /var/cache/pipeline; else echo "${XDG_CACHE_HOME:-$HOME/.cache}/pipeline"; fi; }

# What made the data, if it is still there; else another of the same version.
postgres_of_version() {
  local bin
  while read -r bin; do
    if [ -x "$bin/postgres" ] && [ "$(postgres_version "$bin")" = "$1" ]; then echo "$bin" && return; fi
  done < <(postgres_bin 2>/dev/null; printf '%s\n' "/usr/lib/postgresql/$1/bin" "/usr/pgsql-$1/bin"; dirname "$(command -v postgres || echo /)"; conda_bin; bundle_bin)
  [ "$CONDA_POSTGRES" = "$1" ] && (conda_ensure >&2) && conda_bin && return
  [ "${BUNDLE_VERSION%%.*}" = "$1" ] && (bundle_ensure >&2) && bundle_bin
}

# initdb and the server refuse root. As root both run as the package's user, or as nobody, who cannot enter every clone (a
# home is closed): the data then lies under /var/tmp, in a folder named after this environment.
postgres_folder() {
  local name
  name=pipeline-$(printf %s "$STATE" | sha256sum | cut -c1-16)
  if postgres_in_memory; then echo "/dev/shm/$name"; elif is_root; then echo "/var/tmp/$name"; else echo "$STATE/data/postgres"; fi
}

# Tests create and drop hundreds of databases, each with hundreds of files. They use shared memory if it holds 8 GiB.
postgres_in_memory() { [[ $STATE == */test && -w /dev/shm ]] && [ $(($(stat -f -c '%b * %S' /dev/shm))) -ge $((8 << 30)) ]; }

# Whose the data is, or will be.
postgres_user() {
  if [ -e "$STATE/run/postgres.made" ] && [ -d "$(postgres_folder)" ]; then stat -c %U "$(postgres_folder)"
  elif id postgres >/dev/null 2>&1; then echo postgres
  else echo nobody; fi
}

postgres_start() {
  local folder bin
  bin=$(postgres_bin)
  folder=$(postgres_folder)
  claim_port postgres
  # A folder that this environment did not make belonged to a clone at the same path that is gone, its passwords with it.
  fresh_if_unfinished postgres "$folder"
  if [ ! -e "$STATE/run/postgres.made" ] || [ ! -f "$folder/PG_VERSION" ]; then postgres_init "$bin" "$folder"; fi
  # The memory of a killed server is given back when its last backend has noticed.
  until_true 15 postgres_is_free "$folder" || warn "postgres: an earlier server still uses $folder"
  # The log is opened by us, so that the server need not be able to enter our folder.
  if is_root; then set -- --as "$(postgres_user)" "$bin/postgres"; else set -- "$bin/postgres"; fi
  # The benchmarks read commit times and count statements.
  [[ $STATE != */bench ]] || set -- "$@" -c track_commit_timestamp=on -c shared_preload_libraries=pg_stat_statements
  (cd / && spawn postgres "$@" -D "$folder" -p "$(port postgres)" \
    -c listen_addresses=127.0.0.1 -c unix_socket_directories= \
    -c max_connections=200 -c shared_buffers="${POSTGRES_SHARED_BUFFERS:-256MB}" -c min_wal_size=1GB -c max_wal_size=4GB -c fsync="$(postgres_fsync)" -c full_page_writes="$(postgres_fsync)" -c synchronous_commit=on -c jit="$(postgres_jit)" \
    -c password_encryption=scram-sha-256 -c "log_line_prefix=%m [%p] %a " -c timezone=UTC -c log_timezone=UTC)
}

# Tests make and drop hundreds of databases, each of which would hold everybody's commits up until the disk has it. Nothing
# of theirs has to outlive the machine.
postgres_fsync() { case $STATE in */test) echo off ;; *) echo on ;; esac; }

# New databases have no statistics, so the planner overestimates queries and compiles them needlessly.
postgres_jit() { case $STATE in */test) echo off ;; *) echo on ;; esac; }

postgres_is_free() {
  local pid
  pid=$(head -n 1 "$1/postmaster.pid" 2>/dev/null) || return 0
  [ "$(readlink "/proc/$pid/cwd")" != "$1" ]
}

# initdb works in a folder beside the final one, which appears finished by one rename.
postgres_init() {
  local bin=$1 folder=$2 new=$2.new speed=() as=() user
  say "postgres: creating a database cluster …"
  rm -rf "$folder" "$new" "$new.password"
  # mkdir fails where somebody else put something in the way; /var/tmp is everybody's.
  mkdir -m 700 "$new"
  (umask 077 && secret postgres-superuser >"$new.password")
  if is_root; then
    user=$(postgres_user)
    chown "$user:$(id -g "$user")" "$new" "$new.password"
    as=(setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups --)
  fi
  # In a session of its own, so that Ctrl-C ends us first, and then we it.
  # What lives only for one run need not be forced to disk while it is made.
  [ "$STATE" = "$REPO/.dev" ] || speed=(--no-sync)
  if ! (cd / && PIPELINE_DEV_PART="$STATE#postgres" "${as[@]}" setsid -w "$bin/initdb" -D "$new" -U postgres \
    --pwfile="$new.password" --auth=scram-sha-256 --encoding=UTF8 --locale="$(postgres_locale)" "${speed[@]}" >>"$STATE/log/postgres.log" 2>&1); then
    log_end postgres
    die "initdb failed"
  fi
  rm -f "$new.password"
  mv -T "$new" "$folder"
  made postgres
}

# Not every system has C.UTF-8; C orders UTF-8 in the same way.
postgres_locale() { if locale -a 2>/dev/null | grep -qix 'c.utf-\?8'; then echo C.UTF-8; else echo C; fi; }

postgres_wait() {
  # Every statement can be repeated, so that a start that died in between is finished by the next.
  ready postgres 60 postgres_prepare
}

# The user and the database of the product. Tests and benchmarks make databases of their own and look into other
# sessions; the product must do without such rights.
postgres_prepare() {
  local rights
  case $STATE in */test | */bench) rights=SUPERUSER ;; *) rights="NOSUPERUSER NOCREATEDB" ;; esac
  secret postgres >/dev/null
  devtool prepare-postgres --host 127.0.0.1 --port "$(port postgres)" --rights "$rights" \
    --superuser-password-file "$STATE/run/postgres-superuser.secret" --password-file "$STATE/run/postgres.secret"
}

postgres_address() {
  case $1 in
    given) assign POSTGRES "$PIPELINE_POSTGRES" ;;
    *) assign POSTGRES "postgres://pipeline:$(secret postgres)@127.0.0.1:$(port postgres)/pipeline" ;;
  esac
}

postgres_clean() { rm -rf "$(postgres_folder)" "$(postgres_folder).new" "$(postgres_folder).new.password"; }
