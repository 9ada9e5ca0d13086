package io.kagami.it.bench;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.it.support.PreparedLogs;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * How fast a push gets through offsets without a record: the gaps of a compacted topic, until the target's cleaner has removed their fillers, or
 * the markers of one-record transactions. The baseline is measured for at most the time of {@code --box}.
 *
 * @param perMiB the records of a partition for each MiB of {@code --size}
 */
record PushHolesRow(String name, String figure, int partitions, double perMiB) implements Row {
    /** By default 10^8 holes, in partitions that the baseline accepts. */
    static final PushHolesRow SPARSE = new PushHolesRow("push-sparse-12", "holes/s", 12, 2.04);

    static final PushHolesRow TRANSACTIONS = new PushHolesRow("push-tiny-transactions-100", "transactions/s", 100, 0.5);

    private static final int STEP = 1_000;
    private static final int WARM_UPS = 3;
    private static final String MIRROR = "bench";
    private static final Duration PATIENCE = Duration.ofMinutes(10);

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
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        if (equals(TRANSACTIONS) && lab.needsWarmUp(name)) {
            // A cold target takes four times the CPU.
            for (int i = 0; i < WARM_UPS; i++) {
                push(system, 0, lab);
            }
        }
        return push(system, run, lab);
    }

    private Map<String, Double> push(String system, int run, Lab lab) throws Exception {
        try (KagamiServer server =
                        KagamiServer.start(system, lab.dir(system), lab.options(), name + "-" + run, Map.of());
                Operator operator = new Operator(server.bootstrap());
                RawClient client = new RawClient(lab.source().port(1))) {
            prepare(lab);
            operator.create(MIRROR, lab.sourceBootstrap());
            operator.done(PrivateApi.START_MIRROR_TOPICS, MIRROR, name);
            Eventually.mirrored(PATIENCE, lab.sourceBootstrap(), server.bootstrap(), List.of(name));
            operator.done(PrivateApi.STOP_MIRROR_TOPICS, MIRROR, name, "drain");
            clear(lab);
            Machine.settle();
            operator.done(PrivateApi.PUSH_MIRROR_TOPICS, MIRROR, name);
            long began = System.nanoTime();
            long before = client.count(name, partitions);
            double cpu = ProcessUse.cpuSeconds(lab.source().process(1).pid());
            Wait.until(
                    "the push has caught up",
                    PATIENCE,
                    Duration.ofMillis(250),
                    () -> isPushed(operator)
                            || (system.equals(Systems.BASELINE)
                                    && Wait.secondsSince(began) > lab.options().boxSeconds()));
            double seconds = Wait.secondsSince(began);
            double offsets = (double) (client.count(name, partitions) - before);
            return Map.of(
                    figure,
                    offsets * (equals(SPARSE) ? 1 - 1.0 / STEP : 0.5) / seconds,
                    "measured s",
                    seconds,
                    "target CPU s",
                    ProcessUse.cpuSeconds(lab.source().process(1).pid()) - cpu,
                    "peak RSS MiB",
                    ProcessUse.peakMiB(server.pid()));
        } finally {
            clear(lab);
        }
    }

    private static boolean isPushed(Operator operator) {
        return operator.describe(MIRROR).pushes().get(0).partitions().stream()
                .allMatch(partition -> partition.lag() == 0 && partition.notes().isEmpty());
    }

    private void prepare(Lab lab) throws Exception {
        clear(lab);
        long records = Math.max(2, Math.round(perMiB * lab.options().sizeMiB()));
        for (int partition = 0; partition < partitions; partition++) {
            Path directory = lab.source().dataOf(1).resolve(name + "-" + partition);
            if (equals(SPARSE)) {
                PreparedLogs.sparse(directory, 0, records, STEP);
            } else {
                PreparedLogs.transactions(directory, records);
            }
        }
        Payloads.create(
                lab.sourceBootstrap(),
                new NewTopic(name, Lab.onNodeOne(partitions))
                        .configs(Map.of("cleanup.policy", equals(SPARSE) ? "compact" : "delete")));
    }

    private void clear(Lab lab) throws Exception {
        WarmMirrorMaker.deleteCopy(lab.sourceBootstrap(), name);
        Path data = lab.source().dataOf(1);
        Wait.until(
                "the target has removed its copy",
                PATIENCE,
                Duration.ofMillis(20),
                () -> Directories.beginning(data, name + "-") == 0);
    }
}
