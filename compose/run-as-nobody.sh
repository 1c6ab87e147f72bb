#!/bin/sh
# run-as-nobody.sh FOLDER COMMAND...: copies FOLDER to /config, then runs COMMAND as the user "nobody".
# With umask 027 or 077, only root can read a bind mount of the checkout. The copy is made at every container start, so
# `docker compose restart` picks up edited files.
set -eu

rm -rf /config
cp -RL "$1" /config
chmod -R a+rX /config
shift

# This changes the user without forking, so the server is PID 1 and receives the stop signal. The PID file does not
# exist; it only turns off the search for a running instance.
exec busybox start-stop-daemon -S -p /nonexistent -c nobody -x /bin/sh -- -c 'exec "$@"' sh "$@"
