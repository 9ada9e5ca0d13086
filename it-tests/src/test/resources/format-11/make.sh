#!/bin/bash
# Writes the fixtures. Run it on Linux, with kcat on the PATH: make.sh DISTRIBUTION standby|move [FIRST_PORT]
set -eu
distribution=$(readlink -f "$1")
launcher=$distribution/bin/kagami
port=${3:-14901}
here=$(dirname "$(readlink -f "$0")")
scratch=$(mktemp -d)
cd "$scratch"
trap 'jobs -pr | xargs -r kill; echo "The script failed. The logs are in $scratch." >&2' EXIT
declare -A pids

await() {
  local deadline=$((SECONDS + 90))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "Timed out: $*" >&2; exit 1; }
    sleep 0.2
  done
}
address() { echo "127.0.0.1:$((port + $1))"; }
# Stored paths must not name this machine's directories.
spawn() {
  printf '%s\n' "log.dirs=/proc/self/cwd/$1" "listeners=PLAINTEXT://$2" metrics.listener= audit.log.file=audit.log log.retention.ms=-1 log.index.size.max.bytes=4096 \
    mirror.state.topic.num.partitions=1 offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 group.initial.rebalance.delay.ms=0 \
    mirror.metadata.refresh.interval.ms=1000 "${@:3}" >"$1.properties"
  "$launcher" server "$1.properties" >"$1.log" 2>&1 &
  pids[$1]=$!
}
ready() { for node; do await grep -qs ready: "$node.log"; done; }
stop() {
  for name in "${@:2}"; do kill "-$1" "${pids[$name]}"; done
  for name in "${@:2}"; do wait "${pids[$name]}" || (($? > 128)); done
}
kagami() { "$launcher" "${@:2}" --bootstrap-server "$1"; }
produce() { printf '%s\n' "${@:3}" | kcat -b "$1" -P -t "$2"; }
fill() {
  for topic in "${@:2}"; do
    kagami "$1" topics create --topic "$topic" --partitions 1 --config retention.ms=-1
    produce "$1" "$topic" a b c
  done
}
prints() { "${@:2}" | grep -q "$1"; }
has() { prints "^$3\$" kcat -b "$1" -C -e -q -t "$2" -X isolation.level=read_uncommitted; }
program() { java -cp "$distribution/lib/*" "$here/$1" "${@:2}" >>programs.log; }
pack() {
  find "$@" \( -type s -o -name kagami.ports -o -name .reserve -o -name 'reserve*' -o -name audit.log -o -name move.log \) -delete
  for directory; do jar --create --no-manifest --file "$here/$directory.zip" -C "$directory" .; done
}

on_standby() { kagami "$standby" "$@"; }
alter() { on_standby configs --alter --entity-type "$1" --entity-name "$2" --add-config "$3"; }
evicted() { for id in 1 2 3; do [ -e "node$id/discarded-0/evicted-range-checkpoint" ] || return; done; }
resumable() { compgen -G "node*/payments-0/resume-checkpoint"; }
points() { find bucket/*/points -type f ! -name '*-partial' "$@" | sort; }
stored() { [ "$(points -newer written | wc -l)" -ge 2 ]; }

standby() {
  source=$(address 0)
  standby=$(address 1)
  mkdir bucket
  spawn source "$source"
  for id in 1 2 3; do
    spawn node$id "$(address $id),CONTROLLER://$(address $((id + 3)))" node.id=$id controller.listener.names=CONTROLLER \
      "controller.quorum.voters=1@$(address 4),2@$(address 5),3@$(address 6)" \
      bucket.url=file:/proc/self/cwd/bucket bucket.interval.ms=3000 remote.log.storage.system.enable=true
  done
  ready source node1 node2 node3
  program ../format-1/Records.java "$source" "$standby"
  fill "$source" appended discarded deleted input output
  program Transactions.java "$source" committed 2

  for mirror in dr cut; do on_standby mirrors create $mirror --source "$source"; done
  alter cluster-mirrors dr kept.retention.ms=3153600000000
  on_standby mirrors start dr --topics running,stopped,appended,discarded,deleted
  on_standby mirrors start cut --topics input,output
  for topic in running stopped appended discarded deleted input output; do await has "$standby" $topic c; done
  await prints billing on_standby groups list

  kagami "$source" topics delete --topic deleted --yes
  on_standby mirrors failover dr --topics stopped,appended,discarded
  for topic in stopped appended; do produce "$source" $topic tail; done
  on_standby mirrors salvage dr --topics stopped
  on_standby mirrors salvage dr --topics appended --append --yes
  range=$(on_standby salvage list --topic stopped | grep -o 'kept-[0-9a-f-]*')
  on_standby salvage produce "$range" --topic local --yes

  alter topics discarded remote.storage.enable=true,local.retention.bytes=0,segment.ms=1
  for value in x y z; do produce "$standby" discarded $value; done
  await evicted
  on_standby mirrors start dr --topics discarded --truncate-local --yes
  await prints DISCARDED on_standby mirrors kept dr --json
  await prints DELETED on_standby mirrors kept dr --json

  # A new cut waits for open transactions, so this one must follow it.
  await on_standby mirrors failover cut --topics all --consistent --dry-run
  program Transactions.java "$source" open 3
  await has "$standby" output open
  for mirror in dr cut; do alter cluster-mirrors $mirror bootstrap.servers=127.0.0.1:1; done
  stop TERM source

  # A sealed segment makes a resume point due.
  alter topics payments segment.ms=1
  produce "$standby" payments before
  alter topics payments segment.ms=3153600000000
  await resumable
  touch written
  produce "$standby" payments after
  await stored
  stop KILL node1 node2 node3

  # As if the history had expired, only the last complete point remains.
  find bucket/*/points -type f ! -path "$(points | tail -n 1)" -delete
  pack source node1 node2 node3 bucket
}

run_move() { "$launcher" move --dir move "$@"; }

move() {
  old=$(address 0)
  new=$(address 1)
  spawn old "$old"
  spawn new "$new"
  ready old new
  fill "$old" finished copying
  kagami "$old" groups reset-offsets --group early --topic copying --to-offset 2
  kagami "$old" groups reset-offsets --group late --topic copying --to-offset 1
  kagami "$old" groups reset-offsets --group staying --topic finished --to-offset 2
  # The exit code 3 means that the copy has caught up.
  run_move --from "$old" --to "$new" --topics finished,copying --yes || [ $? = 3 ]
  run_move --finish --groups early

  # Only a running group stays behind.
  kcat -b "$old" -G staying -u -q finished >staying.log &
  pids[staying]=$!
  await grep -q c staying.log
  run_move --finish --topics finished --two-way
  stop TERM staying
  produce "$new" finished back
  "$launcher" move --dir move --yes --follow --metrics-listener "http://$(address 2)" &
  pids[follower]=$!
  await has "$old" finished back
  stop TERM follower
  stop TERM old new
  pack old new move
}

case $2 in
  standby | move) "$2" ;;
  *) echo "Unknown fixture: $2" >&2; exit 2 ;;
esac
trap - EXIT
rm -r "$scratch"
