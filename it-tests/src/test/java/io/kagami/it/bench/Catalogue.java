package io.kagami.it.bench;

import java.util.ArrayList;
import java.util.List;

/** All rows, in the order in which they are measured. */
final class Catalogue {
    /** Records a second of the load for which targets speak of a broker's latency. */
    static final int PACED_RATE = 2_000;

    static final List<Integer> STORED_BATCH_BYTES = List.of(1_000, 16_000);

    private static final int FAST_RATE = 20_000;
    private static final List<String> CODECS = List.of("none", "lz4", "zstd");

    private Catalogue() {}

    static List<Row> all() {
        List<Row> rows = new ArrayList<>();
        for (String codec : CODECS) {
            rows.add(new CatchUpRow(codec, 6, CatchUpRow.Variant.PLAIN));
            rows.add(new CatchUpRow(codec, 1, CatchUpRow.Variant.PLAIN));
        }
        rows.add(new CatchUpRow("none", 6, CatchUpRow.Variant.SASL_SSL));
        rows.add(new CatchUpRow("none", 6, CatchUpRow.Variant.TINY_BATCHES));

        rows.addAll(LinkRow.all());
        rows.addAll(PushRow.ALL);
        rows.addAll(List.of(PushHolesRow.SPARSE, PushHolesRow.TRANSACTIONS));
        rows.addAll(List.of(MoveRow.NONE, MoveRow.ZSTD, MoveRow.WIDE, new MoveWavesRow()));
        rows.add(new VerifyRow());
        rows.add(new ScrubRow());
        rows.add(new KillRow());
        rows.add(new LagRow(PACED_RATE));
        rows.add(new LagRow(FAST_RATE));
        rows.add(new CutRow());
        rows.add(new ScaleRow(1_000, false));
        for (String codec : List.of("none", "lz4")) {
            for (String acks : List.of("all", "1")) {
                rows.add(new ProduceRow(codec, acks, 16 * 1024, false));
                rows.add(new ProduceRow(codec, acks, Pair.LARGE_BATCH, false));
            }
            rows.add(new ConsumeRow(codec, false, false));
            rows.add(new RawFetchRow(codec));
        }
        rows.add(new ProduceRow("none", "all", Pair.LARGE_BATCH, true));
        rows.add(ConsumeRow.ONCE);
        rows.add(new ConsumeRow("none", true, false));
        rows.add(new QuotaRow());
        rows.add(new AclRow());
        rows.add(new PacedRow(PACED_RATE));
        rows.add(new PacedRow(FAST_RATE));
        rows.addAll(WarmClusterRow.ALL);
        rows.addAll(List.of(ClusterOutageRow.KILLED, ClusterOutageRow.SILENT));
        rows.add(new ClusterCatchUpRow());
        rows.add(new ClusterSteadyRow());
        rows.add(new ShareRow());
        rows.add(new ClusterResumeRow());
        rows.add(new ForwardRow());
        rows.add(new StopRow(1_000, true));
        rows.add(new ClusterScaleRow(5_000));
        rows.add(new ClusterScaleRow(10_000));
        rows.add(new ClusterRecordRow(100));
        rows.add(new ClusterRecordRow(10_000));
        rows.add(new BucketTransferRow());
        rows.add(new BucketMemoryRow());
        rows.add(new BucketPointsRow());
        rows.add(new BucketChunksRow());
        rows.add(new BucketSteadyRow());
        rows.addAll(BucketReadRow.ALL);
        rows.add(new BucketFileRow());
        rows.add(new BucketFirstRecordRow());
        rows.add(new BucketHungRow());
        rows.add(new ConnectionsRow());
        rows.add(new ReconnectRow());
        rows.add(new SlowProviderRow());
        rows.add(new StartRow());
        for (int partitions : List.of(100, 1_000, 10_000)) {
            rows.add(new ScaleRow(partitions, true));
        }
        rows.add(new StopRow(1_000, false));
        rows.add(new StopRow(10_000, false));
        rows.add(new GroupsRow(10_000));
        rows.add(new ReloadRow(1_000_000));
        STORED_BATCH_BYTES.forEach(batchBytes -> rows.addAll(stored(batchBytes)));
        rows.addAll(compactions());
        rows.add(new CommandsLagRow());
        return rows;
    }

    /** The failovers come first, because the other rows can fail their standby over and need not copy the logs again. */
    private static List<Row> stored(int batchBytes) {
        return List.of(
                new FailoverRow(batchBytes, 1, false),
                new FailoverRow(batchBytes, 10, false),
                new FailoverRow(batchBytes, 1, true),
                new FailoverRow(batchBytes, 10, true),
                new CrashRow(batchBytes, 1),
                new CrashRow(batchBytes, 10),
                new ColdReadersRow(batchBytes));
    }

    static List<Row> compactions() {
        return List.of(
                new CompactionRow(GeneratedLogs.Keys.DISTINCT, 1),
                new CompactionRow(GeneratedLogs.Keys.DISTINCT, 10),
                new CompactionRow(GeneratedLogs.Keys.UPDATED, 10));
    }

    /** @throws IllegalArgumentException when a name of {@code --rows} is the beginning of no row's name */
    static List<Row> choose(Options options) {
        List<Row> chosen = new ArrayList<>();
        for (String wanted : options.rows()) {
            List<Row> matching = matching(wanted);
            if (matching.isEmpty()) {
                throw new IllegalArgumentException("no row's name begins with " + wanted + "; --list prints them");
            }
            matching.stream().filter(row -> !chosen.contains(row)).forEach(chosen::add);
        }
        chosen.removeIf(
                row -> !options.codecs().isEmpty() && row.traits().stream().noneMatch(options.codecs()::contains));
        chosen.removeIf(row ->
                !options.partitions().isEmpty() && row.traits().stream().noneMatch(options.partitions()::contains));
        return chosen;
    }

    /** The exact name of a row selects only that row, even if it is the beginning of another row's name. */
    private static List<Row> matching(String wanted) {
        List<Row> all = all();
        List<String> ofTargets = Targets.rows();
        boolean exact = all.stream().anyMatch(row -> row.name().equals(wanted));
        return all.stream()
                .filter(row -> switch (wanted) {
                    case "all" -> true;
                    case "targets" -> ofTargets.contains(row.name());
                    default -> exact ? row.name().equals(wanted) : row.name().startsWith(wanted);
                })
                .toList();
    }
}
