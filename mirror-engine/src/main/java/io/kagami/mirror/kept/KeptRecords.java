package io.kagami.mirror.kept;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.Inventory;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.undo.coordinator.Predecessors;
import io.kagami.mirror.undo.coordinator.TopicReplacements;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry point of this package: lists what one mirror keeps, accepts it on request, and lets it expire. Used on the mirror's loop only. */
public final class KeptRecords {
    private static final Logger LOG = LoggerFactory.getLogger(KeptRecords.class);

    /** Each expiry is a stored operation, so one that keeps failing must not displace the others from the list of recent ones. */
    private static final int SURVEYS_AFTER_FAILURE = 10;

    private static final long RECOUNT_MS = 3_600_000;
    private static final int ITEMS_PER_EXPIRY = 1_000;

    /** The work of other features on which an accept builds. */
    public interface Commands {
        CompletionStage<MirrorOperation> submit(OperationRequest request);

        boolean isInUndo(String topic);

        /** Takes a topic that is about to be deleted out of the consistent cut and the covered offsets. */
        CompletableFuture<Void> forget(LocalTopic topic);

        CompletableFuture<List<TopicResult>> startAnew(String topic);

        CompletableFuture<List<TopicResult>> recover(String topic, Set<Flag> permits);
    }

    private final MirrorContext mirror;
    private final Commands commands;
    private final Survey survey;
    private final RecordCounts counts;
    private final Removals removals;
    private final ExpiryTimer expiry;

    /** Null until the first survey has ended. */
    private Survey.Result latest;

    /** Null while a periodic survey runs, and before {@link #begin}. */
    private MirrorExecutor.Cancel timer;

    /** By ID, the last counts for {@link #latest()}. */
    private final Map<String, Amount> counted = new HashMap<>();

    private long recountAtMs = Long.MIN_VALUE;
    private boolean counting;
    private boolean expiring;
    private long expiryPausedUntilMs = Long.MIN_VALUE;

    public KeptRecords(
            MirrorContext mirror,
            int term,
            SourceCluster source,
            PartitionLeaders leaders,
            ConfigSync configs,
            Predecessors predecessors,
            TopicReplacements replacements,
            Commands commands) {
        this.mirror = mirror;
        this.commands = commands;
        LogItems logs = new LogItems(mirror, configs);
        this.survey = new Survey(
                mirror,
                source,
                leaders,
                logs,
                new SavedItems(mirror.cluster(), mirror.saved(), mirror.ledger()),
                predecessors,
                replacements,
                commands::isInUndo);
        this.counts = new RecordCounts(mirror, leaders, new HeldCleaning(mirror, source, leaders, logs));
        this.removals = new Removals(mirror, term, survey, commands);
        this.expiry = new ExpiryTimer(mirror);
    }

    /** The surveys end with the coordinator's term. */
    public void begin() {
        timer = mirror.executor().after(expiry.intervalMs(), this::round);
    }

    /** Applies a changed retention. */
    public void configured() {
        if (timer != null) {
            timer.cancel();
            begin();
        }
    }

    private void round() {
        timer = null;
        mirror.whenDone(
                expiry.load()
                        .thenCompose(loaded -> survey.run(
                                latest == null
                                        ? SavedItems.Entries.NONE
                                        : latest.saved().entries()))
                        .thenCompose(found -> expiry.advance(found.inventory()).thenApply(stored -> found)),
                found -> {
                    publish(found);
                    expirePurges(found);
                    expire(found.inventory());
                    begin();
                },
                failure -> {
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot load or store the times of the kept records; retrying");
                    begin();
                });
    }

    private void publish(Survey.Result found) {
        latest = found;
        counted.keySet()
                .retainAll(found.inventory().items().stream().map(Item::id).collect(Collectors.toSet()));
        mirror.meters()
                .kept()
                .publish(expiry.rows(found.inventory(), found.inventory().items()));
    }

