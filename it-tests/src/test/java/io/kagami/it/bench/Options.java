package io.kagami.it.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The flags of the program.
 *
 * @param rows names, beginnings of names, {@code targets} or {@code all}
 * @param sizeMiB record bytes of each topic that is mirrored
 * @param brokerMiB record bytes of each run against a broker alone
 * @param recordBytes of one record's value
 * @param codecs only rows of these; empty = any
 * @param partitions only rows with these; empty = any
 * @param systems only these are measured; empty = all
 * @param runs of the rows that are repeated; all others run once
 * @param warmUpSeconds each system that stays up first works for at least this long without being measured
 * @param turnSeconds of each load on a warm cluster or beside generated logs
 * @param boxSeconds a copy by MirrorMaker 2 is measured for at most this long after its first byte
 * @param linkSeconds the backlog of a link row takes this long at the full rate
 * @param pacedSeconds a paced load is measured for this long
 * @param readSeconds a consumer reads for at least this long
 * @param connections clients that log in at once, or idle connections beside a quarter as many active ones
 * @param storedMiB of the generated logs; some rows take ten times as much
 * @param segmentMiB of those logs
 * @param topics of the mirror that is checked, verified and scraped
 * @param dir for data, logs and results; what lies there is gone on with
 * @param sourceDir for the logs of the source; null = below {@code dir}
 * @param baseline another distribution of Kagami to compare with; null = none
 * @param heap of Kagami, such as 512m; null = what its launcher gives it
 * @param profile record each Kagami with the JDK's flight recorder
 * @param reportOnly measure nothing, print what is there
 * @param listOnly measure nothing, print the names of the rows
 */
