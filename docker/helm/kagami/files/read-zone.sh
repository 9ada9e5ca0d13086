#!/usr/bin/env bash
# Writes the label ZONE_LABEL of the Kubernetes node NODE_NAME to a file, because a pod cannot see its node's labels.
# Arguments: the directory with the API token and ca.crt, and the file.
set -euo pipefail

host=$KUBERNETES_SERVICE_HOST
if [[ $host == *:* ]]; then host=[$host]; fi
if ! node=$(curl --silent --show-error --fail --max-time 20 --noproxy '*' --cacert "$1/ca.crt" --header @- \
  "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME?pretty=true" <<<"Authorization: Bearer $(<"$1/token")"); then
  echo "kagami: cannot read the zone of node $NODE_NAME. Let this pod reach the API server and get nodes, or set zones.rack=false." >&2
  exit 1
fi

zone=$(sed -n '/^    "labels": {$/,/^    }/ s|^ *"'"$ZONE_LABEL"'": "\(.*\)",\{0,1\}$|\1|p' <<<"$node")
if [ -z "$zone" ]; then echo "kagami: node $NODE_NAME has no label $ZONE_LABEL, so broker.rack is not set" >&2; fi
printf '%s\n' "$zone" >"$2"
