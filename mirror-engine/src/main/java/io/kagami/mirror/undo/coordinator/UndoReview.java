package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** Looks at the mirrored topics of one undo together. It changes nothing. Used on the mirror's loop only. */
final class UndoReview {
    /** How long the mirror gets to save what the source has just deleted. */
    private static final long DELETION_MS = 10_000;

    private static final long POLL_MS = 500;

    private final UndoContext context;
    private final MirrorContext mirror;
    private final OperationRequest request;

    /** Null until it is found. */
    private PastState past;

    /** By topic, what it would change. */
    private final Map<String, List<Notice>> notices = new TreeMap<>();

    private final Map<String, Notice> refusals = new TreeMap<>();

    /** By topic, the ID of the predecessor that returns in its place. Later looks keep to this choice. */
    private final Map<String, Uuid> chosen = new HashMap<>();

    UndoReview(UndoContext context, OperationRequest request) {
        this.context = context;
        this.mirror = context.mirror();
        this.request = request;
    }

    Map<String, List<Notice>> notices() {
        return notices;
    }

    Map<String, Notice> refusals() {
        return refusals;
    }

    /** Fills {@link #notices} and {@link #refusals}. A topic that only a pattern has selected is in neither if it has nothing to undo. */
    CompletableFuture<Void> admit(List<String> names) {
        List<String> mirrored = new ArrayList<>();
        names.forEach(name -> refusal(name).ifPresentOrElse(cause -> refuse(name, cause), () -> mirrored.add(name)));
        return findPast(mirrored)
                .thenCompose(found -> refuseReversals(mirrored))
                .thenCompose(checked -> settled(mirrored))
                .thenCompose(reviews -> {
                    reviews.forEach(this::choose);
                    return chosen.isEmpty()
                            ? completedFuture(reviews)
                            : settled(reviews.stream()
                                    .map(review -> review.topic().name())
                                    .toList());
                })
                .thenCompose(reviews -> context.flow()
                        .each(
                                reviews,
                                UndoContext.TOPICS_AT_ONCE,
                                review -> guard(review.topic().name(), () -> admit(review))))
                .thenAccept(all -> {});
    }

    /** An undo reverses the latest mistake, so a predecessor returns only if its successor has lost nothing. */
    private void choose(TopicReview review) {
        if (review.earlier().isEmpty() && (past != null || review.mistake().isEmpty() || review.isEmpty())) {
            candidate(review.topic().name())
                    .filter(row ->
                            !row.sourceTopicId().equals(review.source().topic().id()))
                    .ifPresent(row -> chosen.put(row.name(), row.topicId()));
        }
    }

    private Optional<Predecessor> candidate(String name) {
        return context.predecessors().replaced(name).stream()
                .filter(row -> past == null || past.topicId(name).equals(row.topicId()))
                .findFirst();
    }

