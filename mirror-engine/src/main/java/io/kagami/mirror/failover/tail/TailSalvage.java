package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.SavedTarget.Range;
import io.kagami.mirror.failover.stop.RegistryNotices;
import io.kagami.mirror.failover.tail.Tails.Reading;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.TailStep;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Saves the tails of stopped topics in kept ranges, or appends them to the topics. A request works for a bounded time, and the next one continues
 * from the stored offsets. Used on the mirror's loop only.
 */
public final class TailSalvage {
    private static final long WORK_MS = 5_000;
    private static final long RETRY_MS = 10_000;
    private static final int PARTITIONS_AT_ONCE = 16;

    /** @param problem why the partition's tail cannot be saved any further now, or null */
    private record Progress(Tail tail, long records, long transactional, boolean continues, Notice problem) {
        Progress(Tail tail, long records, boolean continues, Notice problem) {
            this(tail, records, 0, continues, problem);
        }

        /** No batch identifies such a position, so it is not stored: a later reuse of its offsets could not be noticed. */
        boolean isInGap() {
            return continues && tail.savedHash() == 0;
        }

        Progress end(Notice cause) {
            return new Progress(tail, records, transactional, false, cause);
        }
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Tails tails;
    private final Flow flow;
    private final Flow.Gate requests;

    public TailSalvage(MirrorContext mirror, SourceCluster source, Tails tails) {
        this.mirror = mirror;
        this.source = source;
        this.tails = tails;
        this.flow = mirror.flow();
        this.requests = new Flow.Gate(flow, 1);
    }

    /** A topic without a tail of its own is refused if it is named, and skipped if a pattern matches it. */
    public CompletableFuture<List<TopicResult>> run(TopicRequest request) {
        return requests.run(() -> flow.on(mirror.leadership().catchUp()).thenCompose(current -> {
            TopicSelection selection = TopicSelection.of(mirror, request.topics(), request.exclude());
            List<LocalTopic> stopped = selection.topics().stream()
                    .filter(topic -> topic.role().isStopped())
                    .toList();
            Set<Flag> options = request.permits();
            boolean appends = options.contains(Permit.APPEND);
            List<LocalTopic> registries = appends && !stopped.isEmpty() ? otherRegistries(stopped) : List.of();
            return (appends ? tails.appender().prune() : completedFuture(null))
                    .thenCompose(pruned -> measure(
                            Stream.concat(stopped.stream(), registries.stream()).toList()))
                    .thenCompose(measured -> {
                        Map<String, List<Reading>> readings = new LinkedHashMap<>(measured);
                        List<Notice> warnings = registries.stream()
                                .flatMap(topic -> Stream.ofNullable(readings.remove(topic.name())))
                                .flatMap(List::stream)
                                .filter(this::hasUnsavedSchemas)
                                .map(reading -> StatusCode.REGISTRY_TAIL.of(
                                        "topic", reading.topic().name()))
                                .toList();
                        return saveAll(readings, options)
                                .thenApply(saved -> results(request, selection, saved, warnings));
                    });
        }));
    }

    /** The records of the selected topics can have schema IDs that only the tails of these define. */
    private List<LocalTopic> otherRegistries(List<LocalTopic> selected) {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isStopped() && RegistryNotices.isRegistry(mirror, topic))
                .filter(topic ->
                        selected.stream().noneMatch(other -> other.name().equals(topic.name())))
                .toList();
    }

    private List<TopicResult> results(
            TopicRequest request, TopicSelection selection, Map<String, List<Progress>> saved, List<Notice> warnings) {
        List<TopicResult> results = new ArrayList<>(selection.refused());
        for (LocalTopic topic : selection.topics()) {
            if (saved.containsKey(topic.name())) {
                results.add(result(topic, saved.get(topic.name()), request.permits(), warnings));
            } else if (request.topics().contains(topic.name())) {
                StatusCode cause = topic.role().isStopped() ? StatusCode.TAIL_COPIED_BACK : StatusCode.TAIL_NOT_STOPPED;
                results.add(TopicResults.invalidState(topic.name(), cause.of()));
            }
        }
        return results;
    }

    private CompletableFuture<Map<String, List<Reading>>> measure(List<LocalTopic> topics) {
        return flow.retry(RETRY_MS, () -> tails.measure(topics, true)).exceptionally(failure -> {
            throw new Refused(Errors.NETWORK_EXCEPTION.code(), notSaved(failure).text());
        });
    }

