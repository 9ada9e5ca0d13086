package io.kagami.mirror.kept;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Finds the items in the logs of a topic, from what its leaders and the source have said. Used on the mirror's loop only. */
record LogItems(MirrorContext mirror, ConfigSync configs) {
    private static final String HOLD_COUNT =
            "the topic may have more records that the source lacks; the count has only those that accepting removes at once, and the others then follow the topic's retention";

    /** What the source has under a topic's name. */
    enum OnSource {
        SAME,
        NOTHING,
        OTHER,
        UNKNOWN
    }

    static final String IN_UNDO = "an undo of the topic is running or unfinished; complete it first";

    private static final String SOURCE_SILENT =
            "the source has not confirmed the change; check the connection with the mirrors describe command";

    static Optional<SourceLoss> loss(List<PartitionStatus> parts) {
        return parts.stream()
                .flatMap(part -> SourceLoss.of(part.state()).stream())
                .max(Comparator.naturalOrder());
    }

    static boolean isHalted(PartitionStatus part) {
        return hasError(part, StatusCode.RETENTION_GAP_KEPT);
    }

    private static boolean hasError(PartitionStatus part, StatusCode code) {
        return part.error() != null && part.error().is(code) && part.reportedPhase() != Phase.LOG_ALIGNMENT;
    }

    DestinationConfigs destination(String topic) {
        return mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
    }

    boolean isHeld(String topic) {
        return HeldRecords.marked(mirror.cluster().configs().overrides(topic)).any();
    }

    /** Whether only the source can tell what the topic's items are. */
    boolean needsSource(LocalTopic topic, List<PartitionStatus> parts) {
        return topic.role().isMirrored()
                && (loss(parts).isPresent()
                        || isHeld(topic.name())
                        || parts.stream().anyMatch(LogItems::isHalted));
    }

    List<Item> of(LocalTopic topic, List<PartitionStatus> parts, OnSource onSource) {
        if (!topic.role().isMirrored()) {
            return afterFailover(topic, parts).stream().toList();
        }
        Optional<SourceLoss> loss = loss(parts);
        if (loss.isPresent()) {
            return List.of(copy(topic, parts, loss.get(), onSource));
        }
        boolean halted = parts.stream().anyMatch(LogItems::isHalted);
        String obstacle = onSource == OnSource.SAME
                ? null
                : onSource == OnSource.UNKNOWN
                        ? SOURCE_SILENT
                        : "the source has just deleted or recreated the topic; list it again in a minute";
        return Stream.concat(
                        isHeld(topic.name()) ? Stream.of(hold(topic, parts)) : Stream.<Item>empty(),
                        halted ? Stream.of(gap(topic, parts)) : Stream.<Item>empty())
                .map(item -> item.restrict(true, !halted, obstacle))
                .toList();
    }

    private Item copy(LocalTopic topic, List<PartitionStatus> parts, SourceLoss loss, OnSource onSource) {
        boolean gone = onSource == OnSource.NOTHING || onSource == OnSource.OTHER;
        boolean recreated = gone ? onSource == OnSource.OTHER : loss == SourceLoss.RECREATED;
        // Decreased offsets can also mean that a source without topic IDs has lost records in a crash, so only an
        // operator can decide.
        boolean decreased = onSource != OnSource.NOTHING
                && parts.stream().anyMatch(part -> hasError(part, StatusCode.SOURCE_OFFSET_DECREASED));
        Cause cause = recreated ? Cause.RECREATED : Cause.DELETED;
        String obstacle = switch (onSource) {
            case NOTHING, OTHER ->
                topic.isForwarded()
                        ? "the topic forwards writes; end that with the forward command and --off"
                        : topic.role().isPushed()
                                ? StatusCode.TOPIC_PUSHED
                                                .of("mirror", topic.role().pusher())
                                                .cause() + "; end that with the push command and --off"
                                : null;
            case SAME ->
                decreased ? null : "the source has the same topic again; resume mirroring with the recover command";
            case UNKNOWN -> SOURCE_SILENT;
        };
        return new Item(
                Item.id(topic.name(), cause, topic.topicId(), topic.desiredIndex()),
                topic.name(),
                topic.topicId(),
                cause,
                whole(parts),
                onSource != OnSource.SAME || decreased,
                !decreased,
                null,
                obstacle);
    }

    /** It changes with each retention or compaction config of the source. */
    String holdId(LocalTopic topic) {
        Map<String, String> onSource = new TreeMap<>(configs.sourceConfigs()
                .last(topic.name())
                .map(EffectiveConfigs::values)
                .orElse(Map.of()));
        onSource.keySet().retainAll(RetentionRules.CLEANING_KEYS);
        return Item.id(
                topic.name(),
                holdCause(topic),
                topic.topicId(),
                topic.desiredIndex(),
                HeldRecords.marked(destination(topic.name())),
                onSource);
    }

    private Cause holdCause(LocalTopic topic) {
        return configs.heldChanges(topic.name()).isEmpty() ? Cause.RECORDS_HELD : Cause.CONFIG_HELD;
    }

