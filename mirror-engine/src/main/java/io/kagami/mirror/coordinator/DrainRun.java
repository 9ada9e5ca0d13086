package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * One drain. It trusts no cached state: each round reads the source's metadata and end offsets again. When the topics have been complete and idle
 * long enough, it compares their last batches, syncs configs and group offsets, and confirms the same end offsets in one more round.
 * Used on the mirror's loop only.
 */
final class DrainRun {
    private static final long ROUND_MS = 500;
    /** After the timeout, topics that are complete get this long for their last sync. */
    static final long GRACE_MS = 30_000;

    /**
     * @param refused the reason for each topic that stays mirrored
     * @param sourceTopics the source's topics in the last round
     * @param confirmed what the source confirmed for each drained partition
     */
    record Result(
            List<String> drained,
            Map<String, String> refused,
            Set<String> sourceTopics,
            Map<MirrorPartition, Drain> confirmed,
            StatusSnapshot statuses) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Discovery discovery;
    private final Syncs syncs;
    private final PendingStop stop;
    private final long deadlineMs;
    private final Consumer<Result> done;
    private final Map<MirrorPartition, Drain> partitions = new HashMap<>();
    /** Why each topic is not drained yet. */
    private final Map<String, String> waiting = new TreeMap<>();
    /** Topics that were synced and have not changed since. */
    private final Set<String> synced = new HashSet<>();
    /** Why the last attempt to verify and sync a topic failed. */
    private final Map<String, String> failures = new HashMap<>();

    private final Set<String> discovered = new HashSet<>();
    private Set<String> sourceTopics = Set.of();
    private StatusSnapshot statuses;
    private boolean verifying;
    private boolean verifiedAfterDeadline;
    private boolean finished;

