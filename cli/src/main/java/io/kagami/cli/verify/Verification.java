package io.kagami.cli.verify;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Runs one verification: asks the partition leaders to compare chunk after chunk, a few at a time, within the rate limit. Blocks; for one thread. */
public final class Verification {
    /** The server may wait for the mirror's coordinator and for a round of each sync. */
    public static final Duration REQUEST_TIME = Duration.ofSeconds(150);

    /** For each leader, which takes eight at once from all clients. */
    private static final int IN_FLIGHT_MAX = 4;

    private static final int CHUNK_BYTES_MAX = 4 << 20;
    private static final int CHUNK_BYTES_MIN = 16 << 10;
    private static final long RETRY_MS = 500;
    private static final long TICK_MS = 100;

    /** Covers a leader election on either cluster. */
    private static final long PARTITION_PATIENCE_MS = 20_000;

    /** Ends a verification in which no partition advances, as when the source hangs. */
    private static final long PATIENCE_MS = 90_000;

    private final Wire wire;
    private final VerifyScope scope;
    private final Consumer<String> warnings;
    private final Consumer<Progress> onProgress;
    private final long startNanos = Platform.nanoTime();
    /** By leader, so that a larger cluster verifies more partitions at once. */
    private final Map<Integer, Lane> lanes = new TreeMap<>();

    private final Queue<Delayed> delayed = new PriorityQueue<>(Comparator.comparingLong(Delayed::untilMs));
    /** Guarded by itself. It holds at most one outcome per request in flight. */
    private final Queue<Outcome> outcomes = new ArrayDeque<>();

    private final Map<PartitionProgress, Long> failingSinceMs = new HashMap<>();
    private List<PartitionProgress> partitions = List.of();
    private ClusterMetadata metadata;
    private long metadataAtMs;
    private int chunkBytes;
    private int inFlight;
    private long bytes;
    private long advancedAtMs;
    private long shownAtMs;
    private String lastFailure = "the source's quota lets no data through";

    /** When the rate limit admits the next request. */
    private double admitAtMs;

    /** @param fraction 0 to 1 */
    public record Progress(double fraction, long bytes, long elapsedMs) {}

    private record Delayed(PartitionProgress partition, long untilMs) {}

    private static final class Lane {
        private final Deque<PartitionProgress> ready = new ArrayDeque<>();
        private int inFlight;
    }

    private record Outcome(
            Lane lane, PartitionProgress partition, int requestedBytes, VerifyMirrorRecordsResponse response) {}

    public Verification(Wire wire, VerifyScope scope, Consumer<String> warnings, Consumer<Progress> onProgress) {
        this.wire = wire;
        this.scope = scope;
        this.warnings = warnings;
        this.onProgress = onProgress;
        this.chunkBytes = scope.bytesPerSecond() == 0
                ? CHUNK_BYTES_MAX
                : (int) Math.max(CHUNK_BYTES_MIN, Math.min(CHUNK_BYTES_MAX, scope.bytesPerSecond() / IN_FLIGHT_MAX));
    }

    public VerifyReport run() {
        VerifyMirrorTopicsResponse topics = wire.mirrors(
                PrivateApi.VERIFY_MIRROR_TOPICS,
                new MirrorTopicsRequest(scope.mirror(), scope.topics(), scope.exclude(), List.of()),
                VerifyMirrorTopicsResponse.class);
        wire.check(topics.errorCode(), topics.errorMessage(), "Cannot verify mirror " + scope.mirror());
        Set<String> pushed = pushedTopics();
        partitions = topics.ranges().stream()
                .filter(range ->
                        scope.partitions().isEmpty() || scope.partitions().contains(range.partition()))
                .map(range -> new PartitionProgress(range, scope, pushed.contains(range.topic())))
                .toList();
        metadata = wire.metadata(topicNames());
        partitions.stream()
                .filter(this::isDenied)
                .forEach(partition -> partition.giveUp(
                        "finding its leader needs DESCRIBE on the topic; grant it with the acls add command"));
        partitions.stream()
                .filter(partition -> !partition.isDone())
                .forEach(partition -> ready(partition).add(partition));
        List<MirrorFinding> findings = new ArrayList<>(topics.findings());
        try {
            findings.addAll(readLedger());
        } catch (Refused e) {
            findings.add(FindingKind.LEDGER.of(
                    Severity.UNKNOWN,
                    StatusCode.NOT_CHECKED.of("reason", "recorded losses were not checked: " + e.getMessage())));
        }
        advancedAtMs = nowMs();
        while (inFlight > 0 || lanes.values().stream().anyMatch(lane -> !lane.ready.isEmpty()) || !delayed.isEmpty()) {
            if (nowMs() - advancedAtMs > PATIENCE_MS && inFlight == 0) {
                partitions.stream()
                        .filter(partition -> !partition.isDone())
                        .forEach(partition -> partition.giveUp(lastFailure));
                break;
            }
            sendDue();
            awaitOutcome();
            show();
        }
        return new VerifyReport(scope, partitions, findings, nowMs());
    }

