#!/bin/sh
# Reports the addresses of redis-server, and then becomes that program, so that it has the same pid and signals.
folder=${0%/*}
rest=$PATH: others=
while [ -n "$rest" ]; do
  place=${rest%%:*} rest=${rest#*:}
  case $place in */wrappers/"${0##*/}") ;; *) others=$others:$place ;; esac
done
# Without this folder on the PATH, the parent knows the addresses already.
if [ "$others" != ":$PATH" ]; then
  "${REDIS_TEST_CLUSTER_NODE:-node}" "$folder/../../thread/server-address.cjs" "${0##*/}" "$@" </dev/null >/dev/null
fi
PATH=${others#:}
exec "${0##*/}" "$@"
