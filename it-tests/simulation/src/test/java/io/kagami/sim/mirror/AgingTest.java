package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.LiveHeap;
import io.kagami.sim.world.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Groups, producer IDs, aborts, leader epochs and topics come and go on a source of constant size. After ten times the churn, three nodes must be
 * about as large as after one time, and fail over. Retention and compaction are accelerated.
 */
class AgingTest {
    private static final double GROWTH_MAX = 1.2;
    private static final int PARTITIONS = 4;
    private static final int LASTING_GROUPS = 20;
    private static final int GROUPS_PER_ROUND = 10;
    private static final int ABORTS_PER_ROUND = 10;

    /** Offsets expire, and then their tombstones are rolled, compacted and removed. */
    private static final long SETTLE_MS = 100_000;

    private static final long MEASURE_MS = 30_000;
    private static final long COMMIT_INTERVAL_MS = 5_000;
    private static final long SAMPLE_INTERVAL_MS = 500;

    private static final Map<String, String> SETTINGS = Map.of(
            "offsets.retention.minutes",
            "1",
            "offsets.retention.check.interval.ms",
            "5000",
            "producer.id.expiration.ms",
            "20000",
            "mirror.ledger.retention.ms",
            "20000",
            "log.roll.ms",
            "1000",
            "log.retention.check.interval.ms",
            "5000",
            "log.cleaner.backoff.ms",
            "1000",
            "log.cleaner.delete.retention.ms",
            "5000",
            "log.cleaner.min.cleanable.ratio",
            "0.1",
            "log.segment.delete.delay.ms",
            "1000");

    /** Only reported, because it depends on the random timeouts of an election. */
    private static final String START_TIME = "start, simulated ms";

    private static final String HEAP = "live heap, bytes";
    private static final Set<String> METADATA_LOG =
            Set.of("Entry.data", "RingHead.ring", "AppliedLog.recent", "LogFiles.recent");

    /** The metadata keeps a fixed number of deleted topics and ended operations, and a fetcher two names per partition. */
    private static final Set<String> BOUNDED_HISTORY =
            Set.of("ChunkedMap.chunk", "ClusterState.operations", "SourceFetcher.names");

    private static final Predicate<String> CHURNED_NAME = Pattern.compile(
                    "(job|console|workers|unmirrored|temporary)-[0-9-]+")
            .asMatchPredicate();

    private MirrorWorld world;
    private Source source;
    private long producerIds;

    @Test
    @Tag("full")
    void tenTimesTheChurnLeavesAStandbyAsLarge() {
        assertBounded(growth(1));
    }

    /** The metadata log is in memory until its snapshot at 20,000 records, which even this churn does not reach. */
    @Test
    @Tag("full")
    void soDoesALongChurnApartFromTheMetadataLog() {
        Map<String, Double> growth = growth(10);
        growth.remove(HEAP);
        assertBounded(growth);
    }

    private static void assertBounded(Map<String, Double> growth) {
        assertThat(growth)
                .allSatisfy((name, ratio) -> assertThat(ratio).as(name).isLessThanOrEqualTo(GROWTH_MAX));
    }

    private Map<String, Double> growth(int rounds) {
        Map<String, Long> young = age(rounds);
        Map<String, Long> old = age(10 * rounds);
        Map<String, Double> ratios = new LinkedHashMap<>();
        young.forEach((name, before) -> {
            ratios.put(name, (double) old.get(name) / before);
            System.out.printf(
                    "%s: %d after %d rounds, %d after %d (%.2fx)%n",
                    name, before, rounds, old.get(name), 10 * rounds, ratios.get(name));
        });
        ratios.remove(START_TIME);
        return ratios;
    }

