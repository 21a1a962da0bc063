#!/bin/sh
# Reports the addresses of redis-server, and then becomes that program, so that it has the same pid and signals.
# It names the preload itself, because a script or a Makefile may have replaced NODE_OPTIONS.
folder=${0%/*}
rest=$PATH: others=
while [ -n "$rest" ]; do
  place=${rest%%:*} rest=${rest#*:}
  case $place in */wrappers/"${0##*/}") ;; *) others=$others:$place ;; esac
done
# Without this folder on the PATH, the parent knows the addresses already.
if [ "$others" != ":$PATH" ]; then
  "${REDIS_TEST_CLUSTER_NODE:-node}" --require "$folder/../../setup-child.cjs" "$folder/../../thread/server-address.cjs" "${0##*/}" "$@" </dev/null >/dev/null
fi
PATH=${others#:}
exec "${0##*/}" "$@"
