#!/bin/bash
# Writes the fixture. Run it in an empty directory, with kcat on the PATH: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

printf '%s\n' log.dirs=data0 listeners=PLAINTEXT://127.0.0.1:14910 metrics.listener= log.retention.ms=-1 >0.properties
for id in 1 2 3; do
  printf '%s\n' node.id=$id log.dirs=data$id listeners=PLAINTEXT://127.0.0.1:1491$id,CONTROLLER://127.0.0.1:1492$id metrics.listener= \
    controller.listener.names=CONTROLLER controller.quorum.voters=1@127.0.0.1:14921,2@127.0.0.1:14922,3@127.0.0.1:14923 \
    default.replication.factor=3 min.insync.replicas=2 log.retention.ms=-1 mirror.state.topic.num.partitions=3 >$id.properties
done
for id in 0 1 2 3; do
  "$launcher" server $id.properties >$id.log 2>&1 &
  pids[id]=$!
done
for id in 0 1 2 3; do
  until grep -qs ready: $id.log; do kill -0 "${pids[id]}"; sleep 0.2; done
done
stop() { kill "${pids[$1]}"; wait "${pids[$1]}"; }
mirrors() { "$launcher" mirrors --bootstrap-server 127.0.0.1:14911 --mirror dr "$@"; }
await() { until [ "$(kcat -b 127.0.0.1:14911 -C -e -q -t "$1" | paste -sd,)" = "$2" ]; do sleep 0.2; done; }

for topic in restarted stopped; do printf 'a\nb\n' | kcat -b 127.0.0.1:14910 -P -t $topic; done
mirrors --create --source 127.0.0.1:14910
mirrors --start --topics restarted,stopped
await restarted a,b
await stopped a,b
mirrors --stop --topics restarted,stopped
echo local | kcat -b 127.0.0.1:14911 -P -t restarted
stop 3
echo c | kcat -b 127.0.0.1:14911 -P -t stopped
echo c | kcat -b 127.0.0.1:14910 -P -t restarted
mirrors --start --topics restarted --truncate-local
await restarted a,b,c
for id in 2 1 0; do stop $id; done
for id in 1 2 3; do
  jar --create --no-manifest --file "$here/node$id.zip" -C data$id .
done
