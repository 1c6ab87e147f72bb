#!/bin/sh
# copy-readable.sh SOURCE TARGET: makes TARGET a copy of SOURCE that every user can read, whatever the checkout's umask.
set -eu

cp -RL "$1/." "$2"
chmod -R a+rX "$2"

# TARGET is not emptied first, because a running Grafana deletes the dashboards whose files are missing.
cd "$2"
find . -depth -mindepth 1 | while IFS= read -r path; do
  [ -e "$1/$path" ] || rm -r "$path"
done
