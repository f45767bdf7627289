#!/bin/sh
# Waits before a program that ends again and again is started: its starts take processor time that others need. The
# first ones follow at once, for a daemon that is back soon enough keeps its Pods; one that ran for a while begins anew.
# Supervisors run this before each start; the argument is a file that does not outlive the machine, with the last start
# and how many came before it. It is no part of systemd's unit since systemd never forgets a restart: after a month each
# one would wait longest.
set -eu
steady_seconds=30

read -r uptime _ < /proc/uptime
last=0 short=0
if [ -s "$1" ]; then read -r last short < "$1"; else mkdir -p "$(dirname "$1")"; fi
if [ $((${uptime%.*} - last)) -lt $steady_seconds ]; then short=$((short + 1)); else short=0; fi
case $short in
  0 | 1 | 2) ;;
  3) sleep 1 ;;
  4) sleep 2 ;;
  5) sleep 4 ;;
  6) sleep 8 ;;
  *) sleep 16 ;;
esac
read -r uptime _ < /proc/uptime
echo "${uptime%.*} $short" > "$1"
