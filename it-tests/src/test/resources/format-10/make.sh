#!/bin/bash
# Writes the fixtures. Run it on Linux, with kcat on the PATH: make.sh DISTRIBUTION [FIRST_PORT]
set -eu
distribution=$(readlink -f "$1")
launcher=$distribution/bin/kagami
source=127.0.0.1:${2:-14901}
standby=127.0.0.1:$((${2:-14901} + 1))
target=127.0.0.1:$((${2:-14901} + 2))
here=$(dirname "$(readlink -f "$0")")
scratch=$(mktemp -d)
cd "$scratch"
trap 'jobs -pr | xargs -r kill; echo "The script failed. The logs are in $scratch." >&2' EXIT

await() {
  local deadline=$((SECONDS + 60))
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
stored() { [ "$(find bucket/*/points -type f -newer written 2>/dev/null | wc -l)" -ge 2 ]; }
on_source() { ON=$source kagami "$@"; }

start source
start standby
start target
java -cp "$distribution/lib/*" "$here/../format-1/Records.java" "$source" "$standby" >records.log
for topic in deleted shortened undone accepted; do
  on_source topics create --topic $topic --partitions 1 --config retention.ms=-1
  for value in a b c; do produce "$source" $topic $value; done
done

kagami mirrors create dr --source "$source"
alter cluster-mirrors dr kept.retention.ms=3153600000000,kept.exempt=deleted
kagami mirrors start dr --topics deleted,shortened,undone,accepted
echo topics.prefix=eu. >eu.properties
kagami mirrors create eu --source "$source" --mirror-config eu.properties
kagami mirrors start eu --topics eu.running
for topic in deleted shortened undone accepted eu.running; do await prints c kcat -b "$standby" -C -e -q -t $topic; done
await prints billing kagami groups list

for topic in deleted undone accepted; do on_source topics delete --topic $topic --yes; done
ON=$source alter topics shortened retention.ms=1
for topic in deleted shortened undone accepted; do await prints "^ *$topic" kagami mirrors kept dr; done
kagami mirrors undo dr --topics undone --yes
kagami mirrors accept dr --topics accepted --yes
for mirror in dr eu; do alter cluster-mirrors $mirror bootstrap.servers=127.0.0.1:1; done

# The exit code 3 means that the copy has caught up.
"$launcher" move --from "$source" --to "$target" --topics paused --dir move --yes || [ $? = 3 ]
stop

mkdir bucket
start standby bucket.url=file:/proc/self/cwd/bucket bucket.interval.ms=500
touch written
await stored
stop

find bucket/*/points -type f | sort | head -n -1 | xargs rm
rm -f {source,standby,target,move/buffer}/{kagami.ports,.reserve,cluster_metadata/reserve*} move/move.log
for directory in source standby target move bucket; do jar --create --no-manifest --file "$here/$directory.zip" -C $directory .; done
trap - EXIT
rm -r "$scratch"
