#!/bin/bash
# Writes the fixture. Run it in an empty directory: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
trap 'jobs -pr | xargs -r kill' EXIT

start() {
  mkdir "$1"
  (cd "$1" && jar --extract --file "$here/../format-1/$1.zip")
  printf '%s\n' "log.dirs=$1" "listeners=PLAINTEXT://127.0.0.1:$2" metrics.listener= >"$1.properties"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  until grep -qs ready: "$1.log"; do kill -0 $!; sleep 0.2; done
}
kagami() { "$launcher" "$@" --bootstrap-server 127.0.0.1:14902; }
connect() { kagami configs --alter --entity-type cluster-mirrors --entity-name dr --add-config "bootstrap.servers=127.0.0.1:$1"; }

start source 14901
start healthy 14902
connect 14901
kagami mirrors --recover --mirror dr --topics running
sleep 6
connect 1
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN \
  'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="fixture" password="fixture";' >client.properties
kagami mirrors --create --mirror secured --source 127.0.0.1:1 --mirror-config client.properties
kill $!
wait $! || [ $? = 143 ]
rm -f healthy/kagami.ports healthy/cluster_metadata/reserve*
jar --create --no-manifest --file "$here/upgraded.zip" -C healthy .
