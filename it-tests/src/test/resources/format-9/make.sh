#!/bin/bash
# Writes the fixtures. Run it on Linux, with kcat on the PATH: make.sh DISTRIBUTION [FIRST_PORT]
set -eu
distribution=$(readlink -f "$1")
launcher=$distribution/bin/kagami
source=127.0.0.1:${2:-14901}
standby=127.0.0.1:$((${2:-14901} + 1))
here=$(dirname "$(readlink -f "$0")")
scratch=$(mktemp -d)
cd "$scratch"
trap 'jobs -pr | xargs -r kill; echo "The script failed. The logs are in $scratch." >&2' EXIT

await() {
  local deadline=$((SECONDS + 30))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "Timed out: $*" >&2; exit 1; }
    sleep 0.2
  done
}
# The ledger stores absolute paths, which must not name this machine's directories.
start() {
  printf '%s\n' "log.dirs=/proc/self/cwd/$1" "listeners=PLAINTEXT://${!1}" metrics.listener= audit.log.file=audit.log log.retention.ms=-1 log.index.size.max.bytes=4096 \
    mirror.state.topic.num.partitions=1 offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 \
    mirror.metadata.refresh.interval.ms=1000 "${@:2}" >"$1.properties"
  rm -f "$1.log"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  await grep -qs ready: "$1.log"
}
stop() { jobs -pr | xargs kill; wait; }
kagami() { "$launcher" "$@" --bootstrap-server "${ON:-$standby}"; }
alter() { kagami configs --alter --entity-type "$1" --entity-name "$2" --add-config "$3"; }
produce() { echo "$3" | kcat -b "$1" -P -t "$2" "${@:4}"; }
prints() { "${@:2}" | grep -q "$1"; }
evicted() { [ "$(find standby/payments-0 -name '*.log' -size +0 | wc -l)" = 1 ]; }
stored() { [ "$(find bucket/*/points -type f -newer written | wc -l)" -ge 2 ]; }
await_point() { touch written; await stored; }

start source
start standby
java -cp "$distribution/lib/*" "$here/../format-1/Records.java" "$source" "$standby" >records.log
# This aborts the open transaction.
produce "$standby" payments 0 -X transactional.id=payer
kagami users import --secrets /dev/stdin <<'SECRET'
kind: Secret
data: {password: ZHVtbXk=}
metadata: {name: app, namespace: kafka, labels: {strimzi.io/cluster: prod, strimzi.io/kind: KafkaUser}, ownerReferences: [{kind: KafkaUser, name: app}]}
SECRET

for mirror in dr cut; do kagami mirrors create $mirror --source "$source"; done
alter cluster-mirrors cut failover.mode=consistent,failover.offset.gap=1000
produce "$source" exact a -X transactional.id=payer
kagami mirrors start cut --topics exact
kagami mirrors start dr --topics running,stopped
await prints c kcat -b "$standby" -C -e -q -t stopped
await prints billing kagami groups list
kagami mirrors failover dr --topics stopped
produce "$source" stopped tail
kagami mirrors salvage dr --topics stopped
await kagami mirrors failover cut --topics all --dry-run
for mirror in dr cut; do alter cluster-mirrors $mirror bootstrap.servers=127.0.0.1:1; done
stop

# A node with offloaded records refuses another bucket.url, so this one follows the working directory.
mkdir bucket
start standby bucket.url=file:/proc/self/cwd/bucket bucket.interval.ms=500 remote.log.storage.system.enable=true
alter topics payments remote.storage.enable=true,local.retention.bytes=0,segment.ms=1
# Every second eviction needs a new chunk, and eight chunks need an index page.
for value in $(seq 16); do
  produce "$standby" payments "$value"
  ((value % 2)) || await evicted
done
await_point
"$launcher" bucket pin before --config standby.properties
produce "$standby" local d
await_point
stop

# As if the history had expired, only the pin and the last point remain.
find bucket/*/points -type f | sort | head -n -1 | xargs rm
rm -f {source,standby}/{kagami.ports,.reserve,cluster_metadata/reserve*}
for directory in source standby bucket; do jar --create --no-manifest --file "$here/$directory.zip" -C $directory .; done
trap - EXIT
rm -r "$scratch"
