package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.push.KeyHash;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.KeySurvey;
import io.kagami.mirror.core.push.KeySurvey.Obstacle;
import io.kagami.mirror.core.push.KeySurvey.Outcome;
import io.kagami.mirror.core.push.SavedTarget.Range;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.peer.PushCalls.OldKeyStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.sync.covered.RowCodec;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Runs the {@link KeySurvey} of each recreated topic, and stores its result before the first append. Several logs take their records from one source
 * partition, so a record is appended once only if all of them use the same placement, also after a crash. Used on the mirror's loop only.
 */
final class KeyPlacements {
    private static final long RETRY_MS = 20_000;
    private static final int PARTITIONS_AT_ONCE = 4;

    /** A survey reads the whole old topic, so the command that follows a preview uses the same one. */
    private static final long REUSE_MS = 600_000;

    /** @param ends by partition, how far the source's topic was surveyed */
    private record Extent(Uuid sourceTopicId, List<Long> ends) {
        boolean covers(Extent other) {
            return sourceTopicId.equals(other.sourceTopicId)
                    && ends.size() == other.ends.size()
                    && IntStream.range(0, ends.size()).allMatch(number -> ends.get(number) >= other.ends.get(number));
        }
    }

    private record Row(long stopId, Extent extent, KeyPlacement placement) {
        ByteBuffer encode() {
            return RowCodec.encode(out -> out.int64(stopId)
                    .uuid(extent.sourceTopicId())
                    .list(extent.ends(), out::varlong)
                    .list(
                            placement.listed().entrySet(),
                            key -> out.int64(key.getKey()).unsigned(key.getValue()))
                    .text(placement.hash() == null ? "" : placement.hash().name())
                    .flag(placement.stays()));
        }

        static Row decode(ByteBuffer in) {
            long stopId = in.getLong();
            Extent extent = new Extent(RowCodec.readUuid(in), RowCodec.readList(in, ByteUtils::readVarlong));
            Map<Long, Integer> listed =
                    RowCodec.readList(in, each -> Map.entry(each.getLong(), ByteUtils.readUnsignedVarint(each)))
                            .stream()
                            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
            String hash = RowCodec.readText(in);
            return new Row(
                    stopId,
                    extent,
                    new KeyPlacement(listed, hash.isEmpty() ? null : KeyHash.valueOf(hash), in.get() != 0));
        }
    }

    private record Survey(Extent extent, CompletableFuture<Outcome> outcome) {}

    private final MirrorContext mirror;
    private final TailComparer comparer;
    private final Flow flow;
    private final StoredRows<Row> rows;

    /** By topic ID. */
    private final Map<Uuid, Survey> surveys = new HashMap<>();

    /** Two commands must not both extend a stored placement. */
    private final Flow.Gate stores;

    KeyPlacements(MirrorContext mirror, TailComparer comparer) {
        this.mirror = mirror;
        this.comparer = comparer;
        this.flow = mirror.flow();
        this.rows = new StoredRows<>(mirror, Table.PLACEMENTS, Row::encode, Row::decode);
        this.stores = new Flow.Gate(flow, 1);
    }

    /**
     * Fails with a {@link Halt} if a key has no place.
     *
     * @param ranges by source partition
     * @param begun whether some of them have been appended
     */
    CompletableFuture<KeyPlacement> of(
            TopicCopy copy, Uuid sourceTopicId, List<Range> ranges, boolean begun, boolean dryRun) {
        LocalTopic topic = copy.topic();
        Extent extent = new Extent(sourceTopicId, ranges.stream().map(Range::to).toList());
        return rows.load().thenCompose(loaded -> {
            Optional<Row> stored = stored(topic, sourceTopicId);
            if (stored.filter(row -> row.placement().isFinal() || row.extent().covers(extent))
                    .isPresent()) {
                return completedFuture(stored.get().placement());
            } else if (stored.isEmpty() && (begun || topic.partitions() == 1)) {
                // Format version 10 has appended without a placement.
                return completedFuture(KeyPlacement.STAY);
            } else if (mirror.cluster().supports(Feature.FORMAT_11)) {
                return survey(copy, extent, ranges)
                        .thenCompose(outcome -> stores.run(
                                () -> rows.load().thenCompose(current -> extend(topic, extent, outcome, dryRun))));
            } else if (ranges.size() != topic.partitions()) {
                throw refusal(
                        topic, extent, "a node of an earlier release cannot place keys; finish the upgrade first");
            }
            return completedFuture(KeyPlacement.STAY);
        });
    }

    private Optional<Row> stored(LocalTopic topic, Uuid sourceTopicId) {
        return rows.get(topic.name())
                .filter(row -> row.stopId() == topic.desiredIndex()
                        && row.extent().sourceTopicId().equals(sourceTopicId));
    }