    /** Ordinary purges are many, so they end without an operation or a ledger entry. On a full disk they make room for what is not mirrored yet. */
    private void expirePurges(Survey.Result found) {
        Predicate<Item> due =
                mirror.saved().lacksSpace() ? expiry.scheduled(found.inventory()) : expiry.due(found.inventory());
        List<Item> items = found.inventory().items().stream()
                .filter(item -> item.cause().endsByItself() && due.test(item))
                .toList();
        mirror.whenDone(
                mirror.flow().each(items, ITEMS_PER_EXPIRY, item -> removals.remove(item, null, found)),
                removed -> {},
                failure -> LOG.atWarn()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Not all expired purges were removed; retrying later"));
    }

    private void expire(Inventory inventory) {
        List<String> ids = inventory.items().stream()
                .filter(item -> !item.cause().endsByItself())
                .filter(expiry.due(inventory))
                .map(Item::id)
                .limit(ITEMS_PER_EXPIRY)
                .toList();
        if (ids.isEmpty() || expiring || mirror.executor().elapsedMs() < expiryPausedUntilMs) {
            return;
        }
        expiring = true;
        OperationRequest request = OperationRequest.accept(
                MirrorOperation.newId(),
                ids.stream().map(Item::topicOf).distinct().toList(),
                ids,
                Set.of(Mark.EXPIRED));
        mirror.whenDone(
                mirror.flow()
                        .<MirrorOperation>iterate(
                                null,
                                status -> status != null && status.state().isFinal(),
                                status -> commands.submit(request)),
                status -> onExpiry(
                        request,
                        status.state() == MirrorOperation.State.SUCCEEDED ? null : "see the operation's result"),
                failure -> onExpiry(request, Texts.reason(failure)));
    }

    /** @param failure null after a success */
    private void onExpiry(OperationRequest request, String failure) {
        expiring = false;
        if (failure != null) {
            expiryPausedUntilMs = mirror.executor().elapsedMs() + SURVEYS_AFTER_FAILURE * expiry.intervalMs();
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("operation", request.id())
                    .addKeyValue("reason", failure)
                    .log("Not all expired records were removed; retrying later");
        }
    }

    /** Surveys now, and counts the records of the selected topics. */
    public CompletableFuture<ListKeptRecordsResponse> list(TopicRequest request) {
        request.topics().stream()
                .filter(word -> TopicSelector.plainName(word) && !word.equals(TopicSelector.ALL))
                .flatMap(name -> TopicSelection.withoutPrefix(mirror, name).stream())
                .findFirst()
                .ifPresent(refusal -> {
                    throw new Refused(refusal.errorCode(), refusal.topic() + ": " + refusal.errorMessage());
                });
        TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
        return expiry.loaded().thenCompose(loaded -> survey.run()).thenCompose(found -> {
            publish(found);
            return counts.list(
                            found.inventory().items().stream()
                                    .filter(item -> selector.matches(item.topic()))
                                    .toList(),
                            found)
                    .thenApply(items -> {
                        items.forEach(
                                item -> counted.put(ListedId.parse(item.id()).itemId(), item.amount()));
                        return new ListKeptRecordsResponse(
                                (short) 0, null, expiry.rows(found.inventory(), items), found.gaps(selector::matches));
                    });
        });
    }

    /** The last survey. It does not wait for counts, so a new item has a bound at first. */
    public MirrorHealth.Kept latest() {
        if (latest == null) {
            return new MirrorHealth.Kept(
                    List.of(),
                    List.of(StatusCode.KEPT_INCOMPLETE.of("reason", "the mirror's coordinator has just started")));
        }
        recount(latest);
        List<Item> items = latest.inventory().items().stream()
                .map(item -> Item.keptIdOf(item.id()).isPresent()
                        ? item
                        : item.with(counted.getOrDefault(item.id(), RecordCounts.bound(item, latest))))
                .toList();
        return new MirrorHealth.Kept(
                expiry.rows(latest.inventory(), items).stream()
                        .map(KeptItem::withoutIds)
                        .toList(),
                latest.gaps(topic -> true));
    }

    private void recount(Survey.Result found) {
        boolean all = mirror.executor().elapsedMs() >= recountAtMs;
        List<Item> items = found.inventory().items().stream()
                .filter(item -> all || !counted.containsKey(item.id()))
                .toList();
        if (counting || items.isEmpty()) {
            return;
        }
        counting = true;
        mirror.whenDone(counts.count(items, found), results -> {
            counting = false;
            if (all) {

                recountAtMs = mirror.executor().elapsedMs() + RECOUNT_MS;
            }
            results.forEach(item -> counted.put(item.id(), item.amount()));
        });
    }

    public ConfigAcceptance configAcceptance() {
        return new ConfigAcceptance(counts.held());
    }

    public Runnable command(Operation operation) {
        return () -> mirror.whenDone(
                new AcceptCommand(mirror, removals, counts, expiry, operation).run(),
                done -> {
                    operation.finish();
                    mirror.whenDone(survey.run(), this::publish);
                },
                operation::fail);
    }
}
