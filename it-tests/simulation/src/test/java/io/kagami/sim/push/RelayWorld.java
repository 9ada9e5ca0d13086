package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.sim.Seeds;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** One topic on its way from an old cluster to a new one. The inherited source is the old cluster. */
final class RelayWorld extends TargetWorld {
    static final String NEXT = "next";
    static final String GROUP = "g";
    static final long COMMAND_MS = 60_000;

    final Source next;
    final Target nextTarget;

    /** Of the mirror that copies the old cluster. */
    final Operator from;

    /** Of the mirror that pushes to the new one. */
    final Operator to;

    RelayWorld(World simulated, int nodes, Map<String, String> settings) {
        super(simulated, nodes, settings);
        this.next = source.newCluster("next-cluster");
        next.holes = 0;
        this.nextTarget = new Target(next);
        this.from = mirror.operator;
        this.to = new Operator(simulated, NEXT, mirror.auditor);
        source.create(TOPIC, PARTITIONS);
    }

    static void simulate(int nodes, Consumer<RelayWorld> scenario) {
        simulate(nodes, Map.of(), scenario);
    }

    static void simulate(int nodes, Map<String, String> settings, Consumer<RelayWorld> scenario) {
        Seeds.range(1)
                .forEach(seed ->
                        World.run(seed, simulated -> scenario.accept(new RelayWorld(simulated, nodes, settings))));
    }

    /** Appends plain batches, and a committed and an aborted transaction, to each partition. */
    void write() {
        for (SourceLog log : source.logs(TOPIC)) {
            for (boolean commit : List.of(true, false)) {
                log.appendTransactional(900);
                source.produce(log, 2);
                log.endTransaction(900, commit);
            }
            source.produce(log);
        }
    }

    void startMirrors() {
        mirror.startMirror();
        mirror.await("the topic", () -> mirror.topic(TOPIC) != null);
        ok(to.create(Map.of("bootstrap.servers", next.bootstrapServers())));
    }

    void relay() {
        write();
        startMirrors();
        ok(to.push(TOPIC));
        awaitRelayed();
    }

    List<MirrorPartitionDescription> pushed() {
        return applications.client.retry(PATIENCE_MS, () -> {
            MirrorDescription description = to.describe();
            RequestFailed.check(description.errorCode(), description.errorMessage());
            return description.pushes().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .toList();
        });
    }

    /** Waits until the new cluster ends where the old one does, and compares what consumers get. */
    void awaitRelayed() {
        poll(() -> pushed().stream().anyMatch(row -> row.error() != null)
                || (ends(next).equals(ends(source))
                        && pushed().stream().allMatch(row -> row.lag() == 0 && !TargetFillers.areAwaited(row))));
        assertThat(ends(next)).as("%s", pushed()).isEqualTo(ends(source));
        assertThat(pushed()).allMatch(row -> row.error() == null);
        assertIdentical();
    }

    /** Of all topics but the internal ones on a single node; 0 while it is down. */
    long bufferedBytes() {
        Node node = simulated.nodes().get(0);
        return !node.ready()
                ? 0
                : node.partitions().all().stream()
                        .filter(log -> !log.topic().startsWith("__") && log.readable())
                        .mapToLong(log -> log.view().sizeInBytes())
                        .sum();
    }

    static List<Long> ends(Source cluster) {
        return cluster.topics.containsKey(TOPIC)
                ? cluster.logs(TOPIC).stream().map(log -> log.end).toList()
                : List.of();
    }

    void assertIdentical() {
        for (int partition = 0; partition < source.logs(TOPIC).size(); partition++) {
            assertThat(visible(next.log(TOPIC, partition)).tailMap(log(partition).start))
                    .isEqualTo(visible(log(partition)));
        }
    }

    /** What a {@code read_committed} consumer gets. */
    static SortedMap<Long, SimpleRecord> visible(SourceLog log) {
        return PushAudit.visible(log.history.values().stream()
                        .map(SourceLog.Batch::decode)
                        .toList())
                .tailMap(log.start);
    }

    /** Of the first partition, with the records below its log start offset. */
    Map<Long, SimpleRecord> everVisible(Source cluster) {
        return PushAudit.visible(cluster.log(TOPIC, 0).history.values().stream()
                .map(SourceLog.Batch::decode)
                .toList());
    }

    /** Of the first partition, or -1. */
    long offsetOnNext() {
        return offset(next, GROUP, 0);
    }

    /** Returns -1 if the group has none. */
    static long offset(Source cluster, String group, int partition) {
        GroupPosition commit =
                cluster.groups.committed.getOrDefault(group, Map.of()).get(new PartitionName(TOPIC, partition));
        return commit == null ? -1 : commit.offset();
    }
}
