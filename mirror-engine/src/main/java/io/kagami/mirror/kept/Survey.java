package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.kept.LogItems.OnSource;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.Inventory;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.source.SourceIdentity.Doubt;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.undo.coordinator.Predecessors;
import io.kagami.mirror.undo.coordinator.TopicReplacements;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Asks the leaders, the nodes and the source what a mirror keeps. It reads no records, and changes nothing. Used on the mirror's loop only. */
record Survey(
        MirrorContext mirror,
        SourceCluster source,
        PartitionLeaders leaders,
        LogItems logs,
        SavedItems files,
        Predecessors predecessors,
        TopicReplacements replacements,
        Predicate<String> inUndo) {
    private static final long SOURCE_TIMEOUT_MS = 5_000;
    private static final long FILES_TIMEOUT_MS = 15_000;
    private static final String NOT_BACK =
            "the source does not respond; the records return to the topic when it does, or by a failover";

    /**
     *
     * @param unreported the topics whose leaders have not reported all partitions
     */
    record Result(Inventory inventory, SavedItems.Listing saved, StatusSnapshot statuses, List<String> unreported) {
        /** Why the items of the selected topics may be incomplete. */
        List<Notice> gaps(Predicate<String> selected) {
            List<Notice> gaps = new ArrayList<>(saved.gaps());
            List<String> topics = unreported.stream().filter(selected).toList();
            if (!topics.isEmpty()) {
                gaps.add(StatusCode.KEPT_INCOMPLETE.of(
                        "reason",
                        "the leaders of these topics have not reported all partitions: " + Texts.some(topics)));
            }
            return gaps;
        }
    }

    /** @param byTopic omits the topics about which the source has not responded */
    private record SourceView(boolean responds, Map<String, OnSource> byTopic) {
        static final SourceView SILENT = new SourceView(false, Map.of());

        OnSource of(String topic) {
            return byTopic.getOrDefault(topic, OnSource.UNKNOWN);
        }
    }

    /** It never fails. A survey that a replacement has overtaken would mix two topics of one name, so it is repeated. */
    CompletableFuture<Result> run() {
        return afterReplacements()
                .thenCompose(before -> run(SavedItems.Entries.NONE)
                        .thenCompose(found -> afterReplacements()
                                .thenCompose(after ->
                                        after.equals(before) ? completedFuture(found) : run(SavedItems.Entries.NONE))));
    }

    private CompletableFuture<Long> afterReplacements() {
        return mirror.flow().within(SOURCE_TIMEOUT_MS, replacements.settled(), -1L);
    }

    /** Reuses the ledger entries of an earlier survey, if it can. Nothing may be removed by such a result. */
    CompletableFuture<Result> run(SavedItems.Entries previous) {
        Flow flow = mirror.flow();
        SavedItems.Listing late = files.withoutFiles(mirror.name(), "the ledger does not respond");
        return flow.within(
                        FILES_TIMEOUT_MS,
                        Stages.branch(
                                flow.resume(predecessors.load()),
                                loaded -> flow.on(files.list(mirror.name(), previous)),
                                failure -> completedFuture(files.withoutFiles(
                                        mirror.name(),
                                        "the recreated topics cannot be listed: " + Texts.reason(failure)))),
                        late)
                .thenCompose(listing -> {
                    List<LocalTopic> topics = List.copyOf(mirror.cluster().topicsOf(mirror.name()));
                    return leaders.settledStatuses(
                                    topics.stream().map(LocalTopic::name).toList(), part -> false)
                            .thenCompose(statuses -> {
                                List<String> asked = topics.stream()
                                        .filter(topic -> logs.needsSource(topic, statuses.of(topic.name())))
                                        .map(LocalTopic::name)
                                        .toList();
                                boolean skips = mirror.isFrozen()
                                        || (asked.isEmpty()
                                                && listing.byId().isEmpty()
                                                && predecessors.replaced().isEmpty());
                                return (skips
                                                ? completedFuture(SourceView.SILENT)
                                                : flow.within(SOURCE_TIMEOUT_MS, askSource(asked), SourceView.SILENT))
                                        .thenApply(view -> result(topics, statuses, view, listing));
                            });
                });
    }

    /** A source that fails is reported by the items' obstacles, and its cause by describe. */
    private CompletableFuture<SourceView> askSource(List<String> topics) {
        SourceConfigs configs = logs.configs().sourceConfigs();
        return Stages.branch(
                source.metadata(topics),
                metadata -> configs.read(topics.stream().filter(logs::isHeld).toList())
                        .thenCompose(read -> source.identity().confirm(topics).thenApply(doubts -> {
                            Set<String> existing = SourceCluster.userTopics(metadata);
                            Map<String, OnSource> byTopic = new HashMap<>();
                            for (String topic : topics) {
                                Doubt doubt = doubts.get(topic);
                                if (doubt != null && doubt.gone()) {
                                    byTopic.put(topic, existing.contains(topic) ? OnSource.OTHER : OnSource.NOTHING);
                                } else if (doubt == null
                                        && (!logs.isHeld(topic)
                                                || read.configs().containsKey(topic)
                                                || configs.isDenied(topic))) {
                                    byTopic.put(topic, OnSource.SAME);
                                }
                            }
                            // A broker that has just started may not know any topic yet.
                            return metadata.controllerId() < 0 || source.isWrongCluster()
                                    ? SourceView.SILENT
                                    : new SourceView(true, byTopic);
                        })),
                failure -> completedFuture(SourceView.SILENT));
    }

    private Result result(
            List<LocalTopic> topics, StatusSnapshot statuses, SourceView view, SavedItems.Listing listing) {
        List<Item> items = new ArrayList<>();
        Set<String> unknown = new TreeSet<>();
        List<String> unreported = new ArrayList<>();
        List<LocalTopic> mirrored =
                topics.stream().filter(topic -> topic.role().isMirrored()).toList();
        for (LocalTopic topic : topics) {
            List<PartitionStatus> parts = statuses.of(topic.name());
            // The statuses must be those of the topic as it is now.
            boolean reported = mirror.cluster().topic(topic.name()).equals(Optional.of(topic))
                    && parts.size() == topic.partitions()
                    && parts.stream().allMatch(part -> part.log().isPresent());
            boolean undoing =
                    !topic.role().isMirrored() && topic.role().lastStop().isUndo() && inUndo.test(topic.name());
            boolean silent = !reported && (topic.role().isMirrored() || undoing || logs.isHeld(topic.name()));
            if (silent) {
                unreported.add(topic.name());
            }
            if (silent || (logs.needsSource(topic, parts) && view.of(topic.name()) == OnSource.UNKNOWN)) {
                unknown.add(topic.name());
            }
            List<Item> found =
                    undoing ? List.of(LogItems.undoing(topic, parts)) : logs.of(topic, parts, view.of(topic.name()));
            found.forEach(item -> items.add(item.restrict(
                    true, true, reported ? null : "a partition's leader has not responded; check the nodes")));
        }
        listing.byId().values().stream()
                .filter(saved -> !(view.responds() && isReturning(saved, statuses)) && !repeatsLog(saved, statuses))
                .forEach(saved -> items.add(
                        isReturning(saved, statuses) ? saved.item().restrict(false, false, NOT_BACK) : saved.item()));
        predecessors
                .replaced()
                .forEach(row -> items.add(new Item(
                        Item.idOfPredecessor(row.name(), row.topicId()),
                        row.name(),
                        row.topicId(),
                        Cause.RECREATED,
                        Amount.NONE,
                        true,
                        true,
                        null,
                        null)));

        long logBytes = mirrored.stream()
                .flatMap(topic -> statuses.of(topic.name()).stream())
                .flatMap(part -> part.log().stream())
                .mapToLong(Position::sizeInBytes)
                .sum();
        Inventory inventory = new Inventory(
                items.stream().map(this::restrict).toList(),
                unknown,
                listing.gaps().isEmpty(),
                view.responds(),
                mirrored.size(),
                logBytes);
        return new Result(inventory, listing, statuses, unreported);
    }

    /** Whether the records of a handover are being mirrored back, so that the source has them. */
    private static boolean isReturning(SavedItems.Saved saved, StatusSnapshot statuses) {
        return saved instanceof SavedItems.Range kept
                && kept.range().purpose().isOwned()
                && statuses.of(kept.range().origin().topic()).stream()
                        .noneMatch(part ->
                                part.phase() == Phase.FAILED && part.state().retryAttempt() < 0);
    }

    /** Before a recreated topic's copy is deleted, and after an undo has refilled it, the topic's own item stands for its ranges. */
    private static boolean repeatsLog(SavedItems.Saved saved, StatusSnapshot statuses) {
        return saved instanceof SavedItems.Range kept
                && kept.range().cause() == Cause.RECREATED
                && statuses.of(kept.range().origin().topic()).stream()
                        .filter(part -> part.id().equals(kept.range().origin()))
                        .flatMap(part -> part.log().stream())
                        .anyMatch(log -> log.startOffset() <= kept.range().fromOffset()
                                && kept.range().toOffset() <= log.endOffset());
    }

    /** An item expires only while its topic is plainly mirrored, or gone. */
    private Item restrict(Item item) {
        Optional<LocalTopic> local = mirror.cluster().topic(item.topic());
        boolean plain = local.map(LocalTopic::role)
                .map(role -> role.isMirroredBy(mirror.name())
                        && role.isFetched()
                        && !role.isForwarded()
                        && !role.isPushed()
                        && role.refill() == TopicRole.Refill.NONE)
                .orElse(true);
        boolean mirrored = local.filter(topic -> topic.role().isMirroredBy(mirror.name())
                        && topic.topicId().equals(item.topicId()))
                .isPresent();
        boolean replaced = item.cause() == Cause.RECREATED
                && predecessors.get(item.topicId()).isPresent()
                && local.filter(topic -> !topic.role().isMirroredBy(mirror.name()))
                        .isEmpty();
        return item.restrict(
                (mirrored || replaced || item.cause() == Cause.UNDOING) && !mirror.isFrozen(),
                plain && !mirror.isFrozen(),
                obstacle(item.topic()).orElse(null));
    }

    /** Why nothing of the topic may be removed at this moment. */
    Optional<String> obstacle(String topic) {
        if (mirror.isFrozen()) {
            return Optional.of("the cluster is frozen");
        } else if (inUndo.test(topic)) {
            return Optional.of(LogItems.IN_UNDO);
        }
        return mirror.cluster().operations().of(mirror.name()).stream()
                        .anyMatch(operation -> operation.startsPushOf(topic))
                ? Optional.of("a push of the topic is starting; wait for that operation")
                : Optional.empty();
    }
}
