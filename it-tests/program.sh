# shellcheck shell=sh disable=SC2034
# Sourced by bench and soak. Builds the distribution and the test classes, and sets root, java and classpath.
#
# JAVA_HOME          the Java for all processes (else java on PATH); 25 or later
# MVN_OPTS           further options for Maven, such as -o
# PROGRAM_CLASSPATH  the class path of an existing build, which is then used as it is
root=$(CDPATH= cd -P "$(dirname "$0")/.." && pwd)
if [ -n "${JAVA_HOME:-}" ]; then java=$JAVA_HOME/bin/java; else java=java; fi

classpath=${PROGRAM_CLASSPATH:-}
if [ -z "$classpath" ]; then
  # the launcher of a checkout builds the distribution when sources are newer
  "$root/cli/bin/kagami" --version >/dev/null
  target=$root/it-tests/target
  mkdir -p "$target"
  log=$target/program-build.log
  echo "compiling the program (log: $log)" >&2
  # word splitting of the option variables is meant
  # shellcheck disable=SC2086
  (cd "$root" && mvn -B ${MVN_OPTS:-} -Punlinted -pl it-tests -am test-compile dependency:build-classpath \
    -Dmdep.outputFile=target/program.classpath) >"$log" 2>&1 || {
    grep -E '^\[ERROR\]|^\[WARNING\].*java:' "$log" | head -n 15 >&2
    exit 1
  }
  classpath=$target/unlinted/test-classes:$(cat "$target/program.classpath")
fi