    private CompletableFuture<Map<String, List<Progress>>> saveAll(
            Map<String, List<Reading>> readings, Set<Flag> options) {
        List<Reading> all = readings.values().stream().flatMap(List::stream).toList();
        long deadlineMs = mirror.executor().elapsedMs() + WORK_MS;
        Optional<Reading> registry = all.stream()
                .filter(reading -> options.contains(Permit.APPEND) && hasUnsavedSchemas(reading))
                .findFirst();
        Flow.Gate partitions = new Flow.Gate(flow, PARTITIONS_AT_ONCE);
        Map<String, List<Progress>> byTopic = new TreeMap<>();
        return flow.each(
                        readings.keySet(),
                        PARTITIONS_AT_ONCE,
                        name -> registry.map(first -> completedFuture(readings.get(name).stream()
                                        .map(reading -> held(reading, first))
                                        .toList()))
                                .orElseGet(() -> saveTopic(readings.get(name), partitions, deadlineMs, options))
                                .thenAccept(progress -> byTopic.put(name, progress)))
                .thenApply(saved -> byTopic);
    }

    private CompletableFuture<List<Progress>> saveTopic(
            List<Reading> topic, Flow.Gate partitions, long deadlineMs, Set<Flag> options) {
        return Stages.branch(
                options.contains(Permit.APPEND) && isRecreated(topic)
                        ? place(topic, deadlineMs, options)
                        : completedFuture(KeyPlacement.STAY),
                placement -> {
                    if (placement == null) {
                        return completedFuture(topic.stream()
                                .map(reading -> new Progress(reading.tail(), 0, true, null))
                                .toList());
                    }
                    List<Progress> before = new ArrayList<>();
                    return flow.each(
                            topic,
                            placement.moves() ? 1 : PARTITIONS_AT_ONCE,
                            reading -> before.stream()
                                    // A key can be in several partitions of the source, so each waits until the one
                                    // before it
                                    // is appended.
                                    .filter(earlier ->
                                            placement.moves() && (earlier.continues() || earlier.problem() != null))
                                    .findFirst()
                                    .map(earlier -> completedFuture(
                                            new Progress(reading.tail(), 0, earlier.continues(), earlier.problem())))
                                    .orElseGet(
                                            () -> partitions.run(() -> save(reading, placement, deadlineMs, options)))
                                    .thenApply(progress -> {
                                        before.add(progress);
                                        return progress;
                                    }));
                },
                failure -> completedFuture(topic.stream()
                        .map(reading -> new Progress(
                                reading.tail(),
                                0,
                                false,
                                failure instanceof Halt halt ? halt.notice() : notSaved(failure)))
                        .toList()));
    }

    /** A topic that a push or an export has written has another ID too, but this cluster's records. */
    private static boolean isRecreated(List<Reading> topic) {
        return topic.stream()
                        .anyMatch(reading -> !reading.topic().sourceTopicId().equals(Uuid.ZERO_UUID)
                                && !reading.key()
                                        .topicId()
                                        .equals(reading.topic().sourceTopicId()))
                && topic.stream()
                        .noneMatch(reading ->
                                reading.tail() != null && reading.tail().equalOffset() > 0);
    }

    /** Completes with null if the next request must continue. */
    private CompletableFuture<KeyPlacement> place(List<Reading> topic, long deadlineMs, Set<Flag> options) {
        Optional<String> unknown =
                topic.stream().map(Reading::unknown).filter(Objects::nonNull).findFirst();
        if (unknown.isPresent()) {
            return CompletableFuture.failedFuture(new Halt(StatusCode.TAIL_NOT_SAVED.of("reason", unknown.get())));
        } else if (topic.stream().anyMatch(tails.comparer()::isPending)) {
            return completedFuture(null);
        }
        List<Range> ranges = topic.stream()
                .map(reading -> new Range(reading.tail().savedOffset(), reading.stableOffset()))
                .toList();
        return flow.within(
                Math.max(0, deadlineMs - mirror.executor().elapsedMs()),
                tails.appender()
                        .place(
                                mirror.copyOf(topic.get(0).topic()),
                                topic.get(0).key().topicId(),
                                ranges,
                                options.contains(Permit.DRY_RUN)),
                null);
    }

    private boolean hasUnsavedSchemas(Reading reading) {
        return reading.unknown() == null
                && reading.tail().unsaved() > 0
                && RegistryNotices.isRegistry(mirror, reading.topic());
    }

