#!/usr/bin/env bash
# Entry point of the image. For "server", it turns KAFKA_* variables into broker configs; README.md has the rules.
# Configs are passed as references such as ${env:NAME}, so their values are neither on the command line nor in a file.
set -euo pipefail

# Empty in the image. Tests copy the image's files into a directory.
root=$(cd "$(dirname "$0")" && pwd)
root=${root%/}
kagami=$root/opt/kagami/bin/kagami
secrets=$root/etc/kafka/secrets

[ "${1:-}" = server ] || exec "$kagami" "$@"
shift

overrides=()
set_config() { overrides+=(--override "$1=$2"); }

# KAFKA_A_B__C___D is a.b_c-d.
key_of() {
  local key=${1#KAFKA_}
  key=${key//___/-}
  key=${key//__/ }
  printf '%s' "$key" | LC_ALL=C tr 'A-Z_ ' 'a-z._'
}

# Kubernetes sets such variables in every pod of a namespace that has a service named kafka or kafka-something.
is_service_link() {
  case $1 in
    *_SERVICE_HOST | *_SERVICE_PORT | *_SERVICE_PORT_* | *_PORT_[0-9]*_TCP | *_PORT_[0-9]*_TCP_*) return 0 ;;
    *_PORT) [[ ${!1} == tcp://* ]] ;;
    *) return 1 ;;
  esac
}

# Whether a variable or an override gives a key another value than the image's file does. Arguments: KEY VARIABLE WORD...
replaces_default() {
  local key=$1 value=${!2:-} word
  shift 2
  for word in "$@"; do
    word=${word#--override=}
    if [[ $word =~ ^[[:space:]]*"$key"[[:space:]]*=(.*)$ ]]; then value=${BASH_REMATCH[1]}; fi
  done
  [ -n "$value" ] && [ "$value" != "$(sed -n "s/^$key=//p" "$root/etc/kagami/kagami.properties")" ]
}

# ---- the file ------------------------------------------------------------------------------------------------------

file_given=
previous=
for word in "$@"; do
  if [[ $word == --config* || ($word != -* && $previous != --override) ]]; then file_given=1; fi
  previous=$word
done

if [ -z "${KAFKA_LISTENERS:-}" ] && [ -n "${KAFKA_ADVERTISED_LISTENERS:-}" ]; then
  KAFKA_LISTENERS=$(printf '%s' "$KAFKA_ADVERTISED_LISTENERS" | sed -E 's#://[^,]*:#://0.0.0.0:#g')
  export KAFKA_LISTENERS
fi

if [ -z "$file_given" ]; then
  file=$root/mnt/shared/config/server.properties
  if [ ! -e "$file" ]; then
    file=$root/etc/kagami/kagami.properties
    # The default advertised listeners belong to the default listeners.
    if [ -n "${KAFKA_LISTENERS:-}" ]; then export KAFKA_ADVERTISED_LISTENERS=${KAFKA_ADVERTISED_LISTENERS:-}; fi
    # So does allow.plaintext=true. KAFKA_ALLOW_PLAINTEXT follows this override, and therefore wins.
    if replaces_default listeners KAFKA_LISTENERS "$@" ||
      replaces_default listener.security.protocol.map KAFKA_LISTENER_SECURITY_PROTOCOL_MAP "$@"; then
      set_config allow.plaintext false
    fi
  fi
  set -- --config "$file" "$@"
fi

# ---- the variables -------------------------------------------------------------------------------------------------

if [ -n "${CLUSTER_ID:-}" ]; then export KAFKA_CLUSTER_ID=${KAFKA_CLUSTER_ID:-$CLUSTER_ID}; fi

for name in "${!KAFKA_@}"; do
  value=${!name}
  case $name in
    KAFKA_HEAP_OPTS | KAFKA_OPTS | KAFKA_VERSION) ;;
    KAFKA_JMX_* | KAFKA_LOG4J_* | KAFKA_TOOLS_LOG4J_* | KAFKA_GC_LOG_OPTS | KAFKA_JVM_PERFORMANCE_OPTS)
      echo "kagami: $name has no effect in this image; see KAGAMI_JVM_OPTS and KAGAMI_LOGBACK" >&2 ;;
    KAFKA_SSL_KEYSTORE_FILENAME) set_config ssl.keystore.location "$secrets/$value" ;;
    KAFKA_SSL_TRUSTSTORE_FILENAME) set_config ssl.truststore.location "$secrets/$value" ;;
    KAFKA_SSL_KEY_CREDENTIALS) set_config ssl.key.password "\${directory:$secrets:$value}" ;;
    KAFKA_SSL_KEYSTORE_CREDENTIALS) set_config ssl.keystore.password "\${directory:$secrets:$value}" ;;
    KAFKA_SSL_TRUSTSTORE_CREDENTIALS) set_config ssl.truststore.password "\${directory:$secrets:$value}" ;;
    *)
      if is_service_link "$name"; then
        unset "$name"
      elif [[ $name == KAFKA_CONFIG_PROVIDERS* || $value == *'${'*:*'}'* ]]; then
        # The broker resolves a reference only once, and none in the declaration of a provider.
        set_config "$(key_of "$name")" "$value"
        unset "$name"
      else
        set_config "$(key_of "$name")" "\${env:$name}"
      fi ;;
  esac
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
export KAGAMI_JVM_OPTS="$direct ${KAFKA_OPTS:-} ${KAGAMI_JVM_OPTS:-}"

# The last override of a key wins, so the command line takes precedence.
exec "$kagami" server ${overrides[@]+"${overrides[@]}"} "$@"
