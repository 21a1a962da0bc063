#!/usr/bin/env bash
# Runs a command and stops all its processes again and again, as an overloaded machine does. Needs setsid.
# PAUSE_MS is the longest pause, and also the longest time between two pauses.
set -u
longest=${PAUSE_MS:-2500}

wait_a_while() {
  local ms=$((RANDOM % longest + 1))
  sleep "$((ms / 1000)).$(printf %03d $((ms % 1000)))"
}

setsid "$@" &
group=$!
trap 'kill -TERM -- "-$group"; kill -CONT -- "-$group"; exit 130' INT TERM
while wait_a_while && kill -STOP -- "-$group" 2> /dev/null; do
  wait_a_while
  kill -CONT -- "-$group"
  kill -0 "$group" 2> /dev/null || break
done
wait "$group"