    /** Returns sums over all nodes. */
    private Map<String, Long> age(int rounds) {
        Map<String, Long> size = new LinkedHashMap<>();
        MirrorWorld.simulate(1, 3, SETTINGS, started -> {
            world = started;
            source = world.source;
            source.shares.enable();
            source.create("t", PARTITIONS);
            world.startMirror();
            for (int round = 0; round < rounds; round++) {
                churn(round);
            }
            // The source's deletions have passed the groups, and only acknowledged entries expire.
            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--acknowledge")
                            .exitCode())
                    .isZero();
            consume(SETTLE_MS);
            measure(size);
            measureStart(size);
            failOver();
        });
        return size;
    }

    private void churn(int round) {
        String topic = "temporary-" + round;
        source.create(topic, 1);
        source.log(topic, 0).appendBatch(1, 10);
        source.groups.commit("job-" + round, topic, 0, 1, -1);
        source.create("unmirrored-" + round, 1);
        source.shares.state("workers-" + round, "t", 0).acknowledge(Map.of(0L, ShareState.Delivery.ACKNOWLEDGED), 0);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            SourceLog log = source.log("t", partition);
            replaceRecords(log);
            for (int i = 0; i < LASTING_GROUPS; i++) {
                source.groups.commit("app-" + i, "t", partition, log.start, -1);
            }
            for (int i = 0; i < GROUPS_PER_ROUND; i++) {
                source.groups.commit("job-" + round + "-" + i, "t", partition, log.start, -1);
            }
        }
        world.awaitEqual("unmirrored-" + round);
        world.await("the groups", () -> world.committed("job-" + round, topic, 0) == 1);
        world.applications.commit("console-" + round, "t", 0, source.log("t", 0).start);

        source.groups.committed.keySet().removeIf(group -> group.startsWith("job-"));
        source.shares.clear();
        source.topics.keySet().retainAll(List.of("t"));
        source.old = null;
        ok(world.operator.stop(topic, Permit.FORCE));
        world.applications.admin.deleteTopic(topic);
    }

    /** Leaves a new leader epoch, aborted transactions of new producers, and one visible record. */
    private void replaceRecords(SourceLog log) {
        log.trim(log.end);
        source.elect(log);
        for (int i = 0; i < ABORTS_PER_ROUND; i++) {
            log.appendTransactional(++producerIds);
            log.endTransaction(producerIds, false);
        }
        log.appendBatch(1, 10);
    }

    /** The lasting groups keep committing. Returns the mean size of the internal topics, which rises and falls with each compaction. */
    private long consume(long ms) {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        for (int step = 0; step < ms / COMMIT_INTERVAL_MS; step++) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                for (int i = 1; i < LASTING_GROUPS; i++) {
                    source.groups.commit(
                            "app-" + i, "t", partition, source.log("t", partition).start + step % ABORTS_PER_ROUND, -1);
                }
            }
            for (long waitedMs = 0; waitedMs < COMMIT_INTERVAL_MS; waitedMs += SAMPLE_INTERVAL_MS) {
                world.run(SAMPLE_INTERVAL_MS);
                sizes.accept(sum(node -> fileBytes(node, Node.DATA, ".*/__.*\\.log")));
            }
        }
        return Math.round(sizes.getAverage());
    }

    private long sum(ToLongFunction<Node> value) {
        return world.world.nodes().stream().mapToLong(value).sum();
    }

    private void measure(Map<String, Long> size) {
        size.put("internal topics, bytes", consume(MEASURE_MS));
        for (Node node : world.world.nodes()) {
            LiveHeap heap = LiveHeap.of(node);
            assertThat(heap.ownersOf(CHURNED_NAME))
                    .as("fields that still name a deleted group or topic")
                    .isSubsetOf(BOUNDED_HISTORY);
            size.merge(HEAP, heap.bytes(owner -> true), Long::sum);
            size.merge(
                    "live heap without the metadata log, bytes",
                    heap.bytes(owner -> !METADATA_LOG.contains(owner)),
                    Long::sum);
        }
        size.put(
                "meters",
                sum(node -> BrokerAccess.metrics(node.broker()).getMeters().size()));
    }

    private static long fileBytes(Node node, String directory, String pattern) {
        try (SimFileSystem files = node.machine().files();
                Stream<Path> paths = Files.walk(files.getPath(directory))) {
            long bytes = 0;
            for (Path path :
                    paths.filter(each -> each.toString().matches(pattern)).toList()) {
                bytes += Files.size(path);
            }
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills all nodes, so that they recover their logs. */
    private void measureStart(Map<String, Long> size) {
        long calls = sum(node -> node.machine().diskCalls());
        long startedAtMs = world.nowMs();
        world.crash(false);
        size.put(START_TIME, world.nowMs() - startedAtMs);
        size.put("start, disk calls", sum(node -> node.machine().diskCalls()) - calls);
    }

    private void failOver() {
        world.run(15_000);
        Operator.CliResult check = world.operator.cli("mirrors", "check", "m");
        assertThat(check.exitCode()).as(check.out()).isZero();
        source.stopAll();
        ok(world.operator.stop("t"));

        Applications clients = world.applications;
        clients.join("app-0", "t");
        long offset = clients.committed("app-0", "t", 0);
        assertThat(offset).isEqualTo(source.log("t", 0).start);
        Applications.Transaction written = clients.begin("writer", "t", 0);
        clients.end(written, true);
        world.run(1_000);
        assertThat(visibleOffsets(offset, written.firstOffset()))
                .containsExactly(source.log("t", 0).end - 1, written.firstOffset());
    }

    private List<Long> visibleOffsets(long offset, long lastOffset) {
        Records.Fetched fetched = world.applications.retry(() -> world.applications.records.fetch(
                new TopicPartition("t", 0), offset, IsolationLevel.READ_COMMITTED, 1 << 20));
        long next = fetched.batches().get(fetched.batches().size() - 1).nextOffset();
        Stream<Long> visible =
                ReadCommitted.entries(offset, fetched.batches(), fetched.data().abortedTransactions()).stream()
                        .filter(entry -> !entry.aborted())
                        .map(entry -> entry.record().offset());
        return Stream.concat(visible, next > lastOffset ? Stream.empty() : visibleOffsets(next, lastOffset).stream())
                .toList();
    }
}