    /**
     * An append cannot be undone, and only {@code salvage produce} finds schema IDs with two meanings. The other topics wait for its verdict too,
     * because their records can have those IDs. A pending comparison may still show that the registry has no tail.
     */
    private Progress held(Reading reading, Reading registry) {
        return tails.comparer().isPending(registry)
                ? new Progress(reading.tail(), 0, true, null)
                : new Progress(
                        reading.tail(),
                        0,
                        false,
                        StatusCode.REGISTRY_TAIL.of("topic", registry.topic().name()));
    }

    private CompletableFuture<Progress> save(
            Reading reading, KeyPlacement placement, long deadlineMs, Set<Flag> options) {
        Tail tail = reading.tail();
        Progress none = new Progress(tail, 0, false, null);
        if (reading.unknown() != null) {
            return completedFuture(none.end(StatusCode.TAIL_NOT_SAVED.of("reason", reading.unknown())));
        }
        if (tails.comparer().isPending(reading)) {
            return completedFuture(new Progress(tail, 0, true, null));
        }
        boolean placed = options.contains(Permit.APPEND) && isRecreated(List.of(reading));
        if (tail.unsaved() > 0 && reading.key().partition() >= reading.topic().partitions() && !placed) {
            return completedFuture(none.end(StatusCode.TAIL_NEEDS_PARTITIONS.of(
                    "partitions", source.partitions(reading.key().topic()))));
        }
        long to = reading.stableOffset();
        return flow.iterate(
                        new Progress(tail, 0, tail.savedOffset() < to, null),
                        sum -> !sum.continues()
                                || (mirror.executor().elapsedMs() >= deadlineMs
                                        && (!sum.isInGap() || sum.tail().savedOffset() == tail.savedOffset())),
                        sum -> (options.contains(Permit.APPEND)
                                        ? append(reading, placement, sum, to, options)
                                        : step(reading, sum, to))
                                .exceptionally(failure -> sum.end(notSaved(failure))))
                .thenApply(sum ->
                        sum.continues() || sum.problem() != null || sum.tail().savedOffset() >= tail.endOffset()
                                ? sum
                                : sum.end(StatusCode.TAIL_TRANSACTION_OPEN.of()));
    }

    private CompletableFuture<Progress> step(Reading reading, Progress sum, long to) {
        MirrorPartition id = reading.id();
        Tail tail = sum.tail();
        return flow.retry(RETRY_MS, () -> tails.comparer().leader(id).salvageTail(id, range(reading, tail, to)))
                .thenCompose(step -> {
                    Failpoint.reached("salvage:after-ledger");
                    return advance(reading, sum, step, 0, to, true);
                });
    }

    private CompletableFuture<Progress> append(
            Reading reading, KeyPlacement placement, Progress sum, long to, Set<Flag> options) {
        boolean dryRun = options.contains(Permit.DRY_RUN);
        boolean onlyCounts = keepsValues(reading.topic(), options);
        Transactions transactions = transactions(reading.topic(), options);
        // After an export, the source has this cluster's own records above the common offset.
        Tail tail = sum.tail();
        Tail from =
                tail.matchedOffset() > tail.savedOffset() ? tail.savedTo(tail.matchedOffset(), tail.epoch(), 0) : tail;
        return Flow.attempt(() -> tails.appender()
                        .step(
                                reading.topic(),
                                reading.key().partition(),
                                range(reading, from, to),
                                placement,
                                transactions,
                                dryRun || onlyCounts))
                .thenCompose(step -> onlyCounts && step.records() > 0
                        ? completedFuture(sum.end(StatusCode.TAIL_REPLACES_VALUES.of()))
                        : advance(
                                reading,
                                sum,
                                new TailStep(step.nextOffset(), step.records(), step.lastHash()),
                                step.transactional(),
                                to,
                                !dryRun))
                .thenApply(next -> transactions == Transactions.STOP && next.transactional() > 0
                        ? next.end(StatusCode.TAIL_HAS_TRANSACTIONS.of())
                        : next);
    }

    /** Such a topic may still pass a tail that has nothing to append, such as the skipped transactions of a changelog. */
    private boolean keepsValues(LocalTopic topic, Set<Flag> options) {
        return mirror.compacted(topic.name()) && !options.contains(Permit.FORCE);
    }