record Options(
        List<String> rows,
        int sizeMiB,
        int brokerMiB,
        int recordBytes,
        Set<String> codecs,
        Set<String> partitions,
        Set<String> systems,
        int runs,
        int warmUpSeconds,
        int turnSeconds,
        int boxSeconds,
        int linkSeconds,
        int pacedSeconds,
        int readSeconds,
        int connections,
        int storedMiB,
        int segmentMiB,
        int topics,
        Path dir,
        Path sourceDir,
        Path baseline,
        String heap,
        boolean profile,
        boolean reportOnly,
        boolean listOnly) {
    static final String HELP = """
            bench [FLAG VALUE]...   measures Kagami beside MirrorMaker 2 and Apache Kafka on this machine
              --rows LIST         names or beginnings of names, or: targets, all        [targets]
              --size MIB          record bytes of each mirrored topic                   [4096]
              --broker-size MIB   record bytes of each run against one broker           [1024]
              --record-size BYTES                                                       [1024]
              --codec LIST        only rows of these codecs (none, lz4, zstd)           [any]
              --partitions LIST   only rows with so many partitions (1, 6, 200)         [any]
              --systems LIST      only these systems, such as kagami,follower,write     [all]
              --runs N            runs of each row that is repeated                     [5]
              --warm-up SECONDS   minimum warm-up of each system that stays up, or 0    [60]
              --turn SECONDS      length of each turn of a load                         [10]
              --box SECONDS       MirrorMaker 2 is measured for at most this long       [60]
              --link SECONDS      backlog of a link row, as time at the full rate       [12]
              --paced SECONDS     a paced load is measured so long                      [6]
              --read SECONDS      a consumer reads at least so long                     [10]
              --connections N     clients that log in, or are idle beside N/4 busy ones [2000]
              --stored MIB        generated logs; the rows with 10x take ten times that [2048]
              --segment-size MIB  segments of the generated logs, up to the default     [1024]
              --topics N          topics beside which commands-lag measures             [5000]
              --dir DIR           data, logs, results.jsonl, results.json               [it-tests/target/bench]
              --source-dir DIR    logs of the source, such as a tmpfs                   [below --dir]
              --baseline DIR      another distribution, such as the last release        [none]
              --heap SIZE         heap of Kagami                                        [its launcher's]
              --profile           a flight recording of each Kagami in DIR/profiles
              --report            measure nothing, print what DIR has
              --list              print the names of the rows
            A run that is in results.jsonl is not repeated: after an interruption the same command goes on.
            """;

    private static final Set<String> SWITCHES = Set.of("--profile", "--report", "--list");
    private static final Set<String> VALUES = Set.of(
            "--rows",
            "--size",
            "--broker-size",
            "--record-size",
            "--codec",
            "--partitions",
            "--systems",
            "--link",
            "--runs",
            "--warm-up",
            "--turn",
            "--box",
            "--paced",
            "--read",
            "--connections",
            "--stored",
            "--segment-size",
            "--topics",
            "--dir",
            "--source-dir",
            "--baseline",
            "--heap");

    /** @throws IllegalArgumentException with a sentence for the user */
    static Options parse(List<String> args, Path defaultDir) {
        Map<String, String> given = new LinkedHashMap<>();
        for (int i = 0; i < args.size(); i++) {
            String flag = args.get(i);
            if (SWITCHES.contains(flag)) {
                given.put(flag, "");
            } else if (!VALUES.contains(flag)) {
                throw new IllegalArgumentException("no flag is called " + flag + "; try --help");
            } else if (i + 1 == args.size()) {
                throw new IllegalArgumentException(flag + " needs a value");
            } else {
                given.put(flag, args.get(++i));
            }
        }
        String dir = given.get("--dir");
        return new Options(
                list(given.getOrDefault("--rows", "targets")),
                number(given, "--size", 4096),
                number(given, "--broker-size", 1024),
                number(given, "--record-size", 1024),
                Set.copyOf(list(given.getOrDefault("--codec", ""))),
                Set.copyOf(list(given.getOrDefault("--partitions", ""))),
                systems(given),
                number(given, "--runs", 5),
                "0".equals(given.get("--warm-up")) ? 0 : number(given, "--warm-up", 60),
                number(given, "--turn", 10),
                number(given, "--box", 60),
                number(given, "--link", 12),
                number(given, "--paced", 6),
                number(given, "--read", 10),
                number(given, "--connections", 2000),
                number(given, "--stored", 2048),
                segmentMiB(given),
                number(given, "--topics", 5000),
                dir == null ? defaultDir : Path.of(dir).toAbsolutePath(),
                given.containsKey("--source-dir")
                        ? Path.of(given.get("--source-dir")).toAbsolutePath()
                        : null,
                baseline(given.get("--baseline")),
                given.get("--heap"),
                given.containsKey("--profile"),
                given.containsKey("--report"),
                given.containsKey("--list"));
    }

    long records() {
        return Math.max(1, ((long) sizeMiB << 20) / recordBytes);
    }

    long brokerRecords() {
        return Math.max(1, ((long) brokerMiB << 20) / recordBytes);
    }

    /** The given systems, and the baseline if there is one. */
    List<String> withBaseline(List<String> others) {
        return Stream.concat(others.stream(), Stream.ofNullable(baseline).map(dir -> Systems.BASELINE))
                .toList();
    }

    boolean measures(String system) {
        return systems.isEmpty() || systems.contains(system);
    }

    private static Set<String> systems(Map<String, String> given) {
        List<String> systems = list(given.getOrDefault("--systems", ""));
        if (!Systems.ALL.containsAll(systems)) {
            throw new IllegalArgumentException("--systems takes any of " + Systems.ALL + ", not " + systems);
        }
        return Set.copyOf(systems);
    }

    private static int segmentMiB(Map<String, String> given) {
        int most = SegmentWriter.SEGMENT_BYTES >> 20;
        int mebibytes = number(given, "--segment-size", most);
        if (mebibytes > most) {
            throw new IllegalArgumentException("--segment-size is at most " + most + ", not " + mebibytes);
        }
        return mebibytes;
    }

    private static Path baseline(String dir) {
        if (dir != null && !Files.isExecutable(Path.of(dir, "bin", "kagami"))) {
            throw new IllegalArgumentException("--baseline needs a distribution, but " + dir + " has no bin/kagami");
        }
        return dir == null ? null : Path.of(dir).toAbsolutePath();
    }

    private static List<String> list(String text) {
        return text.isBlank() ? List.of() : List.of(text.split(","));
    }

    private static int number(Map<String, String> given, String flag, int otherwise) {
        String text = given.get(flag);
        if (text == null) {
            return otherwise;
        }
        if (!text.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(flag + " is a number above 0, not \"" + text + "\"");
        }
        return Integer.parseInt(text);
    }
}
