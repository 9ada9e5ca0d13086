#!/bin/bash
# Writes the fixture. Run it in an empty directory, with kcat on the PATH: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

for id in 1 2 3; do
  printf '%s\n' node.id=$id log.dirs=data$id listeners=PLAINTEXT://127.0.0.1:1491$id,CONTROLLER://127.0.0.1:1492$id metrics.listener= \
    controller.listener.names=CONTROLLER controller.quorum.voters=1@127.0.0.1:14921,2@127.0.0.1:14922,3@127.0.0.1:14923 \
    default.replication.factor=3 min.insync.replicas=2 log.retention.ms=-1 >$id.properties
  "$launcher" server $id.properties >$id.log 2>&1 &
  pids[id]=$!
done
for id in 1 2 3; do
  until grep -qs ready: $id.log; do kill -0 "${pids[id]}"; sleep 0.2; done
done
stop() { kill "${pids[$1]}"; wait "${pids[$1]}"; }
printf 'a\nb\n' | kcat -b 127.0.0.1:14911 -P -t orders
stop 3
echo c | kcat -b 127.0.0.1:14911 -P -t orders
stop 2
stop 1
for id in 1 2 3; do
  jar --create --no-manifest --file "$here/node$id.zip" -C data$id .
done
