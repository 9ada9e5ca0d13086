#!/bin/bash
# Writes the fixture. Run it in an empty directory, with Kafka's tools on the PATH: make.sh DISTRIBUTION
set -eu
launcher=$1/bin/kagami
here=$(dirname "$(readlink -f "$0")")
address=127.0.0.1:14903
trap 'jobs -pr | xargs -r kill' EXIT

printf '%s\n' log.dirs=data "listeners=PLAINTEXT://$address" metrics.listener= audit.log.file=audit.log super.users=User:ANONYMOUS \
  authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer >server.properties
echo dummy | "$launcher" storage add-scram --config server.properties --user app
"$launcher" server server.properties >server.log 2>&1 &
until grep -qs ready: server.log; do kill -0 $!; sleep 0.2; done
"$launcher" acls --bootstrap-server $address --add --allow-principal User:app --operation All --topic orders --mirror prod
kafka-configs.sh --bootstrap-server $address --alter --entity-type users --entity-name app --add-config producer_byte_rate=1000000
kill $!
wait
jar --create --no-manifest --file "$here/secured.zip" -C data .
