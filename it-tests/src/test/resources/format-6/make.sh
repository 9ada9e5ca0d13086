#!/bin/bash
# Writes the fixture. Run it in an empty directory: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

start() {
  printf '%s\n' "log.dirs=$1" "listeners=PLAINTEXT://127.0.0.1:$2" metrics.listener= mirror.state.topic.num.partitions=1 >"$1.properties"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  until grep -qs ready: "$1.log"; do kill -0 $!; sleep 0.2; done
}
kagami() { "$launcher" "$@" --bootstrap-server 127.0.0.1:14902; }

mkdir source
(cd source && jar --extract --file "$here/../format-1/source.zip")
start source 14901
start latest 14902
kagami mirrors --create --mirror dr --source 127.0.0.1:14901 --start-position latest
kagami mirrors --start --mirror dr --topics running,stopped
kagami mirrors --stop --mirror dr --topics stopped
kagami configs --alter --entity-type cluster-mirrors --entity-name dr --add-config bootstrap.servers=127.0.0.1:1
kill $!
wait $! || [ $? = 143 ]
rm -f latest/kagami.ports latest/cluster_metadata/reserve*
jar --create --no-manifest --file "$here/latest.zip" -C latest .