    /** By partition, the end of the records that the source has deleted. */
    static Map<MirrorPartition, Long> sourceStarts(List<PartitionStatus> parts) {
        Map<MirrorPartition, Long> starts = new LinkedHashMap<>();
        parts.forEach(part -> starts.put(
                part.id(),
                part.log()
                        .map(log -> Math.min(
                                log.endOffset(), Math.max(0, part.fetch().sourceStart())))
                        .orElse(0L)));
        return starts;
    }

    private Item hold(LocalTopic topic, List<PartitionStatus> parts) {
        // Only a read of the log can tell what compaction would remove.
        Amount amount = HeldRecords.marked(destination(topic.name())).compacted()
                ? whole(parts)
                : sum(parts, part -> part.fetch().sourceStart());
        List<String> changes = configs.heldChanges(topic.name());
        return new Item(
                holdCause(topic) == Cause.RECORDS_HELD
                        ? Item.revised(holdId(topic), sourceStarts(parts).values())
                        : holdId(topic),
                topic.name(),
                topic.topicId(),
                holdCause(topic),
                amount,
                true,
                !configs.sourceConfigs().isDenied(topic.name()),
                changes.isEmpty() ? null : Printable.text(String.join("; ", changes)),
                null);
    }

    private Item gap(LocalTopic topic, List<PartitionStatus> parts) {
        List<PartitionStatus> halted = parts.stream().filter(LogItems::isHalted).toList();
        String obstacle = null;
        if (topic.role().isPaused()) {
            obstacle = "the topic is paused; resume it first";
        } else if (needsTruncation(topic) && parts.stream().anyMatch(part -> part.error() != null && !isHalted(part))) {
            obstacle = "another partition of the topic has failed, and could be truncated too; recover it first";
        }
        List<String> ranges = halted.stream()
                .map(part ->
                        part.id() + "@" + part.log().map(Position::endOffset).orElse(-1L))
                .toList();
        return new Item(
                Item.id(topic.name(), Cause.RETENTION_GAP, topic.topicId(), ranges),
                topic.name(),
                topic.topicId(),
                Cause.RETENTION_GAP,
                whole(halted),
                isHeld(topic.name()),
                false,
                null,
                obstacle);
    }

    /** Whether a halted partition would halt again without the permission to truncate, even after the end of a hold. */
    boolean needsTruncation(LocalTopic topic) {
        return RetentionRules.hasOwnRetention(destination(topic.name()))
                || topic.role().refill() != TopicRole.Refill.NONE;
    }

    /** Empty if the stopped topic has neither a hold nor a suspended policy. */
    Optional<String> stoppedHoldId(LocalTopic topic) {
        DestinationConfigs current = destination(topic.name());
        return SourcePolicy.onAcceptance(current).isEmpty()
                ? Optional.empty()
                : Optional.of(Item.id(
                        topic.name(),
                        Cause.HELD_AFTER_FAILOVER,
                        topic.topicId(),
                        topic.desiredIndex(),
                        SourcePolicy.onAcceptance(current).toString(),
                        RetentionRules.cleaningValues(current)));
    }

    private Optional<Item> afterFailover(LocalTopic topic, List<PartitionStatus> parts) {
        String policy = SourcePolicy.onAcceptance(destination(topic.name())).get("cleanup.policy");
        return stoppedHoldId(topic)
                .map(id -> new Item(
                        id,
                        topic.name(),
                        topic.topicId(),
                        Cause.HELD_AFTER_FAILOVER,
                        whole(parts),
                        false,
                        false,
                        HOLD_COUNT + (policy == null ? "" : "; cleanup.policy would become " + Printable.text(policy)),
                        topic.role().isStopping() || topic.role().isHandingOver()
                                ? "a failover or a handover of the topic is running; wait for its end"
                                : null));
    }

    /** The holds of such a topic are the undo's own, and the source may have none of its records. */
    static Item undoing(LocalTopic topic, List<PartitionStatus> parts) {
        return new Item(
                Item.id(topic.name(), Cause.UNDOING, topic.topicId()),
                topic.name(),
                topic.topicId(),
                Cause.UNDOING,
                whole(parts),
                true,
                false,
                null,
                IN_UNDO);
    }

    static Amount whole(List<PartitionStatus> parts) {
        return sum(parts, part -> -1);
    }

    /** @param endOffset where the counted offsets of a partition end; -1 for its whole log */
    private static Amount sum(List<PartitionStatus> parts, ToLongFunction<PartitionStatus> endOffset) {
        return parts.stream()
                .map(part -> part.log()
                        .map(log -> below(log, endOffset.applyAsLong(part)))
                        .orElse(Amount.UNKNOWN))
                .reduce(Amount.NONE, Amount::plus);
    }

    private static Amount below(Position log, long offset) {
        Amount all = Amount.ofOffsets(log.endOffset() - log.startOffset(), log.sizeInBytes());
        long offsets = Math.max(0, Math.min(offset, log.endOffset()) - log.startOffset());
        return offset < 0 ? all : all.part(offsets, offsets == 0);
    }
}
