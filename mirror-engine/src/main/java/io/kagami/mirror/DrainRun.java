package io.kagami.mirror;

import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.Stall;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.client.ClusterMetadata;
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
import java.util.function.Supplier;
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
     */
    record Result(List<String> drained, Map<String, String> refused, Set<String> sourceTopics) {}

    private final MirrorContext mirror;
    private final Mirror running;
    private final SourceCluster source;
    private final Supplier<List<LocalTopic>> selection;
    private final boolean byPattern;
    private final long deadlineMs;
    private final Consumer<Result> done;
    private final Map<MirrorPart, Drain> partitions = new HashMap<>();
    /** Why each topic is not drained yet. */
    private final Map<String, String> waiting = new TreeMap<>();
    /** Topics that were synced and have not changed since. */
    private final Set<String> synced = new HashSet<>();
    /** Why the last attempt to verify and sync a topic failed. */
    private final Map<String, String> failures = new HashMap<>();

    private final Set<String> discovered = new HashSet<>();
    private Set<String> sourceTopics = Set.of();
    private boolean verifying;
    private boolean verifiedAfterDeadline;
    private boolean finished;

    /**
     * @param selection the topics to drain; evaluated in each round, since discovery may add some
     * @param byPattern whether the request can cover topics that it does not name
     */
    DrainRun(
            MirrorContext mirror,
            Mirror running,
            Supplier<List<LocalTopic>> selection,
            boolean byPattern,
            long timeoutMs,
            Consumer<Result> done) {
        this.mirror = mirror;
        this.running = running;
        this.source = running.source();
        this.selection = selection;
        this.byPattern = byPattern;
        this.deadlineMs = mirror.turns().elapsedMs() + timeoutMs;
        this.done = done;
    }

    void start() {
        long timeoutMs = deadlineMs - mirror.turns().elapsedMs();
        // Requests to a source that hangs take longer than these timers.
        mirror.turns().after(timeoutMs + Drain.STILL_MS, () -> {
            if (!verifying) {
                finish(List.of());
            }
        });
        mirror.turns().after(timeoutMs + GRACE_MS, () -> finish(List.of()));
        round();
    }

    private List<String> names() {
        return selection.get().stream().map(LocalTopic::name).toList();
    }

    private void round() {
        if (finished) {
            return;
        }
        Consumer<Throwable> failed = failure -> {
            partitions.clear();
            names().forEach(topic ->
                    waiting.put(topic, "the source's end is not known: " + SourceCluster.text(failure)));
            decide(List.of());
        };
        if (byPattern) {
            source.allTopics(names(), this::onMetadata, failed);
        } else {
            source.metadata(names(), this::onMetadata, failed);
        }
    }

    private void onMetadata(ClusterMetadata metadata) {
        sourceTopics = SourceCluster.userTopics(metadata);
        List<LocalTopic> topics = selection.get();
        boolean newTopics = discovered.addAll(sourceTopics.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty() && mirror.covers(name))
                .toList());
        if (newTopics || topics.stream().anyMatch(topic -> source.partitions(topic.name()) > topic.partitions())) {
            running.discovery().run();
        }
        long requestedAtMs = mirror.turns().elapsedMs();
        EndOffsets.read(
                source,
                topics.stream()
                        .flatMap(topic -> running.of(topic.name()).stream())
                        .toList(),
                ends -> {
                    waiting.clear();
                    List<String> complete = new ArrayList<>();
                    for (LocalTopic topic : selection.get()) {
                        List<String> reasons = reasons(topic, metadata.topics().get(topic.name()), ends, requestedAtMs);
                        if (reasons.isEmpty()) {
                            complete.add(topic.name());
                        } else {
                            waiting.put(topic.name(), StopCommands.some(reasons));
                        }
                    }
                    decide(complete);
                });
    }

    private List<String> reasons(
            LocalTopic topic, ClusterMetadata.Topic onSource, Map<MirrorPart, EndOffsets.End> ends, long atMs) {
        if (onSource == null || onSource.errorCode() != 0) {
            return List.of("the source does not describe it ("
                    + (onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode()))
                    + ")");
        }
        List<MirrorPart> parts = running.of(topic.name());
        List<String> reasons = new ArrayList<>();
        if (onSource.partitions().size() != parts.size()) {
            reasons.add("the source has " + onSource.partitions().size() + " partitions and the destination "
                    + parts.size());
        }
        for (MirrorPart part : parts) {
            String reason = reason(part, ends.getOrDefault(part, EndOffsets.End.unknown("it is new")), atMs);
            if (reason != null) {
                String detail = part.state != null && part.state.errorMessage() != null
                        ? part.state.errorMessage()
                        : running.lag().stall(part).map(Stall::text).orElse(null);
                reasons.add("partition " + part.id.partition() + ": " + reason
                        + (detail == null ? "" : " (" + detail + ")"));
            }
        }
        return reasons;
    }

    /** Null if the partition is complete and idle. */
    private String reason(MirrorPart part, EndOffsets.End end, long atMs) {
        Drain before = Objects.requireNonNullElse(partitions.remove(part), Drain.BEGIN);
        Optional<Position> local = mirror.local().position(part.id);
        if (end.error() != null) {
            return "the source's end is not known: " + end.error();
        }
        if (local.isEmpty()) {
            return Stall.LOG_OFFLINE.text();
        }
        long lag = end.offset() - part.reached(local.get().endOffset());
        if (lag < 0) {
            return "the source ends at offset " + end.offset() + ", below the destination";
        }
        Drain next = before.look(
                part.shownPhase(), lag, end.offset(), atMs, mirror.local().openTransaction(part.id));
        partitions.put(part, next);
        return next.reason();
    }

    private void decide(List<String> complete) {
        if (finished) {
            return;
        }
        verifying = false;
        synced.retainAll(Set.copyOf(complete));
        boolean late = mirror.turns().elapsedMs() >= deadlineMs;
        if (!late && complete.size() < names().size()) {
            // Offsets that were synced would be old by the time that the other topics are complete.
            synced.clear();
            mirror.turns().after(ROUND_MS, this::round);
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
        topics.forEach(failures::remove);
        TailComparison.run(
                mirror,
                source,
                topics.stream().flatMap(topic -> running.of(topic).stream()).toList(),
                (part, reason) -> failures.put(part.id.topic(), "partition " + part.id.partition() + ": " + reason),
                () -> {
                    if (!finished) {
                        running.syncNow(topics, problems -> onSynced(topics, problems));
                    }
                });
    }

    private void onSynced(List<String> topics, List<String> problems) {
        for (String topic : topics) {
            List<String> own = problems.isEmpty() ? problems : running.syncs().problems(List.of(topic));
            if (!own.isEmpty()) {
                failures.putIfAbsent(topic, "the last sync before the stop did not work: " + String.join("; ", own));
            }
            if (!failures.containsKey(topic)) {
                synced.add(topic);
            }
        }
        mirror.turns().after(synced.size() == topics.size() ? 0 : ROUND_MS, this::round);
    }

    private String status(String topic) {
        return waiting.getOrDefault(
                topic,
                failures.getOrDefault(
                        topic, "waiting for the source to confirm end offsets, group offsets and configs"));
    }

    private void finish(List<String> drained) {
        if (finished) {
            return;
        }
        finished = true;
        Map<String, String> refused = new TreeMap<>();
        names().forEach(topic -> refused.put(topic, status(topic)));
        for (String topic : drained) {
            refused.remove(topic);
            for (MirrorPart part : running.of(topic)) {
                Drain proof = partitions.get(part);
                long atMs = mirror.turns().nowMs() - (mirror.turns().elapsedMs() - proof.measuredAtMs());
                part.drainedAt = new StopFigures(proof.sourceEnd(), atMs, atMs, -1, false);
            }
        }
        done.accept(new Result(drained, refused, sourceTopics));
    }

    /** For describe. */
    MirrorSync progress() {
        List<String> topics = names();
        List<String> open = topics.stream()
                .filter(topic -> waiting.containsKey(topic) || failures.containsKey(topic))
                .map(topic -> topic + " (" + status(topic) + ")")
                .toList();
        long leftSeconds = Math.max(0, deadlineMs - mirror.turns().elapsedMs()) / 1000;
        return new MirrorSync(
                "drain",
                "DRAINING",
                null,
                -1,
                List.of(leftSeconds + " s left, waiting for "
                        + (open.isEmpty()
                                ? "the source's confirmation"
                                : open.size() + " of " + topics.size() + " topics: " + StopCommands.some(open))));
    }

    /** Ends without a result. */
    void cancel() {
        finished = true;
    }
}
