#!/bin/sh
# Runs runc where nobody may make control groups, as in the machines of an ordinary user. There runc does without them
# for a container that asks for none; containerd asks for a group for every container, and for a weight for every
# sandbox, and from 2.0 on cannot be told otherwise. This takes both out of the container's description (OCI runtime
# specification, config.json).
set -eu
previous=
for word; do
  if [ "$previous" = --bundle ]; then sed -i -e 's/,"cgroupsPath":"[^"]*"//' -e 's/"cpu":{"shares":[0-9]*}/"cpu":{}/' "$word/config.json"; fi
  previous=$word
done
exec runc "$@"
