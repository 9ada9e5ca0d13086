package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Counts what {@code recover --accept-config} removes, and keeps what a confirmed count has missed. Used on the mirror's loop only. */
public final class ConfigAcceptance {
    private static final int TOPICS_IN_FLIGHT = 2;
    /** The command must respond in time even with many large topics, or a silent source. */
    private static final long TIMEOUT_MS = 10_000;

    private final MirrorContext mirror;
    private final ConfigSync sync;
    private final HeldCleaning held;

    ConfigAcceptance(HeldCleaning held) {
        this.mirror = held.mirror();
        this.sync = held.logs().configs();
        this.held = held;
    }

    /**
     * Completes with a notice for each topic that holds anything. It never fails.
     *
     * @param preview whether each count names the {@link ListedId} that confirms it
     */
    public CompletableFuture<Map<String, Notice>> count(List<String> topics, boolean preview) {

        Map<String, Notice> counted = new HashMap<>();
        Notice late = StatusCode.ACCEPT_NOT_COUNTED.of(
                "reason", "the count took too long; check the source, or select fewer topics");
        return mirror.flow()
                .eachWithin(
                        TIMEOUT_MS,
                        sync.sourceConfigs()
                                .read(topics)
                                .thenApply(found ->
                                        topics.stream().filter(this::isHeld).toList()),
                        TOPICS_IN_FLIGHT,
                        name -> mirror.cluster()
                                .topic(name)
                                .map(topic -> count(topic, preview).thenAccept(notice -> counted.put(name, notice)))
                                .orElseGet(() -> completedFuture(null)))
                .thenApply(done -> topics.stream()
                        .filter(this::isHeld)
                        .collect(Collectors.toMap(topic -> topic, topic -> counted.getOrDefault(topic, late))));
    }

    private boolean isHeld(String topic) {
        return held.records(topic).any();
    }

    private CompletableFuture<Notice> count(LocalTopic topic, boolean preview) {
        String id = id(topic);
        boolean confirmable = preview && mirror.cluster().supports(Feature.FORMAT_11);
        return Stages.map(
                held.count(Cause.CONFIG_HELD, topic),
                count -> (count.removed().exact() ? StatusCode.ACCEPT_REMOVES : StatusCode.ACCEPT_REMOVES_AT_MOST)
                        .of("records", count.removed().records())
                        .with(KeptItem.ID, confirmable ? new ListedId(id, count.reaches()) : null),
                failure -> StatusCode.ACCEPT_NOT_COUNTED.of("reason", Texts.reason(failure)));
    }

    /** It changes with the configs that would apply. Unlike an item's, it needs no sync to have marked the hold. */
    private String id(LocalTopic topic) {
        return Item.id(topic.name(), Cause.CONFIG_HELD, topic.topicId(), new TreeMap<>(held.configsOf(topic)));
    }

    /**
     * Completes with a result for each held topic, and never fails. The configs of a topic with an error must not be accepted.
     *
     * @param confirmed the IDs of a preview; empty if the operator has seen no count
     */
    public CompletableFuture<List<TopicResult>> keepUncounted(List<LocalTopic> topics, List<String> confirmed) {
        Map<String, ListedId> listed = new HashMap<>();
        confirmed.stream().map(ListedId::parse).forEach(id -> listed.put(id.itemId(), id));
        return mirror.flow()
                .each(
                        topics.stream()
                                .filter(topic ->
                                        !listed.isEmpty() && topic.role().isMirrored() && isHeld(topic.name()))
                                .toList(),
                        TOPICS_IN_FLIGHT,
                        topic -> keepUncounted(topic, listed.get(id(topic))));
    }

    /** @param listed null if the preview has not counted the topic with its present configs */
    private CompletableFuture<TopicResult> keepUncounted(LocalTopic topic, ListedId listed) {
        TopicResult changed = TopicResults.invalidState(topic.name(), StatusCode.KEPT_CHANGED.of());
        return listed == null
                ? completedFuture(changed)
                : Stages.map(
                        held.keepUncounted(Cause.CONFIG_HELD, topic, listed),
                        kept -> id(topic).equals(listed.itemId())
                                ? AcceptanceEntries.result(topic.name(), List.of(), kept)
                                : changed,
                        failure -> TopicResults.failed(topic.name(), failure));
    }
}
