package io.kagami.it.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What Kagami has to reach on the machine where the others were measured too: the bound that must hold, the one that is aimed at, and
 * what the medians give. A target whose rows were not measured says so.
 */
final class Targets {
    private static final String NONE_6 = "catchup-none-6";
    private static final String NONE_1 = "catchup-none-1";
    private static final String ZSTD_6 = "catchup-zstd-6";
    private static final String SASL_SSL = "catchup-sasl-ssl-6";
    private static final String TINY = "catchup-tiny-6";

    private static final String PRODUCE_16 = "produce-none-all-16k";
    private static final String PRODUCE_128 = "produce-none-all-128k";
    private static final String CONSUME = "consume-none";
    private static final String RAW = "rawfetch-none";
    private static final String PACED = "paced-" + Catalogue.PACED_RATE;
    private static final String LAG_SLOW = "lag-2000";
    private static final String LAG_FAST = "lag-20000";
    private static final String TOPICS = "topics-1000";
    private static final String KILL = "kill-none-6";
    private static final String CONNECTIONS = "connections";
    private static final String START = "start";
    private static final String FEW = "scale-100";
    private static final String SOME = "scale-1000";
    private static final String MANY = "scale-10000";
    private static final String STOP_SOME = "stop-1000";
    private static final String STOP_MANY = "stop-10000";
    private static final String CLUSTER_STOP = "cluster-stop-1000";
    private static final String CLUSTER_HALF = "cluster-scale-5000";
    private static final String CLUSTER_MANY = "cluster-scale-10000";
    private static final String RECORD_FEW = "cluster-record-100";
    private static final String RECORD_MANY = "cluster-record-10000";
    private static final String GROUPS = "groups-10000";

    private static final double LONG_COPY_GIB = 4;
    /** A copy that reaches this share of a plain write is limited by the disk. */
    private static final double DISK_BOUND = 0.9;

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