    private Set<String> pushedTopics() {
        return wire
                .describeMirrors(new DescribeClusterMirrorsRequest(List.of(scope.mirror()), false, null, List.of()))
                .stream()
                .flatMap(mirror -> mirror.pushes().stream())
                .map(MirrorTopicDescription::topic)
                .collect(Collectors.toSet());
    }

    private boolean isDenied(PartitionProgress partition) {
        ClusterMetadata.Topic topic = metadata.topics().get(partition.range().topic());
        return topic != null && topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code();
    }

    /** Leaves out the entries of earlier topics with the same names. */
    private List<MirrorFinding> readLedger() {
        LedgerFindings ledger = new LedgerFindings();
        new Ledger(wire, warnings)
                .entries(
                        scope.mirror(),
                        topic -> topic.isEmpty() || metadata.topics().containsKey(topic),
                        entry -> {
                            String topic = entry.value().topic();
                            if (topic.isEmpty()) {
                                // The entry is about the whole cluster.
                                ledger.add(topic, -1, entry.kind(), -1);
                            } else if (metadata.topics()
                                            .get(topic)
                                            .topicId()
                                            .equals(entry.value().topicId())
                                    && (scope.partitions().isEmpty()
                                            || scope.partitions()
                                                    .contains(entry.value().partition()))) {
                                ledger.add(
                                        topic,
                                        entry.value().partition(),
                                        entry.kind(),
                                        entry.value().firstOffset());
                            }
                        });
        return ledger.findings();
    }

    private List<String> topicNames() {
        return partitions.stream()
                .map(partition -> partition.range().topic())
                .distinct()
                .toList();
    }

    private Deque<PartitionProgress> ready(PartitionProgress partition) {
        return lanes.computeIfAbsent(leader(partition.range()), leader -> new Lane()).ready;
    }

    private void sendDue() {
        while (!delayed.isEmpty() && delayed.peek().untilMs() <= nowMs()) {
            PartitionProgress partition = delayed.remove().partition();
            ready(partition).add(partition);
        }
        for (Lane lane : lanes.values()) {
            while (lane.inFlight < IN_FLIGHT_MAX
                    && !lane.ready.isEmpty()
                    && admitAtMs <= nowMs()
                    && nowMs() - advancedAtMs <= PATIENCE_MS) {
                send(lane);
            }
        }
    }

    private void send(Lane lane) {
        PartitionProgress partition = lane.ready.remove();
        int leader = leader(partition.range());
        int requested = chunkBytes;
        inFlight++;
        lane.inFlight++;
        admitAtMs = Math.max(admitAtMs, (double) nowMs() - TICK_MS) + costMs(requested);
        if (leader < 0) {
            deliver(new Outcome(
                    lane,
                    partition,
                    requested,
                    VerifyMirrorRecordsResponse.failed(
                            Errors.LEADER_NOT_AVAILABLE.code(), "the destination partition has no leader")));
            return;
        }
        wire.client()
                .send(leader, PrivateMessages.request(PrivateApi.VERIFY_MIRROR_RECORDS, partition.request(requested)))
                .thenApply(Verification::body)
                .exceptionally(failure -> VerifyMirrorRecordsResponse.failed(
                        Errors.NETWORK_EXCEPTION.code(),
                        "broker " + leader + " did not respond: " + Causes.rootMessage(failure)))
                .thenAccept(response -> deliver(new Outcome(lane, partition, requested, response)));
    }

