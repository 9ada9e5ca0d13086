#!/bin/bash
# Writes the fixtures. Run it in an empty directory, with kcat on the PATH: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

start() {
  printf '%s\n' "log.dirs=$1" "listeners=PLAINTEXT://127.0.0.1:$2" metrics.listener= log.retention.ms=-1 log.index.size.max.bytes=4096 \
    mirror.state.topic.num.partitions=1 offsets.topic.num.partitions=1 group.initial.rebalance.delay.ms=0 >"$1.properties"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  until grep -qs ready: "$1.log"; do kill -0 $!; sleep 0.2; done
}
kagami() { "$launcher" "$@" --bootstrap-server 127.0.0.1:14902; }
produce() { printf '%s\n' "${@:3}" | kcat -b "127.0.0.1:$1" -P -t "$2" -X enable.idempotence=true; }
await() { until [ "$(kcat -b "127.0.0.1:$1" -C -e -q -t "$2" | paste -sd,)" = a,b,c ]; do sleep 0.2; done; }

start source 14901
start moving 14902
for topic in forwarded pushed; do produce 14901 $topic a b; done
kcat -b 127.0.0.1:14901 -G billing -X auto.offset.reset=earliest -e -q forwarded
kagami mirrors create dr --source 127.0.0.1:14901
kagami mirrors start dr --topics forwarded,pushed
kagami mirrors drain dr --topics pushed
kagami mirrors forward dr --topics forwarded
for topic in forwarded pushed; do produce 14902 $topic c; done
kagami mirrors push dr --topics pushed
await 14902 forwarded
await 14901 pushed
kagami configs --alter --entity-type cluster-mirrors --entity-name dr --add-config bootstrap.servers=127.0.0.1:1
jobs -pr | xargs kill
wait
for node in source moving; do
  rm -f $node/kagami.ports $node/.reserve $node/cluster_metadata/reserve*
  jar --create --no-manifest --file "$here/$node.zip" -C $node .
done
