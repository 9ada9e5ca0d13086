package io.kagami.it.bench;

import static io.kagami.it.bench.Targets.Side.AT_LEAST;
import static io.kagami.it.bench.Targets.Side.AT_MOST;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What Kagami has to reach on the machine where the others were measured too: the bound that must hold, the one that is aimed at, and
 * what the medians give. A target whose rows were not measured says so.
 */
final class Targets {
    /** Which side of its bounds a measured value has to be on. */
    enum Side {
        AT_LEAST(">="),
        AT_MOST("<=");

        private final String sign;

        Side(String sign) {
            this.sign = sign;
        }

        boolean holds(double value, double bound) {
            return this == AT_LEAST ? value >= bound : value <= bound;
        }
    }

    private record Figure(String row, String system, String name) {
        Optional<Double> median(Results results) {
            return results.spread(row, system, name).map(Spread::median);
        }
    }

    /**
     * @param must empty if there is only an aim
     * @param divisor empty if the bounds are those of the figure itself
     */
    private record Target(
            String what,
            Side side,
            Optional<Double> must,
            double aim,
            String unit,
            Figure figure,
            Optional<Figure> divisor) {
        List<String> line(Results results) {
            Optional<Double> measured = figure.median(results)
                    .flatMap(value -> divisor.isEmpty()
                            ? Optional.of(value)
                            : divisor.get().median(results).map(other -> value / other));
            return List.of(
                    what,
                    must.map(this::bound).orElse("-"),
                    bound(aim),
                    measured.map(value -> Report.number(value) + unit).orElse("-"),
                    measured.map(this::verdict).orElse("not measured"));
        }

        private String bound(double value) {
            return side.sign + " " + Report.number(value) + unit;
        }

        private String verdict(double value) {
            if (side.holds(value, aim)) {
                return "aim reached";
            }
            return must.map(bound -> side.holds(value, bound) ? "must holds" : "MISSED")
                    .orElse("aim not reached");
        }
    }

    private Targets() {}

    /** The table, its head first. */
    static List<List<String>> lines(Results results) {
        List<List<String>> lines = new ArrayList<>();
        lines.add(List.of("target", "must", "aim", "measured", "verdict"));
        all().forEach(target -> lines.add(target.line(results)));
        return lines;
    }

    /** Names of the rows that targets speak of. */
    static List<String> rows() {
        return all().stream()
                .flatMap(target -> Stream.concat(Stream.of(target.figure()), target.divisor().stream()))
                .map(Figure::row)
                .distinct()
                .toList();
    }

    private static List<Target> all() {
        List<Target> all = new ArrayList<>();
        Catalogue.STORED_BATCH_BYTES.forEach(batchBytes -> storedData(all, batchBytes));
        upkeep(all);
        moves(all);
        floors(all);
        return all;
    }

    private static void storedData(List<Target> all, int batchBytes) {
        String crash = new CrashRow(batchBytes, 1).name();
        String largeCrash = new CrashRow(batchBytes, 10).name();
        for (String row : List.of(crash, largeCrash)) {
            all.add(against(row, CrashRow.SERVING, Systems.KAFKA, AT_MOST, 0.5, 0.1));
            all.add(against(row, SlowDisk.READ, Systems.KAFKA, AT_MOST, 0.5, 0.1));
        }
        all.add(growth(crash, largeCrash, SlowDisk.READ, 1.5, 1.1));

        String failover = new FailoverRow(batchBytes, 1, false).name();
        String largeFailover = new FailoverRow(batchBytes, 10, false).name();
        all.add(growth(failover, largeFailover, FailoverRow.FAILOVER, 1.3, 1.05));
        all.add(growth(failover, largeFailover, FailoverRow.RESTORE, 1.3, 1.05));

        String readers = new ColdReadersRow(batchBytes).name();
        all.add(against(readers, ColdReadersRow.P99, Systems.KAFKA, AT_MOST, 0.25, 0.25));
        Figure slowdown = new Figure(readers, Systems.KAGAMI, ColdReadersRow.RATIO);
        all.add(new Target(
                readers + " " + slowdown.name(), AT_MOST, Optional.empty(), 2, "x", slowdown, Optional.empty()));
        all.add(plain(readers, ColdReadersRow.SHARE, AT_LEAST, 85, 97, " %"));
    }

