#!/usr/bin/env bash
# Runs a command on Linux in a network namespace whose loopback delivers TCP packets late and in order. This
# imitates macOS, where a kernel thread delivers after write() has returned. The command has no other network.
# LATE_US is the range of each packet's delay in microseconds (default: 50-1000), or `off` for no delay.
# Needs cc, unshare, ip, tc, /dev/net/tun, and either root or user namespaces.
set -euo pipefail
[ $# -gt 0 ] || { echo "Usage: [LATE_US=50-1000|off] $0 COMMAND..." >&2; exit 2; }
if [ "$1" != --in-namespace ]; then
  as_root=()
  [ "$(id -u)" -eq 0 ] || as_root=(--map-root-user)
  exec unshare "${as_root[@]}" --net bash "$0" --in-namespace "$@"
fi
shift
range=${LATE_US:-50-1000}
command_path=$PATH
PATH=$PATH:/usr/sbin:/sbin

# redirect_tcp FROM DIRECTION TO: moves the TCP packets that pass one device in that direction to another.
redirect_tcp() {
  local action=(action mirred "$2" redirect dev "$3")
  tc qdisc add dev "$1" clsact
  tc filter add dev "$1" "$2" protocol ip u32 match ip protocol 6 0xff "${action[@]}"
  tc filter add dev "$1" "$2" protocol ipv6 u32 match ip6 protocol 6 0xff "${action[@]}"
}

add_tap_device() {
  ip tuntap add late0 mode tap
  # If the device had an IPv6 address, getaddrinfo() would leave out IPv4.
  ip link set late0 addrgenmode none
  ip link set late0 address 02:00:00:00:00:01 up mtu 16384 txqueuelen 20000
  # The kernel routes the returned packets again, and has to accept them. These settings are the namespace's.
  for name in route_localnet accept_local; do echo 1 > "/proc/sys/net/ipv4/conf/lo/$name"; done
  for name in all lo; do echo 0 > "/proc/sys/net/ipv4/conf/$name/rp_filter"; done
  redirect_tcp lo egress late0
  redirect_tcp late0 ingress lo
}

# The relay ends together with this process, which becomes the command.
start_relay() {
  local tries=0
  folder=$(mktemp -d)
  trap 'rm -rf "$folder"' EXIT
  cc -O2 -o "$folder/relay" "$(dirname "$0")/late-loopback.c"
  "$folder/relay" "${range%-*}" "${range#*-}" $$ > /dev/null &
  while [[ $(ip link show late0) == *NO-CARRIER* ]]; do
    [ $((tries += 1)) -lt 500 ] || { echo 'The relay of the late loopback did not start.' >&2; exit 1; }
    sleep 0.01
  done
  rm -r "$folder"
}

ip link set lo up mtu 16384
if [ "$range" != off ]; then
  add_tap_device
  start_relay
  export REDIS_TEST_CLUSTER_LATE_LOOPBACK=${REDIS_TEST_CLUSTER_LATE_LOOPBACK:-1}
fi
PATH=$command_path
exec "$@"
