package io.kagami.sim.move;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.Outcome;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** What must hold between any two steps of {@link Waves}, whichever they were. */
final class WavesAudit {
    private static final long COPY_MS = 120_000;

    private final MoveWorld world;

    /** By partition and offset, what the applications have written on either cluster. */
    private final Map<String, Map<Long, SimpleRecord>> acknowledged = new TreeMap<>();

    WavesAudit(MoveWorld world) {
        this.world = world;
    }

    /** The cluster of the writers has every record that they have ever written, and its readers have skipped none. */
    void checkClients(String topic) {
        Source home = world.audit.home(topic);
        for (int partition = 0; partition < home.logs(topic).size(); partition++) {
            SourceLog log = home.log(topic, partition);
            String name = topic + "-" + partition;
            Map<Long, SimpleRecord> found = MoveAudit.visible(log, log.start);
            Map<Long, SimpleRecord> earlier = acknowledged.computeIfAbsent(name, any -> new TreeMap<>());
            earlier.forEach((offset, record) ->
                    require(record.equals(found.get(offset)), () -> name + " has lost or changed " + offset));
            found.forEach((offset, record) -> {
                if (!world.audit.isForgotten(log, record)) {
                    earlier.put(offset, record);
                }
            });
        }
        readers(topic).stream().filter(reader -> reader.home() == home).forEach(Reader::checkProcessed);
    }

    List<Reader> readers(String topic) {
        return world.audit.readers.values().stream()
                .filter(reader -> reader.topic.equals(topic))
                .toList();
    }

    /** Whether the other cluster has a forgotten producer's record that the writers' lacks. */
    boolean hasParted(String topic) {
        Source away = world.other(world.audit.home(topic));
        return world.audit.lacksLateRecords.contains(topic)
                || (away.topics.containsKey(topic)
                        && IntStream.range(0, away.logs(topic).size())
                                .anyMatch(partition -> world.audit.partsAt(away, topic, partition) < Long.MAX_VALUE));
    }

    static Optional<Stage> stage(Outcome status, String topic) {
        return status.status().topics().stream()
                .filter(each -> each.topic().equals(topic))
                .map(MoveStatus.Topic::stage)
                .findAny();
    }

    /** Where {@code --status} has the topic's writers. */
    Source writers(Outcome status, String topic) {
        return stage(status, topic)
                        .filter(stage -> stage == Stage.FINISHED || stage == Stage.TWO_WAY)
                        .isPresent()
                ? world.next
                : world.old;
    }

    /** Empty if it uses both clusters. */
    Optional<Source> cluster(Outcome status, String group) {
        return status.status().groups().stream()
                .filter(each -> each.group().equals(group) && each.cluster() != Cluster.BOTH)
                .map(each -> each.cluster() == Cluster.SOURCE ? world.old : world.next)
                .findAny();
    }

    static boolean reportsRecords(List<Finding> problems, String topic) {
        return problems.stream().anyMatch(problem -> topic.equals(problem.topic()) && !problem.is(Code.GROUP_ON_BOTH));
    }

    /** It shows each client where it is, and each reader is on a cluster that gets its records, unless it reports a problem. */
    void checkStatus(Outcome status, String topic) {
        Source home = world.audit.home(topic);
        require(writers(status, topic) == home, () -> "The status misplaces " + topic + ": " + status.status());
        world.audit.checkOwnConfigs(home, topic);
        boolean copied = stage(status, topic).map(Stage::isCopied).orElse(false);
        if (stage(status, topic)
                        .filter(stage -> stage == Stage.FINISHED || stage == Stage.ROLLED_BACK)
                        .isPresent()
                && !hasParted(topic)) {
            world.audit.checkOwnConfigs(world.other(home), topic);
        }
        for (Reader reader : readers(topic)) {
            cluster(status, reader.group)
                    .ifPresent(shown -> require(
                            shown == reader.home() && (copied || shown == home),
                            () -> reader.group + " runs on " + reader.home().clusterId + ": " + status.status()));
        }
    }

    /** Beside a process that follows, the other cluster gets the same records at the same offsets. */
    void checkCopy(String topic) {
        Source home = world.audit.home(topic);
        for (int number = 0; number < home.logs(topic).size(); number++) {
            int partition = number;
            SourceLog log = home.log(topic, partition);
            long end = Math.min(log.shown(), log.firstUnstable);
            Supplier<SourceLog> copy = () -> world.apis(world.other(home)).find(topic, partition);
            world.simulated.await(
                    COPY_MS,
                    () -> copy.get() != null && Math.min(copy.get().shown(), copy.get().firstUnstable) >= end,
                    () -> "The copy of " + topic + " stalls, and the status has no problem");
            Map<Long, SimpleRecord> found = MoveAudit.visible(copy.get(), log.start);
            MoveAudit.visible(log, Math.max(log.start, copy.get().start))
                    .headMap(end)
                    .forEach((offset, record) -> require(
                            record.equals(found.get(offset)),
                            () -> "The clusters differ at " + offset + " of " + topic + "-" + partition));
        }
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.SAFE_SWITCH, otherwise);
    }
}
