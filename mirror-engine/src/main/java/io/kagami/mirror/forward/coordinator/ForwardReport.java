package io.kagami.mirror.forward.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.status.ForwardStatus.Writers;
import io.kagami.mirror.sync.moves.SourceReaders;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Who still uses one forwarded topic on the source, and whether a drain can switch it.
 *
 * @param groupsProblem why the groups are not known, or null
 */
public record ForwardReport(
        LocalTopic topic, List<ForwardStatus> partitions, SourceReaders groups, String groupsProblem) {
    private static final int GROUPS_MAX = 100;
    private static final int PROBLEMS_MAX = 3;

    private Writers writers() {
        return partitions.stream().map(ForwardStatus::writers).reduce(Writers.NONE, Writers::plus);
    }

    public ForwardedTopic describe() {
        Writers writers = writers();
        return new ForwardedTopic(
                topic.name(),
                topic.role().holdsWrites() ? "SWITCHING" : "FORWARDING",
                writers.forwardedRecords(),
                writers.directRecords(),
                writers.direct(),
                writers.transactional(),
                groups.active().stream().limit(GROUPS_MAX).toList(),
                notes());
    }

    /** Whether a group has members on the source, or a producer has written there within that time. The notes also name applications that may have stopped. */
    public boolean isInUse(long withinMs) {
        return groups.hasMembers() || writers().directAgoMs() < withinMs;
    }

    /** Empty if forwarding may be closed. */
    public List<Notice> obstacles() {
        List<Notice> obstacles = notes();
        List<ForwardStatus> fenced =
                partitions.stream().filter(ForwardStatus::fenced).toList();
        return obstacles.isEmpty() && !fenced.isEmpty()
                ? List.of(StatusCode.FORWARD_SETTLING.of("partitions", numbers(fenced)))
                : obstacles;
    }

    public List<Notice> notes() {
        Writers writers = writers();
        List<Notice> notes = new ArrayList<>();
        if (!writers.direct().isEmpty()) {
            notes.add(StatusCode.DIRECT_WRITERS
                    .of(
                            "records",
                            writers.directRecords(),
                            "total",
                            writers.directRecords() + writers.forwardedRecords(),
                            "producers",
                            names(writers.direct()))
                    .with("producerIds", ids(writers.direct())));
        }
        if (!writers.transactional().isEmpty()) {
            notes.add(StatusCode.TRANSACTIONAL_WRITERS
                    .of("producers", names(writers.transactional()))
                    .with("producerIds", ids(writers.transactional())));
        }
        notes.addAll(
                groupsProblem == null
                        ? TopicResults.naming(StatusCode.GROUPS_ON_SOURCE, groups.active())
                        : List.of(StatusCode.SOURCE_GROUPS_UNKNOWN.of("reason", groupsProblem)));
        notes.addAll(TopicResults.naming(StatusCode.SOURCE_GROUPS_UNDECIDED, groups.undecided()));
        partitions.stream()
                .filter(part -> part.problem() != null)
                .collect(Collectors.groupingBy(ForwardStatus::problem, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .limit(PROBLEMS_MAX)
                .forEach(alike -> notes.add(
                        alike.get(0).isUnknown()
                                ? StatusCode.FORWARD_UNKNOWN.of(
                                        "partitions",
                                        numbers(alike),
                                        "reason",
                                        alike.get(0).problem())
                                : StatusCode.FORWARD_UNAVAILABLE
                                        .of("reason", alike.get(0).problem())
                                        .with("partitions", numbers(alike))));
        return notes;
    }

    /** Names the groups that do not block a drain of these topics, although they may read them on the source. */
    public static List<Notice> unconfirmed(Map<String, ForwardReport> reports, List<String> topics) {
        return TopicResults.naming(
                StatusCode.SOURCE_GROUPS_UNCONFIRMED,
                topics.stream()
                        .filter(reports::containsKey)
                        .flatMap(topic -> reports.get(topic).groups().unconfirmed().stream())
                        .distinct()
                        .sorted()
                        .toList());
    }

    private static String numbers(List<ForwardStatus> parts) {
        return Texts.some(parts.stream()
                .map(part -> part.id().partition())
                .sorted()
                .map(String::valueOf)
                .toList());
    }

    private static String names(List<Long> producers) {
        return Texts.named(producers, id -> id < 0 ? "producers without an ID" : "producer ID " + id);
    }

    private static String ids(List<Long> producers) {
        return producers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