    /** One line. A value that misses the must still counts as met if the run was {@code diskBound}. */
    record Target(
            String what,
            Side side,
            double must,
            double aim,
            String unit,
            Function<Results, OptionalDouble> value,
            Predicate<Results> diskBound) {
        Target(String what, Side side, double must, double aim, String unit, Function<Results, OptionalDouble> value) {
            this(what, side, must, aim, unit, value, results -> false);
        }

        List<String> line(Results results) {
            OptionalDouble measured = value.apply(results);
            String belowMust = diskBound.test(results) ? "must holds (disk-bound)" : "MISSED";
            String verdict = measured.isEmpty()
                    ? "not measured"
                    : side.holds(measured.getAsDouble(), aim)
                            ? "aim reached"
                            : side.holds(measured.getAsDouble(), must) ? "must holds" : belowMust;
            return List.of(
                    what,
                    side.sign + " " + Report.number(must) + unit,
                    side.sign + " " + Report.number(aim) + unit,
                    measured.isEmpty() ? "-" : Report.number(measured.getAsDouble()) + unit,
                    verdict);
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
        return List.of(
                NONE_6,
                NONE_1,
                ZSTD_6,
                SASL_SSL,
                TINY,
                PushRow.LOCAL.name(),
                PushRow.DISTANT.name(),
                MoveRow.NONE.name(),
                MoveRow.ZSTD.name(),
                MovePauseRow.USUAL.name(),
                PushHolesRow.SPARSE.name(),
                PushHolesRow.TRANSACTIONS.name(),
                VerifyRow.NAME,
                ScrubRow.NAME,
                PRODUCE_16,
                PRODUCE_128,
                CONSUME,
                RAW,
                PACED,
                WarmClusterRow.BULK.name(),
                WarmClusterRow.LATENCY.name(),
                WarmClusterRow.TRANSACTIONS.name(),
                ClusterOutageRow.KILLED.name(),
                ClusterOutageRow.SILENT.name(),
                ConsumeRow.ONCE.name(),
                ClusterCatchUpRow.NAME,
                ClusterSteadyRow.NAME,
                ShareRow.NAME,
                ClusterResumeRow.NAME,
                ForwardRow.NAME,
                CutRow.NAME,
                BucketTransferRow.NAME,
                BucketMemoryRow.NAME,
                BucketPointsRow.NAME,
                BucketChunksRow.NAME,
                BucketSteadyRow.NAME,
                BucketFileRow.NAME,
                BucketFirstRecordRow.NAME,
                BucketHungRow.NAME,
                BucketReadRow.ALL.get(0).name(),
                BucketReadRow.ALL.get(1).name(),
                CLUSTER_HALF,
                CLUSTER_MANY,
                RECORD_FEW,
                RECORD_MANY,
                CLUSTER_STOP,
                LAG_SLOW,
                LAG_FAST,
                TOPICS,
                KILL,
                CONNECTIONS,
                ReconnectRow.NAME,
                SlowProviderRow.NAME,
                START,
                FEW,
                SOME,
                MANY,
                STOP_SOME,
                STOP_MANY,
                GROUPS);
    }

    private static List<Target> all() {
        List<Target> all = new ArrayList<>();
        mirroring(all);
        longCopies(all);
        longLinks(all);
        logins(all);
        pushes(all);
        moves(all);
        forwarding(all);
        cuts(all);
        backup(all);
        brokers(all);
        cluster(all);
        againstRelease(all);

        largeCluster(all);
        sizes(all);
        return all;
    }

    private static void mirroring(List<Target> all) {
        for (String row : List.of(NONE_6, NONE_1)) {
            all.add(times(row + " MB/s against mm2", Side.AT_LEAST, 5, 8, row, "MB/s", Systems.MM2));
        }
        all.add(times(ZSTD_6 + " records/s against mm2", Side.AT_LEAST, 15, 25, ZSTD_6, "records/s", Systems.MM2));
        for (String row : List.of(NONE_6, NONE_1, ZSTD_6)) {
            all.add(times(row + " CPU against mm2", Side.AT_MOST, 1.0 / 8, 1.0 / 20, row, "CPU s/GiB", Systems.MM2));
        }
        for (String row : List.of(NONE_6, NONE_1)) {
            all.add(times(
                    row + " CPU against follower", Side.AT_MOST, 0.7, 0.4, row, "log CPU s/GiB", Systems.FOLLOWER));
        }
        for (String row : List.of("produce-tls-all-128k", "consume-tls")) {
            all.add(times(row + " MB/s against kafka", Side.AT_LEAST, 1, 1.5, row, "MB/s", Systems.KAFKA));
        }
        all.add(plain("cost of 10,000 ACLs", Side.AT_MOST, 5, 5, " %", AclRow.NAME, "cost %"));
        all.add(plain("deviation from a byte quota", Side.AT_MOST, 10, 10, " %", QuotaRow.NAME, "deviation %"));
        all.add(times(SASL_SSL + " MB/s against mm2", Side.AT_LEAST, 4, 8, SASL_SSL, "MB/s", Systems.MM2));
        all.add(times(
                SASL_SSL + " CPU against mm2", Side.AT_MOST, 1.0 / 8, 1.0 / 8, SASL_SSL, "CPU s/GiB", Systems.MM2));
        all.add(plain(SASL_SSL + " peak RSS", Side.AT_MOST, 384, 384, " MiB", SASL_SSL, "peak RSS MiB"));
        all.add(plain(LAG_SLOW + " p50 over source", Side.AT_MOST, 3, 1, " ms", LAG_SLOW, "over source p50 ms"));
        all.add(plain(LAG_SLOW + " p99 over source", Side.AT_MOST, 50, 10, " ms", LAG_SLOW, "over source p99 ms"));
        all.add(plain(LAG_FAST + " p99 against source", Side.AT_MOST, 2, 1.2, "x", LAG_FAST, "times source p99"));
        all.add(new Target(
                LAG_FAST + " growth over source",
                Side.AT_MOST,
                5,
                1,
                " ms",
                results -> combine(
                        median(results, LAG_FAST, Systems.KAGAMI, "mirror growth ms"),
                        median(results, LAG_FAST, Systems.KAGAMI, "source growth ms"),
                        (mirror, source) -> mirror - source)));
        all.add(plain(TOPICS + " start to first record", Side.AT_MOST, 5, 2, " s", TOPICS, "first record s"));
        all.add(plain(TOPICS + " idle CPU of a core", Side.AT_MOST, 5, 1, " %", TOPICS, "idle CPU %"));
        all.add(new Target("peak RSS at catch-up", Side.AT_MOST, 512, 256, " MiB", Targets::largestResident));
        for (String what : List.of("duplicate", "missing", "shifted")) {
            all.add(plain("kill -9: " + what + " batches", Side.AT_MOST, 0, 0, "", KILL, what + " batches"));
        }
        all.add(plain("kill -9: next new record", Side.AT_MOST, 5, 2, " s", KILL, "outage s"));
    }

    private static void longCopies(List<Target> all) {
        for (String row : List.of(NONE_6, NONE_1, TINY)) {
            String what = row + " at 4 GiB";
            Target write = times(what + " against write", Side.AT_LEAST, 0, DISK_BOUND, row, "log MB/s", Systems.WRITE);
            Target follower =
                    times(what + " against follower", Side.AT_LEAST, 1.5, 3, row, "log MB/s", Systems.FOLLOWER);
            Target resident = plain(what + " peak RSS", Side.AT_MOST, 384, 256, " MiB", row, "peak RSS MiB");
            all.add(ofLongCopy(
                    row, follower, results -> write.value().apply(results).orElse(0) >= DISK_BOUND));
            all.add(ofLongCopy(row, write, results -> false));
            all.add(ofLongCopy(row, resident, results -> false));
        }
    }

    /** A run with a smaller topic counts as not measured. */
    private static Target ofLongCopy(String row, Target target, Predicate<Results> diskBound) {
        return new Target(
                target.what(),
                target.side(),
                target.must(),
                target.aim(),
                target.unit(),
                results -> median(results, row, Systems.KAGAMI, "log GiB").orElse(0) >= LONG_COPY_GIB
                        ? target.value().apply(results)
                        : OptionalDouble.empty(),
                diskBound);
    }

    private static void longLinks(List<Target> all) {
        for (LinkRow link : LinkRow.all()) {
            String row = link.name();
            if (!link.throttled()) {
                all.add(plain(row + " share of the link", Side.AT_LEAST, 85, 97, " %", row, LinkRow.SHARE));
                all.add(plain(row + " bytes per byte stored", Side.AT_MOST, 1.05, 1.01, "", row, LinkRow.OVERHEAD));
            }
            if (link.measuresLag()) {
                double aim = 2.0 * link.link().roundTripMs() + 100;
                all.add(plain(row + " caught-up lag p99", Side.AT_MOST, 3000, aim, " ms", row, LagProbe.P99));
            }
            all.add(plain(row + " peak RSS", Side.AT_MOST, 384, 256, " MiB", row, "peak RSS MiB"));
        }
    }

    private static void pushes(List<Target> all) {
        String local = PushRow.LOCAL.name();
        all.add(times(local + " MB/s against mm2", Side.AT_LEAST, 2, 5, local, "MB/s", Systems.MM2));
        String distant = PushRow.DISTANT.name();
        all.add(plain(distant + " share of the link", Side.AT_LEAST, 70, 70, " %", distant, LinkRow.SHARE));
        for (PushRow row : PushRow.ALL) {
            all.add(plain(row.name() + " peak RSS", Side.AT_MOST, 384, 384, " MiB", row.name(), "peak RSS MiB"));
        }
    }

    private static void moves(List<Target> all) {
        String none = MoveRow.NONE.name();
        String zstd = MoveRow.ZSTD.name();
        String pause = MovePauseRow.USUAL.name();
        String large = MovePauseRow.LARGE.name();
        for (PushHolesRow row : List.of(PushHolesRow.SPARSE, PushHolesRow.TRANSACTIONS)) {
            boolean sparse = row.equals(PushHolesRow.SPARSE);
            all.add(times(
                    row.name() + " against the baseline",
                    Side.AT_LEAST,
                    sparse ? 5 : 1,
                    sparse ? 20 : 3,
                    row.name(),
                    row.figure(),
                    Systems.BASELINE));
        }
        all.add(times(none + " MB/s against mm2", Side.AT_LEAST, 1.5, 3, none, "MB/s", Systems.MM2));
        all.add(times(zstd + " records/s against mm2", Side.AT_LEAST, 3, 8, zstd, "records/s", Systems.MM2));
        all.add(times(none + " CPU against mm2", Side.AT_MOST, 0.4, 0.2, none, "CPU s/GiB", Systems.MM2));
        for (String row : List.of(none, large)) {
            all.add(plain(row + " peak RSS", Side.AT_MOST, 512, 300, " MiB", row, "peak RSS MiB"));
        }
        all.add(times(
                pause + " against the baseline", Side.AT_MOST, 0.3, 0.1, pause, MovePauseRow.PAUSE, Systems.BASELINE));
        all.add(new Target(
                large + " against a tenth of the data",
                Side.AT_MOST,
                1.3,
                1.05,
                "x",
                results -> combine(
                        median(results, large, Systems.KAGAMI, MovePauseRow.PAUSE),
                        median(results, MovePauseRow.SMALL.name(), Systems.KAGAMI, MovePauseRow.PAUSE),
                        (more, less) -> more / less)));
    }

    private static void forwarding(List<Target> all) {
        String row = ForwardRow.NAME;
        all.add(plain(row + " MB/s against direct", Side.AT_LEAST, 0.5, 0.5, "x", row, ForwardRow.RATIO));
        all.add(plain(row + " peak RSS of a node", Side.AT_MOST, 384, 384, " MiB", row, Trio.NODE_RSS));
        all.add(plain(row + " longest gap in the drain", Side.AT_MOST, 5, 2, " s", row, ForwardRow.GAP));
    }

    private static void cuts(List<Target> all) {
        String row = CutRow.NAME;
        all.add(plain(row + " age of the cut, p99", Side.AT_MOST, 3, 1, " s", row, CutRow.AGE));
        all.add(plain(row + " CPU against no cut", Side.AT_MOST, 1.25, 1.25, "x", row, CutRow.CPU));
        all.add(plain(row + " heap growth while paused", Side.AT_MOST, 96, 64, " MiB", row, CutRow.GROWTH));
    }

    private static void backup(List<Target> all) {
        String transfer = BucketTransferRow.NAME;
        all.add(plain("upload against the SDK", Side.AT_LEAST, 0.7, 0.95, "x", transfer, BucketTransferRow.UPLOAD));
        all.add(plain("recovery against the SDK", Side.AT_LEAST, 0.6, 0.9, "x", transfer, BucketTransferRow.RECOVERY));
        for (String row : List.of(transfer, BucketMemoryRow.NAME)) {
            all.add(plain(row + " peak RSS of a node", Side.AT_MOST, 512, 384, " MiB", row, Trio.NODE_RSS));
        }
        String points = BucketPointsRow.NAME;
        all.add(plain("age of the last complete point, p99", Side.AT_MOST, 60, 35, " s", points, BucketPointsRow.AGE));
        all.add(new Target(
                "PUTs an hour",
                Side.AT_MOST,
                2_000,
                1_200,
                "",
                results -> combine(
                        median(results, points, Systems.KAGAMI, BucketPointsRow.PUTS),
                        median(results, BucketChunksRow.NAME, Systems.KAGAMI, BucketChunksRow.PUTS),
                        Double::sum)));
        String steady = BucketSteadyRow.NAME;
        all.add(plain(steady + " CPU against no bucket", Side.AT_MOST, 1.2, 1.05, "x", steady, BucketSteadyRow.RATIO));
        for (Row row : BucketReadRow.ALL) {
            all.add(plain(
                    row.name() + " against the SDK", Side.AT_LEAST, 0.7, 0.95, "x", row.name(), BucketReadRow.RATIO));
            all.add(plain(
                    row.name() + " peak RSS of a node", Side.AT_MOST, 512, 384, " MiB", row.name(), Trio.NODE_RSS));
        }
        String file = BucketFileRow.NAME;
        all.add(times(file + " MB/s against kafka", Side.AT_LEAST, 1, 2, file, "MB/s", Systems.KAFKA));
        String first = BucketFirstRecordRow.NAME;
        all.add(plain(first + " with tenfold data", Side.AT_MOST, 1.3, 1.05, "x", first, BucketFirstRecordRow.RATIO));
        String hung = BucketHungRow.NAME;
        all.add(plain(hung + " p99 against no readers", Side.AT_MOST, 1.5, 1.1, "x", hung, BucketHungRow.RATIO));
    }

    private static void brokers(List<Target> all) {
        for (String row : List.of(PRODUCE_16, PRODUCE_128)) {
            all.add(times(row + " MB/s against kafka", Side.AT_LEAST, 1, 1.3, row, "MB/s", Systems.KAFKA));
            all.add(times(row + " CPU against kafka", Side.AT_MOST, 0.9, 0.6, row, "broker CPU s/GiB", Systems.KAFKA));
        }
        for (String row : List.of(CONSUME, ConsumeRow.ONCE.name())) {
            all.add(times(row + " MB/s against kafka", Side.AT_LEAST, 1, 1.2, row, "MB/s", Systems.KAFKA));
            all.add(times(row + " CPU against kafka", Side.AT_MOST, 1, 0.6, row, "broker CPU s/GiB", Systems.KAFKA));
        }
        all.add(times(RAW + " MB/s against kafka", Side.AT_LEAST, 1, 1, RAW, "MB/s", Systems.KAFKA));
        // the aim alone speaks of the kernel's own speed
        all.add(times(RAW + " MB/s against sendfile", Side.AT_LEAST, 0, 0.8, RAW, "MB/s", Systems.SENDFILE));
        for (String percentile : List.of("p50", "p99")) {
            all.add(times(
                    PACED + " " + percentile + " against kafka",
                    Side.AT_MOST,
                    1.1,
                    0.8,
                    PACED,
                    "broker since send " + percentile + " ms",
                    Systems.KAFKA));
        }
    }

    private static void cluster(List<Target> all) {
        String row = WarmClusterRow.BULK.name();
        all.add(times(row + " MB/s against kafka", Side.AT_LEAST, 2.2, 4, row, "MB/s", Systems.KAFKA));
        all.add(times(row + " MB/s against bare", Side.AT_LEAST, 0.75, 0.9, row, "MB/s", Systems.BARE));
        all.add(times(row + " CPU against kafka", Side.AT_MOST, 0.9, 0.5, row, "broker CPU s/GiB", Systems.KAFKA));
        all.add(times(row + " RSS against kafka", Side.AT_MOST, 0.5, 0.25, row, "peak RSS MiB", Systems.KAFKA));
        String latency = WarmClusterRow.LATENCY.name();
        for (String figure : List.of("p50 ms", "p99 ms")) {
            all.add(times(
                    latency + " " + figure + " against kafka",
                    Side.AT_MOST,
                    0.5,
                    0.25,
                    latency,
                    figure,
                    Systems.KAFKA));
        }
        String small = WarmClusterRow.TRANSACTIONS.name();
        all.add(times(small + " against kafka", Side.AT_LEAST, 5, 10, small, WarmClusterRow.COMMITS, Systems.KAFKA));
        String silence = ClusterOutageRow.SILENT.name();
        all.add(times(
                silence + " against kafka", Side.AT_MOST, 0.7, 0.3, silence, ClusterOutageRow.OUTAGE, Systems.KAFKA));
        String outage = ClusterOutageRow.KILLED.name();
        all.add(times(
                outage + " against kafka", Side.AT_MOST, 0.3, 0.1, outage, ClusterOutageRow.OUTAGE, Systems.KAFKA));
        String share = ShareRow.NAME;
        all.add(times(share + " MB/s against kafka", Side.AT_LEAST, 1, 2, share, "MB/s", Systems.KAFKA));
        all.add(times(share + " CPU against kafka", Side.AT_MOST, 1, 1, share, "broker CPU s/GiB", Systems.KAFKA));
        all.add(plain(share + " peak RSS of a node", Side.AT_MOST, 384, 384, " MiB", share, Trio.NODE_RSS));
        String steady = ClusterSteadyRow.NAME;
        all.add(plain(
                steady + " CPU against the source", Side.AT_MOST, 0.5, 0.15, "x", steady, ClusterSteadyRow.RATIO));
        String catchUp = ClusterCatchUpRow.NAME;
        all.add(times(catchUp + " MB/s against mm2", Side.AT_LEAST, 3, 6, catchUp, "MB/s", Systems.MM2));
        all.add(times(catchUp + " against write", Side.AT_LEAST, 0, DISK_BOUND, catchUp, "log MB/s", Systems.WRITE));
        all.add(plain(catchUp + " peak RSS of a node", Side.AT_MOST, 384, 384, " MiB", catchUp, Trio.NODE_RSS));
        String resume = ClusterResumeRow.NAME;
        all.add(plain(resume + " after a kill", Side.AT_MOST, 10, 10, " s", resume, ClusterResumeRow.RESUMED));
        all.add(plain(
                CLUSTER_STOP + " all written to", Side.AT_MOST, 10, 10, " s", CLUSTER_STOP, "written to after s"));
    }

    /** The baseline of these is release 0.9.0. */
    private static void againstRelease(List<Target> all) {
        String bulk = WarmClusterRow.BULK.name();
        all.add(times(
                bulk + " CPU against baseline", Side.AT_MOST, 0.85, 0.6, bulk, "broker CPU s/GiB", Systems.BASELINE));
        all.add(times(
                "kill -9: next new record against baseline",
                Side.AT_MOST,
                0.6,
                0.3,
                KILL,
                "outage s",
                Systems.BASELINE));
    }

    private static void largeCluster(List<Target> all) {
        String row = CLUSTER_MANY;
        all.add(times(
                row + " mirrored against kafka", Side.AT_MOST, 0.4, 0.2, row, ClusterScaleRow.FILLED, Systems.KAFKA));
        all.add(new Target(
                row + " failover against kafka",
                Side.AT_MOST,
                0.09,
                0.05,
                "x",
                results -> combine(
                        median(results, row, Systems.KAGAMI, ClusterScaleRow.FAILOVER),
                        median(results, row, Systems.KAFKA, ClusterScaleRow.FILLED),
                        (ours, theirs) -> ours / theirs)));
        all.add(growth("mirroring CPU", 2.1, 1.7, CLUSTER_HALF, row, ClusterScaleRow.FILL_CPU));
        all.add(growth("failover CPU", 2.1, 1.7, CLUSTER_HALF, row, ClusterScaleRow.FAILOVER_CPU));
        all.add(times(
                row + " idle CPU against kafka",
                Side.AT_MOST,
                0.25,
                0.05,
                row,
                ClusterScaleRow.IDLE_CPU,
                Systems.KAFKA));
        all.add(times(row + " RSS against kafka", Side.AT_MOST, 0.75, 0.4, row, Trio.NODE_RSS, Systems.KAFKA));
        all.add(growth("CPU", 1.5, 1.1, RECORD_FEW, RECORD_MANY, ClusterRecordRow.CPU));
    }

    private static void logins(List<Target> all) {
        String row = ReconnectRow.NAME;
        all.add(times(row + " against kafka", Side.AT_MOST, 1, 0.5, row, ReconnectRow.WARM, Systems.KAFKA));
        // A standby has served few logins before a failover.
        all.add(new Target(
                row + " cold against warm kafka",
                Side.AT_MOST,
                1,
                0.5,
                "x",
                results -> combine(
                        median(results, row, Systems.KAGAMI, ReconnectRow.COLD),
                        median(results, row, Systems.KAFKA, ReconnectRow.WARM),
                        (ours, theirs) -> ours / theirs)));
        int clients = SlowProviderRow.CLIENTS;
        all.add(plain(
                "logins with a slow provider",
                Side.AT_LEAST,
                clients,
                clients,
                "",
                SlowProviderRow.NAME,
                SlowProviderRow.LOGGED_IN));
    }

    private static Target growth(String what, double must, double aim, String small, String large, String figure) {
        return new Target(
                large + " " + what + " against " + small,
                Side.AT_MOST,
                must,
                aim,
                "x",
                results -> combine(
                        median(results, large, Systems.KAGAMI, figure),
                        median(results, small, Systems.KAGAMI, figure),
                        (more, less) -> more / less));
    }

    private static void sizes(List<Target> all) {
        all.add(plain("verify against catch-up", Side.AT_LEAST, 0.5, 1, "x", VerifyRow.NAME, VerifyRow.SPEED));
        all.add(plain("catch-up beside a scrub", Side.AT_LEAST, 0.95, 0.98, "x", ScrubRow.NAME, ScrubRow.CATCH_UP));
        all.add(plain("produce beside a scrub", Side.AT_LEAST, 0.95, 0.98, "x", ScrubRow.NAME, ScrubRow.PRODUCE));
        all.add(plain("connections open in 256 MiB", Side.AT_LEAST, 2500, 2500, "", CONNECTIONS, "open"));
        all.add(plain("start of an empty broker", Side.AT_MOST, 1.5, 0.8, " s", START, "serving after s"));
        all.add(plain("RSS of an idle broker", Side.AT_MOST, 250, 150, " MiB", START, "idle RSS MiB"));
        // the slope from 1,000 to 10,000 over the slope from 100 to 1,000: 1 is linear
        for (String figure : List.of("RSS MiB", "all mirrored s")) {
            all.add(new Target(
                    "growth of " + figure + " is linear",
                    Side.AT_MOST,
                    1.5,
                    1.1,
                    "x",
                    results -> bend(results, figure)));
        }
        all.add(new Target(
                "idle CPU, 10,000 less 100 partitions",
                Side.AT_MOST,
                2,
                0.5,
                " %",
                results -> combine(
                        median(results, MANY, Systems.KAGAMI, "idle CPU %"),
                        median(results, FEW, Systems.KAGAMI, "idle CPU %"),
                        (many, few) -> many - few)));
        all.add(plain(STOP_SOME + " all written to", Side.AT_MOST, 10, 5, " s", STOP_SOME, "written to after s"));
        // one for the command, one for each 5,000 leader epochs, and few for what comes late
        all.add(plain(STOP_MANY + " records of metadata", Side.AT_MOST, 20, 8, "", STOP_MANY, "metadata records"));
        all.add(plain(GROUPS + " one sync", Side.AT_MOST, 10, 3, " s", GROUPS, "synced after s"));
        all.add(plain(
                GROUPS + " longest record delay", Side.AT_MOST, 1000, 250, " ms", GROUPS, "longest record delay ms"));
    }

    private static Target times(
            String what, Side side, double must, double aim, String row, String figure, String other) {
        return new Target(
                what,
                side,
                must,
                aim,
                "x",
                results -> combine(
                        median(results, row, Systems.KAGAMI, figure),
                        median(results, row, other, figure),
                        (ours, theirs) -> ours / theirs));
    }

    private static Target plain(
            String what, Side side, double must, double aim, String unit, String row, String figure) {
        return new Target(what, side, must, aim, unit, results -> median(results, row, Systems.KAGAMI, figure));
    }

    private static OptionalDouble median(Results results, String row, String system, String figure) {
        return results.spread(row, system, figure)
                .map(spread -> OptionalDouble.of(spread.median()))
                .orElse(OptionalDouble.empty());
    }

    private interface Combination {
        double of(double left, double right);
    }

    private static OptionalDouble combine(OptionalDouble left, OptionalDouble right, Combination how) {
        return left.isPresent() && right.isPresent()
                ? OptionalDouble.of(how.of(left.getAsDouble(), right.getAsDouble()))
                : OptionalDouble.empty();
    }

    /** Over all catch-ups: the target holds for every one of them. */
    private static OptionalDouble largestResident(Results results) {
        return results.rows().stream()
                .filter(row -> row.startsWith("catchup-"))
                .map(row -> median(results, row, Systems.KAGAMI, "peak RSS MiB"))
                .filter(OptionalDouble::isPresent)
                .mapToDouble(OptionalDouble::getAsDouble)
                .max();
    }

    private static OptionalDouble bend(Results results, String figure) {
        OptionalDouble few = median(results, FEW, Systems.KAGAMI, figure);
        OptionalDouble some = median(results, SOME, Systems.KAGAMI, figure);
        OptionalDouble many = median(results, MANY, Systems.KAGAMI, figure);
        OptionalDouble early = combine(some, few, (s, f) -> (s - f) / 900);
        OptionalDouble late = combine(many, some, (m, s) -> (m - s) / 9000);
        return combine(late, early, (l, e) -> l / e);
    }
}
