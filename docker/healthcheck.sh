#!/usr/bin/env bash
# Exits with 0 if the broker in this container is ready, and prints its response. The port is that of KAFKA_METRICS_LISTENER, or 9464.
set -euo pipefail
listener=${KAFKA_METRICS_LISTENER:-${KAFKA_CFG_METRICS_LISTENER:-:9464}}
port=${listener##*:}
exec 3<>"/dev/tcp/127.0.0.1/${port%/}"
printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3
response=$(cat <&3)
printf '%s\n' "${response#*$'\r\n\r\n'}"
[[ $response == 'HTTP/1.1 200 '* ]]
