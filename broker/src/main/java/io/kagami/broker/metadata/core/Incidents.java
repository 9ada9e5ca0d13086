package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incident.Kind;
import io.kagami.broker.metadata.core.ReplicationChange.IncidentsDated;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The incidents of the cluster, from metadata version 5. To bound the metadata, old incidents first lose their lists of partitions, and are
 * dropped much later.
 *
 * @param recoveryIndex the metadata index at which the quorum was last recovered; 0 if it never was
 * @param all oldest first
 */
public record Incidents(long recoveryIndex, List<Incident> all) {
    public static final Incidents NONE = new Incidents(0, List.of());

    static final int INCIDENTS_MAX = 1_000;

    /** The most partitions that one incident names. */
    static final int PARTITIONS_MAX = 2_000;

    /** The most partitions that all incidents name together; that is about 1 MB. */
    static final int NAMED_MAX = 10_000;

    private static final Comparator<Affected> ORDER = Comparator.comparing(
                    (Affected each) -> !OwnTopics.contains(each.topic()))
            .thenComparing(Affected::topic)
            .thenComparingInt(Affected::partition);

    public Incidents {
        all = List.copyOf(all);
    }

    /** The record that dates the new incidents, if there are any. The rules that find them have no clock. */
    public Optional<IncidentsDated> dating(long nowMs) {
        return all.stream()
                .filter(incident -> incident.timeMs() == Incident.UNDATED)
                .reduce((earlier, later) -> later)
                .map(last -> new IncidentsDated(last.number(), nowMs));
    }

    Incidents dated(IncidentsDated record) {
        return new Incidents(
                recoveryIndex,
                all.stream()
                        .map(each -> each.timeMs() == Incident.UNDATED && each.number() <= record.lastNumber()
                                ? each.dated(record.timeMs())
                                : each)
                        .toList());
    }

    Incidents recovered(long index, long nowMs, String cause) {
        return new Incidents(index, all).add(Kind.QUORUM_RECOVERED, nowMs, cause, List.of());
    }

    /** Adds one incident for all these partitions, unless there are none. */
    Incidents with(Kind kind, long timeMs, String cause, List<Affected> partitions) {
        return partitions.isEmpty() ? this : add(kind, timeMs, cause, partitions);
    }

    private Incidents add(Kind kind, long timeMs, String cause, List<Affected> partitions) {
        List<Affected> named =
                partitions.stream().sorted(ORDER).limit(PARTITIONS_MAX).toList();
        long number = all.isEmpty() ? 1 : all.get(all.size() - 1).number() + 1;
        List<Incident> next = new ArrayList<>(all);
        if (next.size() >= INCIDENTS_MAX) {
            next.remove(next.stream()
                    .filter(each -> each.kind() != Kind.QUORUM_RECOVERED)
                    .findFirst()
                    .orElse(next.get(0)));
        }
        next.add(new Incident(number, kind, timeMs, cause, named, partitions.size() - named.size()));
        int total = next.stream().mapToInt(each -> each.partitions().size()).sum();
        for (int i = 0; total > NAMED_MAX; i++) {
            total -= next.get(i).partitions().size();
            next.set(i, next.get(i).withoutPartitions());
        }
        return new Incidents(recoveryIndex, next);
    }

    void write(ByteWriter out) {
        out.int64(recoveryIndex).list(all, incident -> out.int64(incident.number())
                .string(incident.kind().name())
                .int64(incident.timeMs())
                .string(incident.cause())
                .list(incident.partitions(), each -> out.string(each.topic())
                        .uuid(each.topicId())
                        .string(each.mirror())
                        .int32(each.partition())
                        .int32(each.leader())
                        .int32(each.leaderEpoch())
                        .int64(each.endOffset()))
                .int32(incident.omitted()));
    }

    static Incidents read(ByteReader in) {
        return new Incidents(
                in.int64(),
                in.list(() -> new Incident(
                        in.int64(),
                        Kind.valueOf(in.string()),
                        in.int64(),
                        in.string(),
                        in.list(() -> new Affected(
                                in.string(), in.uuid(), in.string(), in.int32(), in.int32(), in.int32(), in.int64())),
                        in.int32())));
    }
}
