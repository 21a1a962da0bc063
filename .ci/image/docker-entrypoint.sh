#!/bin/sh
# The entrypoint of the Redis images that .ci/with-docker makes. Flags and a configuration file are meant for the server,
# which runs as the user redis and owns the working directory.
set -e
case $1 in -* | *.conf) set -- redis-server "$@" ;; esac
if [ "$1" = redis-server ] && [ "$(id -u)" -eq 0 ]; then
  chown -R redis .
  exec /usr/local/libexec/setpriv --reuid 999 --regid 999 --clear-groups "$@"
fi
exec "$@"
