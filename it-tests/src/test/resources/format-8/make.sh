#!/bin/bash
# Writes the fixtures. Run it in an empty directory, with kcat on the PATH: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

start() {
  printf '%s\n' "log.dirs=$1" "listeners=PLAINTEXT://127.0.0.1:$2" metrics.listener= log.retention.ms=-1 log.index.size.max.bytes=4096 \
    mirror.state.topic.num.partitions=1 offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 group.initial.rebalance.delay.ms=0 \
    log.retention.check.interval.ms=500 mirror.metadata.refresh.interval.ms=1000 >"$1.properties"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  until grep -qs ready: "$1.log"; do kill -0 $!; sleep 0.2; done
}
kagami() { "$launcher" "$@" --bootstrap-server "127.0.0.1:${PORT:-14902}"; }
alter() { kagami configs --alter --entity-type "$1" --entity-name "$2" --add-config "$3"; }
produce() { printf '%s\n' "${@:3}" | kcat -b "127.0.0.1:$1" -P -t "$2" -X enable.idempotence=true; }
await() { until [ "$(kcat -b "127.0.0.1:$1" -C -e -q -t "$2" | wc -l)" = "$3" ]; do sleep 0.2; done; }

start source 14901
start standby 14902
for topic in running held skipped returned exact; do produce 14901 $topic a b; done
kcat -b 127.0.0.1:14901 -G billing -X auto.offset.reset=earliest -e -q running
echo c | kcat -b 127.0.0.1:14901 -P -t exact -X transactional.id=payer
for mirror in dr back cut; do kagami mirrors create $mirror --source 127.0.0.1:14901; done
alter cluster-mirrors cut failover.consistent=true
kagami mirrors start cut --topics exact
kagami mirrors start dr --topics running,held,skipped
kagami mirrors start back --topics returned
await 14902 held 2
await 14902 skipped 2
kagami mirrors failover dr --topics skipped --offset-gap 1000

PORT=14901 alter topics held retention.ms=1
await 14901 held 0
until kagami configs --describe --entity-type topics --entity-name held | grep -q start.held; do sleep 0.2; done
PORT=14901 alter topics held retention.ms=-1

kagami mirrors drain back --topics returned
for _ in $(seq 8); do produce 14902 returned "$(printf %0500000d 0)"; done
kagami mirrors push back --topics returned
await 14901 returned 10
# The throttle keeps the copy-back from finishing.
alter cluster-mirrors back throttle.rate=1024
kagami mirrors handover back --topics returned

kagami mirrors failover cut --topics all --consistent --dry-run
for mirror in dr back cut; do alter cluster-mirrors $mirror bootstrap.servers=127.0.0.1:1; done
jobs -pr | xargs kill
wait
for node in source standby; do
  rm -f $node/kagami.ports $node/.reserve $node/cluster_metadata/reserve*
  jar --create --no-manifest --file "$here/$node.zip" -C $node .
done
