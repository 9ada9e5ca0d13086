#!/bin/bash
# Writes the fixtures. Run it in an empty directory: make.sh DISTRIBUTION_OF_6fd4104
set -eu
old=$1
here=$(dirname "$(readlink -f "$0")")
source=127.0.0.1:14901
destination=127.0.0.1:14902
trap 'jobs -pr | xargs -r kill' EXIT

start() {
  printf '%s\n' "log.dirs=$1" "listeners=PLAINTEXT://$2" metrics.listener= offsets.topic.num.partitions=1 \
    transaction.state.log.num.partitions=1 mirror.state.topic.num.partitions=1 >"$1.properties"
  "$old/bin/kagami" server --config "$1.properties" >"$1.log" 2>&1 &
  until grep -qs ready: "$1.log"; do kill -0 $!; sleep 0.2; done
}
stop() { kill "$1"; wait "$1" || [ $? = 143 ]; }
kagami() { "$old/bin/kagami" "$@" --bootstrap-server $destination; }
alter() { kagami configs --alter --entity-type cluster-mirrors --entity-name "$1" --add-config "$2"; }
mirror() {
  kagami mirrors --create --mirror "$1" --source $source
  alter "$1" groups.sync.interval.ms=1000
  kagami mirrors --start --mirror "$1" --topics "$2"
  sleep 3
}

start source $source
source_pid=$!

start healthy $destination
java -cp "$old/lib/*" "$here/Records.java" $source $destination >records.log
kagami configs --alter --entity-type brokers --entity-default --add-config log.roll.ms=7200000
mirror dr running,paused,stopped
kagami mirrors --pause --mirror dr --topics paused
kagami mirrors --stop --mirror dr --topics stopped --drain
alter dr bootstrap.servers=127.0.0.1:1
stop $!

start unstartable $destination
mirror quoted running
mirror spaces paused
kagami mirrors --create --mirror spaces-empty --source $source
alter quoted 'topics.exclude="pii-.*"'
alter quoted bootstrap.servers=127.0.0.1:1
alter spaces 'bootstrap.servers=127.0.0.1:1 127.0.0.1:1'
alter spaces-empty 'bootstrap.servers=127.0.0.1:1 127.0.0.1:1'
# This request ends the broker, and so does every later start.
kagami mirrors --create --mirror scheme --source PLAINTEXT://127.0.0.1:1 || [ $? = 1 ]
wait $! || [ $? = 1 ]
stop $source_pid

for name in source healthy unstartable; do
  rm -f $name/kagami.ports $name/cluster_metadata/reserve*
  jar --create --no-manifest --file "$here/$name.zip" -C $name .
done
