package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.kept.core.Inventory;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs one accept operation. Its request has the IDs of the items that were confirmed, and it removes no others. An item that no longer exists counts as
 * done, so a successor resumes the operation by running it again. Used on the mirror's loop only.
 */
final class AcceptCommand {
    private static final int TOPICS_IN_FLIGHT = 8;

    /** After an election, the leaders and the source need a moment before they respond to a new coordinator. */
    private static final long PATIENCE_MS = 30_000;

    private static final long RETRY_MS = 1_000;

    private final MirrorContext mirror;
    private final Removals removals;
    private final RecordCounts counts;
    private final ExpiryTimer expiry;
    private final Operation operation;
    private final boolean expired;
    private final Map<String, List<String>> idsByTopic = new TreeMap<>();

    /** By the IDs of their items. */
    private final Map<String, ListedId> listed = new HashMap<>();

    /** The topics as they were before the last survey. */
    private final Map<String, LocalTopic> before = new HashMap<>();

    private int done;

    AcceptCommand(
            MirrorContext mirror, Removals removals, RecordCounts counts, ExpiryTimer expiry, Operation operation) {
        this.counts = counts;
        this.mirror = mirror;
        this.removals = removals;
        this.expiry = expiry;
        this.operation = operation;
        this.expired = operation.request().selection().permits().contains(Mark.EXPIRED);
        operation.request().selection().topics().forEach(topic -> idsByTopic.put(topic, new ArrayList<>()));
        operation.request().keptIds().stream().map(ListedId::parse).forEach(id -> {
            listed.put(id.itemId(), id);
            idsByTopic
                    .computeIfAbsent(Item.topicOf(id.itemId()), topic -> new ArrayList<>())
                    .add(id.itemId());
        });
    }

    CompletableFuture<?> run() {
        return survey(mirror.executor().elapsedMs() + (operation.isResumed() ? PATIENCE_MS : 0))
                .thenCompose(found -> counts.count(
                                found.inventory().items().stream()
                                        .filter(item -> idsByTopic.containsKey(item.topic()))
                                        .toList(),
                                found)
                        .thenCompose(counted -> acceptAll(counted, found)));
    }

    private CompletableFuture<List<Void>> acceptAll(List<Item> items, Survey.Result found) {
        Map<String, List<Item>> present = items.stream().collect(Collectors.groupingBy(Item::topic));
        Predicate<Item> due = expiry.due(found.inventory());
        advance();
        return mirror.flow()
                .each(
                        idsByTopic.keySet(),
                        TOPICS_IN_FLIGHT,
                        topic -> Stages.accept(
                                Flow.attempt(() -> accept(topic, present.getOrDefault(topic, List.of()), found, due)),
                                this::add,
                                failure -> add(
                                        failure instanceof Halt halt
                                                ? TopicResults.invalidState(topic, halt.notice())
                                                : TopicResults.failed(topic, failure))));
    }

    private CompletableFuture<Survey.Result> survey(long deadlineMs) {
        before.clear();
        mirror.cluster().topicsOf(mirror.name()).forEach(topic -> before.put(topic.name(), topic));
        return removals.survey().run().thenCompose(found -> {
            Set<String> ids = listed.keySet();
            Inventory inventory = found.inventory();
            Set<String> ready = inventory.items().stream()
                    .filter(item -> item.obstacle() == null)
                    .map(Item::id)
                    .collect(Collectors.toSet());
            boolean waits =
                    inventory.items().stream().anyMatch(item -> ids.contains(item.id()) && !ready.contains(item.id()))
                            || ids.stream().anyMatch(id -> !ready.contains(id) && !inventory.covers(id));
            return waits && mirror.executor().elapsedMs() < deadlineMs
                    ? mirror.flow().delay(RETRY_MS).thenCompose(later -> survey(deadlineMs))
                    : completedFuture(found);
        });
    }

    private void advance() {
        if (!operation.hasEnded()) {
            operation.advance(State.ACCEPTING, done, idsByTopic.size());
        }
    }

    private void add(TopicResult result) {
        operation.add(result);
        done++;
        advance();
    }