    private Optional<Predecessor> earlier(String name) {
        if (!chosen.containsKey(name) && mirror.cluster().topic(name).isEmpty()) {
            chosen.put(
                    name,
                    candidate(name)
                            .orElseThrow(() -> new Halt(StatusCode.UNDO_NO_COPY.of()))
                            .topicId());
        }
        return Optional.ofNullable(chosen.get(name))
                .map(id -> context.predecessors().get(id).orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of())));
    }

    boolean hasCopy(String name) {
        return mirror.cluster().topic(name).isPresent() || candidate(name).isPresent();
    }

    /** What the undo returns under this name. */
    TopicCopy copyOf(String name) {
        return earlier(name).map(context.predecessors()::copyOf).orElseGet(() -> context.copy(name));
    }

    private void refuse(String name, Notice cause) {
        boolean unconcerned = cause.is(StatusCode.UNDO_NOTHING) || cause.is(StatusCode.UNDO_OF_STOPPED);
        if (!unconcerned || !request.unnamedTopics().contains(name)) {
            refusals.put(name, cause);
        }
    }

    private Optional<Notice> refusal(String name) {
        LocalTopic topic = mirror.cluster()
                .topic(name)
                .or(() -> context.predecessors().replaced(name).stream()
                        .findFirst()
                        .map(row -> context.predecessors().copyOf(row).topic()))
                .filter(found -> mirror.name().equals(found.mirror()))
                .orElse(null);
        if (topic == null) {
            return Optional.of(StatusCode.UNDO_NO_COPY.of());
        } else if (!topic.role().isMirrored()) {
            return Optional.of(StatusCode.UNDO_OF_STOPPED.of());
        } else if (topic.role().isForwarded()) {
            return Optional.of(StatusCode.TOPIC_FORWARDED.of());
        } else if (topic.role().isPushed()) {
            return Optional.of(StatusCode.TOPIC_PUSHED.of("mirror", topic.role().pusher()));
        } else if (topic.role().isPaused()) {
            return Optional.of(StatusCode.TOPIC_PAUSED.of());
        }
        return Optional.ofNullable(mirror.config().exclude().excludedBy(name)).map(StatusCode.EXCLUDED_BY_RULE::about);
    }

    private <T> CompletableFuture<Optional<T>> guard(String name, Supplier<CompletableFuture<T>> step) {
        return Stages.map(context.retry(step), Optional::ofNullable, failure -> {
            refuse(
                    name,
                    failure instanceof Halt halt
                            ? halt.notice()
                            : StatusCode.UNDO_NOT_BEGUN.of("reason", Texts.reason(failure)));
            return Optional.empty();
        });
    }

    private CompletableFuture<?> findPast(List<String> names) {
        if (!has(Mark.TO_POINT) || names.isEmpty()) {
            return completedFuture(null);
        }
        List<String> all = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
        return context.transactionalProducers(names)
                .thenCompose(own -> own.values().stream().allMatch(Set::isEmpty)
                        ? completedFuture(own)
                        : context.transactionalProducers(Stream.concat(all.stream(), names.stream())
                                .distinct()
                                .toList()))
                .thenCompose(producers -> Stages.accept(
                        context.flow().on(mirror.points().find(mirror.name(), names, request.toTimeMs())),
                        point -> {
                            past = PastState.of(
                                    mirror,
                                    point,
                                    names.stream()
                                            .anyMatch(name -> !producers
                                                    .getOrDefault(name, Set.of())
                                                    .isEmpty()));
                            names.forEach(
                                    name -> sharing(name, names, producers).ifPresent(cause -> refuse(name, cause)));
                        },
                        failure -> {
                            names.forEach(
                                    name -> refuse(name, StatusCode.UNDO_NO_POINT.of("reason", Texts.reason(failure))));
                            names.clear();
                        }));
    }

    /** A relative time moves, so a repeated command could otherwise return the records that its first run has removed. */
    private CompletableFuture<?> refuseReversals(List<String> names) {
        return past == null || has(Permit.FORCE)
                ? completedFuture(null)
                : context.retry(mirror.ledger()::entriesWithFiles)
                        .thenAccept(entries -> entries.stream()
                                .map(LossLedger.FileEntry::entry)
                                .filter(entry -> names.contains(entry.topic()) && past.reverses(entry))
                                .forEach(entry -> refuse(
                                        entry.topic(),
                                        StatusCode.UNDO_REVERSES_UNDO.of(
                                                "time",
                                                Times.format(past.timeMs()),
                                                "undone",
                                                Times.format(entry.timeMs())))));
    }

    private Optional<Notice> sharing(String name, List<String> selected, Map<String, Set<Long>> producers) {
        List<String> others = producers.keySet().stream()
                .filter(other -> !selected.contains(other)
                        && !Collections.disjoint(producers.get(other), producers.getOrDefault(name, Set.of())))
                .toList();
        return has(Permit.FORCE)
                ? Optional.empty()
                : TopicResults.naming(StatusCode.UNDO_SHARES_TRANSACTIONS, others).stream()
                        .findAny();
    }

    /** As {@link #look}, with the deletions. An operator can be faster than the mirror, which saves deleted records only after it has reviewed them. */
    CompletableFuture<List<TopicReview>> settled(List<String> names) {
        long deadlineMs = mirror.executor().elapsedMs() + DELETION_MS;
        return look(names)
                .thenCompose(first -> context.flow()
                        .iterate(
                                first,
                                reviews -> mirror.executor().elapsedMs() >= deadlineMs
                                        || reviews.stream().noneMatch(TopicReview::awaitsDeletion),
                                reviews -> context.flow()
                                        .delay(POLL_MS)
                                        .thenCompose(later -> look(reviews.stream()
                                                .map(review -> review.topic().name())
                                                .toList()))))
                // The ledger is read last, because a log follows a deletion only after its entry is written.
                .thenCompose(reviews -> context.deletions(reviews.stream()
                                .map(review -> review.topic().topicId())
                                .collect(Collectors.toSet()))
                        .thenApply(deletions -> reviews.stream()
                                .map(review -> review.with(deletions))
                                .toList()));
    }

    /** It omits a topic that cannot be looked at, and adds its refusal. */
    CompletableFuture<List<TopicReview>> look(List<String> names) {
        return context.flow()
                .each(
                        names,
                        UndoContext.TOPICS_AT_ONCE,
                        name -> guard(
                                name, () -> context.replacements().settled(name).thenCompose(free -> look(name))))
                .thenApply(found -> found.stream().flatMap(Optional::stream).toList());
    }

    private CompletableFuture<TopicReview> look(String name) {
        refusal(name).ifPresent(cause -> {
            throw new Halt(cause);
        });
        Optional<LocalTopic> local = mirror.cluster().topic(name);
        return local.map(context::statuses).orElse(completedFuture(List.of())).thenCompose(statuses -> {
            // An earlier attempt has ended before its stop.
            local.flatMap(context.predecessors()::reinstated)
                    .filter(row -> statuses.stream()
                            .allMatch(status -> status.log().orElseThrow().endOffset() == 0))
                    .ifPresent(row -> chosen.put(name, row.topicId()));
            Optional<Predecessor> earlier = earlier(name);
            TopicCopy copy = copyOf(name);
            return context.target()
                    .read(copy)
                    .thenCompose(source -> (earlier.isPresent()
                                    ? completedFuture(List.<PartitionStatus>of())
                                    : context.statuses(copy.topic()))
                            .thenApply(logs -> new TopicReview(
                                    context,
                                    copy,
                                    earlier,
                                    source,
                                    logs,
                                    List.of(),
                                    Optional.ofNullable(past),
                                    !request.unnamedTopics().contains(name))));
        });
    }

    private CompletableFuture<Void> admit(TopicReview review) {
        if (past == null && review.mistake().isEmpty() && !review.hasUnfollowedDeletion()) {
            throw new Halt(StatusCode.UNDO_NOTHING.of());
        }
        review.requirePossible();
        return context.target()
                .check(review.copy(), review.source(), has(Permit.ACCEPT_MARKERS))
                .thenCompose(cost -> {
                    if (past == null && review.mistake().isEmpty() && !review.lacksRetained(cost.leading())) {
                        throw new Halt(StatusCode.UNDO_NOTHING.of());
                    }
                    return new UndoPreview(context, review, review.plan(request.toTimeMs())).notices(cost);
                })
                .thenCompose(found -> requirePlaces(review).thenApply(placed -> found))
                .thenAccept(found -> {
                    requireNoReaders(found);
                    notices.put(review.topic().name(), found);
                });
    }

    /** Fails with a {@link Halt} if the undo would append a key that has no place. A return to a point appends nothing. */
    CompletableFuture<?> requirePlaces(TopicReview review) {
        return past == null ? context.place(review.copy(), review.source(), true) : completedFuture(null);
    }

    /** Kafka neither shows a consumer without a group, nor can it hide the empty records from one. So only the operator can rule it out. */
    private void requireNoReaders(List<Notice> preview) {
        if (preview.stream().anyMatch(notice -> notice.is(StatusCode.UNDO_PLACEHOLDERS))
                && !request.isDryRun()
                && !has(Permit.CONSUMERS_STOPPED)
                && mirror.cluster().supports(Feature.FORMAT_11)) {
            throw new Halt(StatusCode.UNDO_PLACEHOLDERS.of());
        }
    }

    private boolean has(Flag permit) {
        return request.selection().permits().contains(permit);
    }
}