    /** Applications that resume from their group offsets compute their transactions again. No log says which input a transaction had. */
    private Transactions transactions(LocalTopic topic, Set<Flag> options) {
        if (options.contains(Permit.APPEND_TRANSACTIONS)) {
            return Transactions.APPEND;
        }
        if (options.contains(Permit.SKIP_TRANSACTIONS)
                || topic.role().lastStop().isConsistent()) {
            return Transactions.SKIP;
        }
        boolean hasGroups = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(each -> each.role().isStopped())
                .map(tails::receipt)
                .anyMatch(receipt -> receipt == null || receipt.hasGroups());
        return hasGroups ? Transactions.STOP : Transactions.APPEND;
    }

    private CompletableFuture<Progress> advance(
            Reading reading, Progress sum, TailStep step, long transactional, long to, boolean store) {
        MirrorPartition id = reading.id();
        Tail tail = sum.tail();
        int hash = step.nextOffset() == tail.savedOffset() ? tail.savedHash() : step.lastHash();
        Tail saved = tail.savedTo(step.nextOffset(), reading.leaderEpoch(), hash);
        Progress next = new Progress(
                saved,
                sum.records() + step.records(),
                sum.transactional() + transactional,
                step.nextOffset() < to,
                null);
        if (next.isInGap() || !store) {
            return completedFuture(next);
        }
        tails.stored().put(id.topicId(), id.partition(), saved);
        return tails.stored().flush().thenApply(stored -> next);
    }

    private TailRange range(Reading reading, Tail tail, long to) {
        if (mirror.cluster()
                .topic(reading.key().topic())
                .map(tails::receipt)
                .filter(last -> last.stopId() == tail.stopId())
                .isEmpty()) {
            throw new Refused(Errors.INVALID_REQUEST.code(), "the topic has changed, or its receipt is not loaded yet");
        }
        return new TailRange(
                tail.stopId(), reading.key().topicId(), tail.commonOffset(), reading.aborted(), tail.savedOffset(), to);
    }

    private static Notice notSaved(Throwable failure) {
        return StatusCode.TAIL_NOT_SAVED.of("reason", Texts.reason(failure));
    }

    private TopicResult result(LocalTopic topic, List<Progress> partitions, Set<Flag> options, List<Notice> warnings) {
        Map<String, List<Integer>> failed = IntStream.range(0, partitions.size())
                .filter(number -> partitions.get(number).problem() != null)
                .boxed()
                .collect(Collectors.groupingBy(
                        number -> partitions.get(number).problem().code(), TreeMap::new, Collectors.toList()));
        List<Notice> causes = new ArrayList<>();
        long records = partitions.stream().mapToLong(Progress::records).sum();
        boolean appends = options.contains(Permit.APPEND);
        long skipped = appends && transactions(topic, options) == Transactions.SKIP
                ? partitions.stream().mapToLong(Progress::transactional).sum()
                : 0;
        causes.add((appends
                        ? StatusCode.TAIL_APPENDED.of("records", records).with("skipped", skipped == 0 ? null : skipped)
                        : StatusCode.TAIL_SAVED.of("records", records))
                .with("stopId", topic.desiredIndex())
                .with("firstMark", TailRange.firstMark(topic.desiredIndex()))
                .with("endMark", TailRange.firstMark(topic.desiredIndex() + 1)));
        failed.values().forEach(numbers -> {
            Notice problem = partitions.get(numbers.get(0)).problem();
            causes.add(
                    problem.is(StatusCode.REGISTRY_TAIL)
                            ? problem
                            : problem.with(
                                    Notice.SUBJECTS, Texts.named(numbers, number -> topic.name() + "-" + number)));
        });
        causes.addAll(warnings);
        if (partitions.stream().anyMatch(Progress::continues)) {
            causes.add(StatusCode.TAIL_CONTINUES.of());
        }
        if (topic.role().lastStop().isConsistent()) {
            causes.add(StatusCode.TAIL_RECOMPUTED.of());
        }
        if (mirror.compacted(topic.name()) && !(appends && keepsValues(topic, options))) {
            causes.add(StatusCode.COMMAND_NOTE.of(
                    "reason", "the topic is compacted, so an appended record replaces any newer value of its key"));
        }
        return TopicResult.of(
                topic.name(),
                failed.isEmpty() ? Errors.NONE : Errors.OFFSET_NOT_AVAILABLE,
                causes.toArray(Notice[]::new));
    }
}
