#!/usr/bin/env bash
# Entry point of the image. For "server" it sets the JVM's options; the broker reads all other variables itself. README.md has the rules.
set -euo pipefail

# Empty in the image. Tests copy the image's files into a directory.
root=$(cd "$(dirname "$0")" && pwd)
root=${root%/}
kagami=$root/opt/kagami/bin/kagami

[ "${1:-}" = server ] || exec "$kagami" "$@"
shift

# ---- options -------------------------------------------------------------------------------------------------------

options=
# Bitnami's image finds a JAAS file by its name. The last value of a property wins.
for jaas in "$root/opt/bitnami/kafka/config" "${KAFKA_MOUNTED_CONF_DIR:-$root/bitnami/kafka/config}"; do
  if [ -f "$jaas/kafka_jaas.conf" ]; then options=-Djava.security.auth.login.config=$jaas/kafka_jaas.conf; fi
done

set -f
for word in ${KAFKA_OPTS:-}; do
  name=${word%%=*}
  case ${name,,} in
    # The broker sets these properties from the variable, so that ps does not show them.
    -d*password | -d*secret) continue ;;
    -javaagent:*)
      if [ ! -r "${name#*:}" ]; then
        echo "kagami: KAFKA_OPTS: the agent ${name#*:} is not in this image; mount it or remove the option. Metrics need no agent: scrape /metrics on port 9464" >&2
        exit 1
      fi ;;
  esac
  options="$options $word"
done

# ---- memory --------------------------------------------------------------------------------------------------------

heap=${KAGAMI_HEAP_OPTS:-${KAFKA_HEAP_OPTS:-}}
direct=
for limit_file in "$root/sys/fs/cgroup/memory.max" "$root/sys/fs/cgroup/memory/memory.limit_in_bytes"; do
  # Without a limit, the file holds "max" or a number of 19 digits.
  if [ -r "$limit_file" ] && limit=$(<"$limit_file") && [[ $limit =~ ^[0-9]{1,15}$ ]]; then
    mib=$((limit >> 20))
    if [ "$mib" -lt 1024 ]; then echo "kagami: the memory limit is $mib MiB; a broker needs 1024 MiB or more" >&2; fi
    # The rest is for the JVM itself and the page cache. Neither share exceeds the launcher's default.
    heap=${heap:--Xmx$((mib * 3 / 8 < 1024 ? mib * 3 / 8 : 1024))m}
    direct=-XX:MaxDirectMemorySize=$((mib / 4 < 1024 ? mib / 4 : 1024))m
  fi
done
export KAGAMI_HEAP_OPTS=$heap
export KAGAMI_JVM_OPTS="$direct $options ${KAGAMI_JVM_OPTS:-}"

exec "$kagami" server --image-root "$root/" "$@"