    DrainRun(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            PendingStop stop,
            StatusSnapshot statuses,
            Consumer<Result> done) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.discovery = discovery;
        this.syncs = syncs;
        this.stop = stop;
        this.statuses = statuses;
        this.deadlineMs = mirror.executor().elapsedMs() + stop.request().timeoutMs();
        this.done = done;
    }

    void start() {
        long timeoutMs = deadlineMs - mirror.executor().elapsedMs();
        // Requests to a source that hangs take longer than these timers.
        mirror.executor().after(timeoutMs + Drain.STILL_MS, () -> {
            if (!verifying) {
                finish(List.of());
            }
        });
        mirror.executor().after(timeoutMs + GRACE_MS, () -> finish(List.of()));
        round();
    }

    private List<String> names() {
        return stop.admit(statuses).stream().map(LocalTopic::name).toList();
    }

    private void refreshStatuses(Runnable then) {
        leaders.statuses(stop.selection().names(), current -> {
            if (!finished) {
                statuses = current;
                then.run();
            }
        });
    }

    private void round() {
        if (finished) {
            return;
        }
        Consumer<Throwable> failed = failure -> refreshStatuses(() -> {
            partitions.clear();
            names().forEach(topic -> waiting.put(topic, "the source end offset is unknown: " + Texts.reason(failure)));
            decide(List.of());
        });
        if (stop.request().hasPatterns()) {
            source.allTopics(names(), this::onMetadata, failed);
        } else {
            source.metadata(names(), this::onMetadata, failed);
        }
    }

    private void onMetadata(ClusterMetadata metadata) {
        if (finished) {
            return;
        }
        sourceTopics = SourceCluster.userTopics(metadata);
        List<LocalTopic> topics = stop.admit(statuses);
        boolean newTopics = discovered.addAll(sourceTopics.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty() && mirror.covers(name))
                .toList());
        if (newTopics || topics.stream().anyMatch(topic -> source.partitions(topic.name()) > topic.partitions())) {
            discovery.run();
        }
        long requestedAtMs = mirror.executor().elapsedMs();
        EndOffsets.read(
                source,
                SourceKey.of(topics),
                ends -> refreshStatuses(() -> {
                    waiting.clear();
                    List<String> complete = new ArrayList<>();
                    for (LocalTopic topic : stop.admit(statuses)) {
                        List<String> reasons = reasons(topic, metadata.topics().get(topic.name()), ends, requestedAtMs);
                        if (reasons.isEmpty()) {
                            complete.add(topic.name());
                        } else {
                            waiting.put(topic.name(), Texts.some(reasons));
                        }
                    }
                    decide(complete);
                }));
    }

    private List<String> reasons(
            LocalTopic topic, ClusterMetadata.Topic onSource, Map<SourceKey, EndOffsets.End> ends, long atMs) {
        if (onSource == null || onSource.errorCode() != 0) {
            return List.of("the source returned no metadata for the topic ("
                    + (onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode()))
                    + ")");
        }
        List<PartitionStatus> parts = statuses.of(topic.name());
        List<String> reasons = new ArrayList<>();
        if (onSource.partitions().size() != parts.size()) {
            reasons.add("the source has " + onSource.partitions().size() + " partitions and the destination "
                    + parts.size());
        }
        for (PartitionStatus part : parts) {
            String reason = reason(
                    part,
                    ends.getOrDefault(
                            SourceKey.of(topic, part.id().partition()), EndOffsets.End.unknown("the partition is new")),
                    atMs);
            if (reason != null) {
                String detail = part.state() != null && part.state().errorMessage() != null
                        ? part.state().errorMessage()
                        : part.stall().map(Notice::text).orElse(null);
                reasons.add("partition " + part.id().partition() + ": " + reason
                        + (detail == null ? "" : " (" + detail + ")"));
            }
        }
        return reasons;
    }

    /** Null if the partition is complete and idle. */
    private String reason(PartitionStatus part, EndOffsets.End end, long atMs) {
        Drain before = Objects.requireNonNullElse(partitions.remove(part.id()), Drain.BEGIN);
        Optional<Position> local = part.log();
        if (end.error() != null) {
            return "the source end offset is unknown: " + end.error();
        }
        if (local.isEmpty()) {
            return part.isUnknown() ? part.note() : StatusCode.LOG_OFFLINE.of().text();
        }
        long lag = end.offset() - part.fetch().mirroredEnd();
        if (lag < 0) {
            return "the source ends at offset " + end.offset() + ", below the destination";
        }
        Drain next = before.look(part.reportedPhase(), lag, end.offset(), atMs, part.openTransaction());
        partitions.put(part.id(), next);
        return next.reason();
    }

    private void decide(List<String> complete) {
        if (finished) {
            return;
        }
        verifying = false;
        synced.retainAll(Set.copyOf(complete));
        boolean late = mirror.executor().elapsedMs() >= deadlineMs;
        if (!late && complete.size() < names().size()) {
            // Offsets that were synced would be old by the time that the other topics are complete.
            synced.clear();
            mirror.executor().after(ROUND_MS, this::round);
        } else if (synced.containsAll(complete) || verifiedAfterDeadline) {
            finish(complete.stream().filter(synced::contains).toList());
        } else {
            verifiedAfterDeadline = late;
            verifying = true;
            // The last attempt leaves out topics that keep failing, so that they do not hold back the others.
            List<String> promising = complete.stream()
                    .filter(topic -> !failures.containsKey(topic))
                    .toList();
            verify(late && !promising.isEmpty() ? promising : complete);
        }
    }

    private void verify(List<String> topics) {
        synced.clear();
        leaders.compareTails(topics, differences -> {
            failures.putAll(differences);
            if (!finished) {
                syncs.now(topics, problems -> onSynced(topics, differences.keySet(), problems));
            }
        });
    }

    /** An earlier failure is kept until now, so that a drain that times out during an attempt still names it. */
    private void onSynced(List<String> topics, Set<String> differing, List<String> problems) {
        for (String topic : topics) {
            if (!differing.contains(topic)) {
                failures.remove(topic);
            }
            List<String> own = problems.isEmpty() ? problems : syncs.problems(List.of(topic));
            if (!own.isEmpty()) {
                failures.putIfAbsent(topic, "the final sync before the stop failed: " + String.join("; ", own));
            }
            if (!failures.containsKey(topic)) {
                synced.add(topic);
            }
        }
        mirror.executor().after(synced.size() == topics.size() ? 0 : ROUND_MS, this::round);
    }

    private String status(String topic) {
        return waiting.getOrDefault(
                topic,
                failures.getOrDefault(
                        topic, "waiting for the source to confirm end offsets, group offsets and configs"));
    }

    private String fullDisks(String topic) {
        return mirror.cluster()
                .fullDisks()
                .filter(disks -> statuses.of(topic).stream()
                        .anyMatch(part -> mirror.cluster().lacksSpace(part.id())))
                .map(disks -> "; " + disks + ". A stop without --drain needs no space")
                .orElse("");
    }

    private void finish(List<String> drained) {
        if (finished) {
            return;
        }
        finished = true;
        Map<String, String> refused = new TreeMap<>();
        names().forEach(topic -> refused.put(topic, status(topic) + fullDisks(topic)));
        Map<MirrorPartition, Drain> confirmed = new HashMap<>();
        for (String topic : drained) {
            refused.remove(topic);
            for (PartitionStatus part : statuses.of(topic)) {
                confirmed.put(part.id(), partitions.get(part.id()));
            }
        }
        done.accept(new Result(drained, refused, sourceTopics, confirmed, statuses));
    }

    /** For describe. */
    MirrorSync progress() {
        List<String> topics = names();
        List<String> open = topics.stream()
                .filter(topic -> waiting.containsKey(topic) || failures.containsKey(topic))
                .map(topic -> topic + " (" + status(topic) + ")")
                .toList();
        long leftSeconds = Math.max(0, deadlineMs - mirror.executor().elapsedMs()) / 1000;
        return new MirrorSync(
                "drain",
                "DRAINING",
                null,
                -1,
                List.of(leftSeconds + " s left, waiting for "
                        + (open.isEmpty()
                                ? "the source's confirmation"
                                : open.size() + " of " + topics.size() + " topics: " + Texts.some(open))));
    }

    /** Ends without a result. */
    void cancel() {
        finished = true;
    }
}