    private static VerifyMirrorRecordsResponse body(Reply reply) {
        try (reply) {
            return (VerifyMirrorRecordsResponse) ((PrivateMessage) reply.body()).body();
        }
    }

    private int leader(VerifyRange range) {
        ClusterMetadata.Topic topic = metadata.topics().get(range.topic());
        return topic == null
                ? -1
                : topic.partitions().stream()
                        .filter(info -> info.partition() == range.partition())
                        .mapToInt(PartitionInfo::leader)
                        .findFirst()
                        .orElse(-1);
    }

    private double costMs(long size) {
        return scope.bytesPerSecond() == 0 ? 0 : 1000.0 * size / scope.bytesPerSecond();
    }

    private void deliver(Outcome outcome) {
        synchronized (outcomes) {
            outcomes.add(outcome);
            outcomes.notifyAll();
        }
    }

    /** Returns null if there is none within a tick. */
    private Outcome pollOutcome() throws InterruptedException {
        long deadlineMs = nowMs() + TICK_MS;
        synchronized (outcomes) {
            for (long leftMs = TICK_MS; outcomes.isEmpty() && leftMs > 0; leftMs = deadlineMs - nowMs()) {
                outcomes.wait(leftMs);
            }
            return outcomes.poll();
        }
    }

    private void awaitOutcome() {
        Outcome outcome;
        try {
            outcome = pollOutcome();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Refused("The verification was interrupted after " + Numbers.bytes(bytes) + ".", e);
        }
        if (outcome == null) {
            // Waiting for the rate limit is not a stall.
            advancedAtMs = Math.max(advancedAtMs, (long) admitAtMs - PATIENCE_MS / 2);
            return;
        }
        inFlight--;
        outcome.lane().inFlight--;
        VerifyMirrorRecordsResponse response = outcome.response();
        admitAtMs += costMs(response.bytes() - outcome.requestedBytes());
        if (response.errorCode() != 0) {
            onFailure(outcome.partition(), response);
        } else {
            onResponse(outcome.partition(), response);
        }
    }

    private void onResponse(PartitionProgress partition, VerifyMirrorRecordsResponse response) {
        bytes += response.bytes();
        failingSinceMs.remove(partition);
        boolean advanced = partition.accept(response);
        if (advanced) {
            advancedAtMs = nowMs();
        }
        if (partition.isDone()) {
            return;
        }
        if (advanced) {
            ready(partition).addFirst(partition);
        } else {
            // A quota delays in proportion to the excess, and the mirror shares it.
            chunkBytes = Math.max(CHUNK_BYTES_MIN, chunkBytes / 2);
            delayed.add(new Delayed(partition, nowMs() + Math.max(response.throttleMs(), TICK_MS)));
        }
    }

    private void onFailure(PartitionProgress partition, VerifyMirrorRecordsResponse response) {
        lastFailure = Wire.sentence(response.errorCode(), response.errorMessage());
        if (nowMs() - failingSinceMs.computeIfAbsent(partition, key -> nowMs()) > PARTITION_PATIENCE_MS) {
            partition.giveUp(lastFailure);
            return;
        }
        delayed.add(new Delayed(partition, nowMs() + RETRY_MS));
        if (nowMs() - metadataAtMs > RETRY_MS) {
            refreshMetadata();
        }
    }

    /** A destination that does not respond is retried like any other failure, so that the results so far are still reported. */
    private void refreshMetadata() {
        try {
            metadata = wire.metadata(topicNames());
        } catch (Refused e) {
            lastFailure = e.getMessage();
        }
        metadataAtMs = nowMs();
    }

    private void show() {
        if (nowMs() - shownAtMs >= TICK_MS) {
            shownAtMs = nowMs();
            double total = partitions.stream()
                    .mapToDouble(PartitionProgress::estimatedBytes)
                    .sum();
            double done = partitions.stream()
                    .mapToDouble(partition -> partition.estimatedBytes() * partition.fractionDone())
                    .sum();
            onProgress.accept(new Progress(total == 0 ? 0 : done / total, bytes, nowMs()));
        }
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - startNanos);
    }
}