    private static void upkeep(List<Target> all) {
        for (Row row : Catalogue.compactions()) {
            all.add(against(row.name(), CompactionRow.READ, Systems.KAFKA, AT_MOST, 1, 0.3));
        }
        all.add(plain(CommandsLagRow.NAME, CommandsLagRow.RATIO, AT_MOST, 2, 1.2, "x"));
        // Commands that fail early would not disturb the mirror.
        all.add(plain(CommandsLagRow.NAME, CommandsLagRow.FAILED, AT_MOST, 0, 0, ""));
    }

    private static void moves(List<Target> all) {
        String none = MoveRow.NONE.name();
        all.add(against(none, "MB/s", Systems.MM2, AT_LEAST, 2, 3));
        all.add(against(MoveRow.ZSTD.name(), "records/s", Systems.MM2, AT_LEAST, 4, 8));
        all.add(against(none, "CPU s/GiB", Systems.MM2, AT_MOST, 0.35, 0.2));
        all.add(plain(none, "peak RSS MiB", AT_MOST, 512, 512, " MiB"));
        // Either this or the ratio to MirrorMaker must hold.
        for (MoveRow row : List.of(MoveRow.NONE, MoveRow.ZSTD)) {
            all.add(against(row.name(), "MB/s", Systems.BARE, AT_LEAST, 0.85, 0.85));
        }
        all.add(against(MoveRow.WIDE.name(), "MB/s", Systems.MM2, AT_LEAST, 2, 5));
        for (String lag : List.of(MoveWavesRow.FOLLOW, MoveWavesRow.TWO_WAY)) {
            all.add(against(MoveWavesRow.NAME, lag, Systems.MM2, AT_MOST, 0.5, 0.1));
        }
        all.add(plain(MoveWavesRow.NAME, MoveWavesRow.PAUSES, AT_MOST, 1.2, 1, "x"));
    }

    /** The kernel's copies limit these paths, so their bounds are the two ends of what release 0.10.0 reaches. */
    private static void floors(List<Target> all) {
        all.add(against(ClusterCatchUpRow.NAME, "MB/s", Systems.MM2, AT_LEAST, 7, 10));
        String catchUp = "catchup-none-6";
        all.add(against(catchUp, "log MB/s", Systems.FOLLOWER, AT_LEAST, 0.9, 1));
        all.add(against(catchUp, "peak RSS MiB", Systems.FOLLOWER, AT_MOST, 0.25, 0.25));
        String bulk = WarmClusterRow.BULK.name();
        all.add(against(bulk, "MB/s", Systems.KAFKA, AT_LEAST, 1.1, 1.4));
        all.add(against(bulk, "MB/s", Systems.BARE, AT_LEAST, 0.8, 0.8));
        all.add(against(WarmClusterRow.LATENCY.name(), "p50 ms", Systems.KAFKA, AT_MOST, 1, 0.8));
        for (LinkRow link : LinkRow.all()) {
            if (!link.throttled()) {
                all.add(plain(link.name(), LinkRow.SHARE, AT_LEAST, 85, 85, " %"));
            }
        }
    }

    private static Target against(String row, String figure, String other, Side side, double must, double aim) {
        return new Target(
                row + " " + figure + " against " + other,
                side,
                Optional.of(must),
                aim,
                "x",
                new Figure(row, Systems.KAGAMI, figure),
                Optional.of(new Figure(row, other, figure)));
    }

    private static Target growth(String small, String large, String figure, double must, double aim) {
        return new Target(
                large + " " + figure + " against a tenth",
                AT_MOST,
                Optional.of(must),
                aim,
                "x",
                new Figure(large, Systems.KAGAMI, figure),
                Optional.of(new Figure(small, Systems.KAGAMI, figure)));
    }

    private static Target plain(String row, String figure, Side side, double must, double aim, String unit) {
        return new Target(
                row + " " + figure,
                side,
                Optional.of(must),
                aim,
                unit,
                new Figure(row, Systems.KAGAMI, figure),
                Optional.empty());
    }
}
