package io.kagami.it.bench;

import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CutStatus;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A consistent failover that removes a transaction from the end of every partition, and the restore after a drill's writes. Both begin cold, on a
 * slow disk. After each, a Java consumer must get the source's records.
 *
 * @param times the multiple of {@code --stored}
 * @param killed whether the node is killed during the failover, which must then finish without a further command
 */
record FailoverRow(int batchBytes, int times, boolean killed) implements Row {
    static final String FAILOVER = "failover s";
    static final String RESTORE = "restore s";

    @Override
    public String name() {
        return GeneratedLogs.rowName(batchBytes, (killed ? "killed-" : "failover-") + times + "x");
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return !killed;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        GeneratedLogs logs = GeneratedLogs.of(lab.options(), batchBytes, times);
        Shelves shelves = new Shelves(lab, logs, Map.of(), name() + "-" + run);
        Map<String, Double> figures = new LinkedHashMap<>();
        try (SlowDisk disk = SlowDisk.of(lab.options().dir());
                StoredBroker source = shelves.kafka();
                StoredBroker standby = shelves.standby(system, source)) {
            shelves.take(system);
            standby.startCold(disk);
            figures.put("stored MB", standby.logBytes() / 1e6);
            Drill drill = new Drill(shelves, disk, source, standby, figures);
            LogTails tails = new LogTails(source.ends(), logs.valueBytes());

            List<String> atCut = drill.mirrorTransaction(tails);
            drill.freezeCut();
            List<String> beyondCut = drill.mirrorTransaction(tails);
            source.stop();
            drill.failOver(killed);
            tails.require(standby, atCut, "after the failover");

            tails.write(standby);
            source.start();
            drill.restore();
            tails.require(standby, beyondCut, "after the restore");
            drill.removeKeptRanges();
        }
        shelves.returnStandby(system);
        return figures;
    }

    private record Drill(
            Shelves shelves, SlowDisk disk, StoredBroker source, StoredBroker standby, Map<String, Double> figures) {
        /** Returns what a consumer of the source then reads. */
        List<String> mirrorTransaction(LogTails tails) {
            List<String> records = tails.commitTransaction(source);
            long[] ends = source.ends();
            standby.await("the transaction is mirrored", () -> Arrays.equals(standby.ends(), ends));
            return records;
        }

        /** Waits until the cut has all that the source has committed. Later transactions lack their record in the paused topic. */
        void freezeCut() {
            long began = System.nanoTime();
            try (Operator operator = new Operator(standby.bootstrap())) {
                standby.await("the cut has the transaction", () -> {
                    double waitedMs = Wait.secondsSince(began) * 1e3;
                    CutStatus cut =
                            operator.describe(KagamiServer.MIRROR).health().cut();
                    return cut != null && cut.isProven() && cut.ageMs() < waitedMs;
                });
                operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, KagamiServer.MIRROR, GeneratedLogs.OTHER_TOPIC);
            }
        }

        void failOver(boolean killed) throws IOException {
            int receipts = receipts().size();
            long bytes = standby.logBytes();
            PageCache.evict(standby.data());
            SlowDisk.Reads before = disk.reads();
            long began = System.nanoTime();
            try (Child command =
                    shelves.mirrors(standby, "failover", "--topics", "all", "--consistent", "--force", "--yes")) {
                if (killed) {
                    standby.await("a log is truncated", () -> {
                        command.requireAlive();
                        return standby.logBytes() < bytes;
                    });
                    standby.kill();
                    command.kill();
                    figures.put("killed after s", Wait.secondsSince(began));
                    double startSeconds = standby.startCold(disk);
                    long served = System.nanoTime();
                    standby.await(
                            "the failover has its receipt", () -> receipts().size() > receipts);
                    figures.put(CrashRow.SERVING, startSeconds);
                    figures.put("finished after the start s", startSeconds + Wait.secondsSince(served));
                } else {
                    command.awaitSuccess(standby.patience());
                    figures.put(FAILOVER, Wait.secondsSince(began));
                }
            }
            disk.reads().since(before).putInto(figures, "failover ");
            if (receipts().stream().anyMatch(receipt -> receipt.get("cut") == null)) {
                throw new IllegalStateException("the failover has missed the cut: " + receipts());
            }
        }

        void restore() throws IOException {
            PageCache.evict(standby.data());
            SlowDisk.Reads before = disk.reads();
            long began = System.nanoTime();
            try (Child command = shelves.mirrors(standby, "restore", "--topics", "all", "--yes")) {
                command.awaitSuccess(standby.patience());
            }
            figures.put(RESTORE, Wait.secondsSince(began));
            disk.reads().since(before).putInto(figures, "restore ");
        }

        /** Each range is a further log, which would slow the later runs. */
        void removeKeptRanges() throws IOException {
            try (Child command = shelves.mirrors(standby, "accept", "--topics", "all", "--yes")) {
                command.awaitSuccess(standby.patience());
            }
        }

        private List<Map<String, Object>> receipts() {
            try (Operator operator = new Operator(standby.bootstrap())) {
                return operator.receipts(GeneratedLogs.TOPIC);
            }
        }
    }
}
