#!/bin/sh
# Runs redis-cli or redis-benchmark with the address of the nodes.
# It names the preload itself, because a script or a Makefile may have replaced NODE_OPTIONS.
# The words that it gets are a whole command, in which "$program" stands for the real program.
folder=${0%/*}
words=$("${REDIS_TEST_CLUSTER_NODE:-node}" --require "$folder/../../setup-child.cjs" "$folder/../../thread/cli-address.cjs" "${0##*/}" "$@" </dev/null) || exit
rest=$PATH:
while [ -n "$rest" ]; do
  place=${rest%%:*} rest=${rest#*:}
  program=${place:-.}/${0##*/}
  case $place in */wrappers/*-cli | */wrappers/*-benchmark) continue ;; esac
  if [ -x "$program" ] && [ ! -d "$program" ]; then eval "exec $words"; fi
done
echo "${0##*/}: not found" >&2
exit 127