    private CompletableFuture<TopicResult> accept(
            String topic, List<Item> present, Survey.Result found, Predicate<Item> due) {
        Set<String> ids = new TreeSet<>(idsByTopic.get(topic));
        List<Item> items = Stream.concat(
                        grown(ids, present, found), present.stream().filter(item -> ids.contains(item.id())))
                // Passing a retention gap can extend a range, and no undo may find a predecessor without its ranges.
                .sorted(Comparator.<Item, Boolean>comparing(item -> !Item.isSaved(item.id()))
                        .thenComparing(item -> Item.keptIdOf(item.id()).isPresent()))
                .toList();
        check(ids, items, present, found);
        if (expired && !items.stream().allMatch(due)) {
            throw new Halt(StatusCode.ACCEPT_BLOCKED.of("reason", "the expiry has been postponed"));
        }
        requireRunning();
        return mirror.flow()
                .each(
                        items,
                        1,
                        item -> counts.held()
                                .keepUncounted(
                                        item.cause(),
                                        before.get(topic),
                                        listed.getOrDefault(item.id(), new ListedId(item.id(), List.of()))))
                .thenCompose(kept -> remove(topic, ids, items, found)
                        .thenApply(removed -> AcceptanceEntries.result(
                                topic, items, kept.stream().reduce(0L, Long::sum))));
    }

    private CompletableFuture<?> remove(String topic, Set<String> ids, List<Item> items, Survey.Result found) {
        requireRunning();
        CompletableFuture<?> steps = mirror.flow()
                .on(AcceptanceEntries.write(
                        mirror.ledger(),
                        mirror.name(),
                        items,
                        expired,
                        mirror.executor().nowMs()));
        // The predecessor may have deleted the copy, and discovery starts only the topics of topics.include.
        if (operation.isResumed()
                && mirror.cluster().topic(topic).isEmpty()
                && ids.stream().anyMatch(id -> Item.hasCause(id, Cause.RECREATED) && !Item.isSaved(id))) {
            steps = steps.thenCompose(recorded -> removals.startAnew(topic));
        }
        for (Item item : items) {
            steps = steps.thenCompose(previous -> {
                requireRunning();
                advance();
                return removals.remove(item, before.get(topic), found);
            });
        }
        return steps;
    }

    /** The confirmed parts of the ranges that have grown since. Their expiry has begun again, so only an operator accepts them. */
    private Stream<Item> grown(Set<String> ids, List<Item> present, Survey.Result found) {
        Set<String> unchanged = present.stream().map(Item::id).collect(Collectors.toSet());
        return ids.stream()
                .filter(id -> !expired && !unchanged.contains(id))
                .flatMap(id -> found.saved().find(id).stream())
                .filter(saved -> saved instanceof SavedItems.Range kept
                        && !kept.range().purpose().isOwned())
                .map(SavedItems.Saved::item);
    }

    private void requireRunning() {
        if (operation.hasEnded()) {
            throw new Halt(StatusCode.OPERATION_EXPIRED.of());
        }
    }

    /** Refuses the whole topic before anything of it is removed. */
    private static void check(Set<String> ids, List<Item> items, List<Item> present, Survey.Result found) {
        Set<String> absent = new TreeSet<>(ids);
        items.forEach(item -> absent.remove(item.id()));
        items.stream().map(Item::obstacle).filter(Objects::nonNull).findFirst().ifPresent(obstacle -> {
            throw new Halt(StatusCode.ACCEPT_BLOCKED.of("reason", obstacle));
        });
        if (!absent.stream().allMatch(found.inventory()::covers)) {
            throw new Halt(
                    found.gaps(topic -> absent.stream().map(Item::topicOf).anyMatch(topic::equals)).stream()
                            .findFirst()
                            .orElse(StatusCode.KEPT_INCOMPLETE.of("reason", "the source does not respond")));
        }
        // The items in a topic's log overlap, so the removal of one could take the records of another.
        if (!ids.stream().allMatch(Item::isSaved)
                && present.stream().anyMatch(item -> !Item.isSaved(item.id()) && !ids.contains(item.id()))) {
            throw new Halt(StatusCode.KEPT_CHANGED.of());
        }
    }
}