    private CompletableFuture<KeyPlacement> extend(LocalTopic topic, Extent extent, Outcome outcome, boolean dryRun) {
        KeyPlacement earlier =
                stored(topic, extent.sourceTopicId()).map(Row::placement).orElse(KeyPlacement.NONE);
        if (earlier.isFinal()) {
            return completedFuture(earlier);
        } else if (outcome.obstacle() != null) {
            throw refusal(topic, extent, outcome.obstacle().reason());
        }
        KeyPlacement placement = earlier.then(outcome.placement());
        if (placement.listed().size() > KeySurvey.KEYS_MAX) {
            throw refusal(topic, extent, Obstacle.TOO_MANY_KEYS.reason());
        }
        return rows.put(dryRun ? Map.of() : Map.of(topic.name(), new Row(topic.desiredIndex(), extent, placement)))
                .thenApply(stored -> placement);
    }

    private static Halt refusal(LocalTopic topic, Extent extent, String reason) {
        return new Halt(StatusCode.TAIL_KEYS_UNPLACED.of(
                "source", extent.ends().size(), "destination", topic.partitions(), "reason", reason));
    }

    /** A topic has one survey at a time. It outlasts a request that has stopped waiting, and the next request gets its result or its failure. */
    private CompletableFuture<Outcome> survey(TopicCopy copy, Extent extent, List<Range> ranges) {
        LocalTopic topic = copy.topic();
        Survey last = surveys.get(topic.topicId());
        if (last != null && last.outcome().isCompletedExceptionally()) {
            return surveys.remove(topic.topicId()).outcome();
        } else if (last != null && last.extent().covers(extent)) {
            return last.outcome();
        } else if (last != null && !last.outcome().isDone()) {
            return last.outcome().thenCompose(outdated -> survey(copy, extent, ranges));
        }
        Survey next = new Survey(extent, run(copy, extent.sourceTopicId(), ranges));
        surveys.put(topic.topicId(), next);
        next.outcome()
                .whenComplete((outcome, failure) -> mirror.executor()
                        .after(
                                failure == null ? REUSE_MS : Flow.RETRY_MS * 4,
                                () -> surveys.remove(topic.topicId(), next)));
        return next.outcome();
    }

    private CompletableFuture<Outcome> run(TopicCopy copy, Uuid sourceTopicId, List<Range> ranges) {
        KeySurvey survey = new KeySurvey(ranges.size(), copy.topic().partitions());
        return flow.each(
                        IntStream.range(0, ranges.size()).boxed().toList(),
                        1,
                        partition -> readNew(survey, copy.topic(), sourceTopicId, partition, ranges.get(partition)))
                .thenCompose(read -> flow.each(
                        survey.wanted().isEmpty()
                                ? Set.<Integer>of()
                                : new TreeSet<>(copy.logs().keySet()),
                        PARTITIONS_AT_ONCE,
                        partition -> readOld(survey, copy, partition)))
                .thenApply(read -> survey.decide());
    }

    private CompletableFuture<Long> readNew(
            KeySurvey survey, LocalTopic topic, Uuid sourceTopicId, int partition, Range range) {
        return flow.iterate(
                range.from(),
                next -> next >= range.to() || survey.isFull(),
                next -> flow.retry(
                                RETRY_MS,
                                () -> comparer.thisNode()
                                        .newKeys(
                                                topic.name(),
                                                partition,
                                                new TailRange(0, sourceTopicId, 0, List.of(), next, range.to()),
                                                topic.partitions()))
                        .thenApply(step -> {
                            survey.addNew(partition, step.keys());
                            return step.nextOffset();
                        }));
    }

    private CompletableFuture<OldKeyStep> readOld(KeySurvey survey, TopicCopy copy, int partition) {
        List<Long> wanted = survey.wanted();
        MirrorPartition log = copy.logs().get(partition);
        return flow.iterate(
                new OldKeyStep(0, false, null),
                OldKeyStep::ended,
                last -> flow.retry(
                                RETRY_MS,
                                () -> comparer.leader(log)
                                        .oldKeys(log, partition, copy.topic().partitions(), last.nextOffset(), wanted))
                        .thenApply(step -> {
                            survey.addOld(partition, step.keys());
                            return step;
                        }));
    }

    /** Deletes the placements of the stops that have ended. */
    CompletableFuture<Void> prune() {
        return rows.load()
                .thenCompose(loaded -> rows.remove(rows.all().entrySet().stream()
                        .filter(row -> mirror.cluster()
                                .topic(row.getKey())
                                .filter(topic ->
                                        topic.desiredIndex() == row.getValue().stopId())
                                .isEmpty())
                        .map(Map.Entry::getKey)
                        .toList()));
    }
}
