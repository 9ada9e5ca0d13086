package io.kagami.mirror.coordinator.tail;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.stop.Receipts;
import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.core.stop.Receipt.PartitionReceipt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.OffsetLookup;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Measures the tails of stopped topics on the source, by offsets alone. Used on the mirror's loop only. */
public final class Tails {
    /**
     * One source partition at one measurement.
     *
     * @param unknown why there is no result, or null
     */
    record Reading(LocalTopic topic, SourceKey key, int leaderEpoch, Tail tail, String unknown) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Receipts receipts;
    private final StoredTails stored;

    public Tails(MirrorContext mirror, SourceCluster source, Receipts receipts) {
        this.mirror = mirror;
        this.source = source;
        this.receipts = receipts;
        this.stored = new StoredTails(mirror);
    }

    StoredTails stored() {
        return stored;
    }

    /** Null while it is not written or loaded. */
    Receipt receipt(LocalTopic topic) {
        return receipts.of(topic);
    }

    /** As of the last measurement of each partition. */
    long unsaved(LocalTopic topic) {
        return isCopiedBack(topic)
                ? 0
                : stored.of(topic).values().stream().mapToLong(Tail::unsaved).sum();
    }

    /**
     * The source's end offsets that supersede those of the stop, by partition. They are -1 where the source's log is deleted or no longer measured.
     */
    public Map<Integer, Long> sourceEnds(LocalTopic topic) {
        Map<Integer, Long> ends = new TreeMap<>();
        if (topic.role().isStopped() && isCopiedBack(topic)) {
            IntStream.range(0, topic.partitions()).forEach(partition -> ends.put(partition, -1L));
        } else if (topic.role().isStopped()) {
            stored.of(topic)
                    .forEach((partition, tail) -> ends.put(
                            partition, tail.endOffset() == 0 && tail.commonOffset() > 0 ? -1 : tail.endOffset()));
        }
        return ends;
    }

    /** The saved ranges, by partition. They are measured again, because the source may have given their offsets to other records. */
    public CompletableFuture<Map<Integer, TailRange>> saved(LocalTopic topic) {
        if (!mirror.cluster().hasFormat9()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return stored.load().thenCompose(loaded -> {
            Set<Integer> partitions = stored.of(topic).keySet();
            return measure(partitions.isEmpty() ? List.of() : List.of(topic))
                    .thenApply(readings -> readings.getOrDefault(topic.name(), List.of()).stream()
                            .filter(reading -> partitions.contains(reading.key().partition()))
                            .collect(Collectors.toMap(reading -> reading.key().partition(), this::savedRange)));
        });
    }

    private TailRange savedRange(Reading reading) {
        Receipt receipt = receipt(reading.topic());
        if (reading.unknown() != null || receipt == null) {
            throw new Refused(
                    Errors.NETWORK_EXCEPTION.code(),
                    "the saved tail cannot be compared with the target: "
                            + Objects.requireNonNullElse(reading.unknown(), "the receipt is not loaded yet"));
        }
        Tail tail = reading.tail();
        List<Receipt.AbortedTransaction> aborted = tail.commonOffset() > 0
                ? receipt.partitions().get(reading.key().partition()).aborted()
                : List.of();
        return new TailRange(
                tail.stopId(), reading.key().topicId(), tail.commonOffset(), aborted, 0, tail.savedOffset());
    }

    /** Whether the source's topic has received this cluster's records, by a push or a reverse mirror. */
    private boolean isCopiedBack(LocalTopic topic) {
        return mirror.hasPushed(topic.name())
                || mirror.pushes()
                        .find(topic.name())
                        .filter(found -> found.push().target().topicId().equals(source.topicId(topic.name())))
                        .isPresent()
                || source.mirrors().loop(topic.name()).isPresent();
    }

    private boolean hasFailedBack(LocalTopic topic, SourceMirrors.Response mirrors) {
        return Stream.ofNullable(receipt(topic))
                .flatMap(receipt -> receipt.partitions().stream())
                .anyMatch(part -> mirrors.memory(topic.topicId(), part.partition())
                        .stopped()
                        .filter(back -> back.endOffset() > part.lastMirroredOffset())
                        .isPresent());
    }

    /** Returns the readings by topic. It omits a topic that was copied back, and has none for a topic that the source has deleted. */
    CompletableFuture<Map<String, List<Reading>>> measure(List<LocalTopic> topics) {
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<String> names = topics.stream().map(LocalTopic::name).toList();
        List<Uuid> ids = topics.stream().map(LocalTopic::topicId).toList();
        return stored.load()
                .thenCompose(loaded -> Stages.<ClusterMetadata>of(
                        done -> source.metadata(names, done::complete, done::completeExceptionally)))
                .thenCompose(metadata -> Stages.<SourceMirrors.Response>of(
                                done -> source.mirrors().positions(ids, done::complete))
                        .thenCompose(mirrors -> measure(topics, SourceCluster.userTopics(metadata), mirrors)));
    }

    private CompletableFuture<Map<String, List<Reading>>> measure(
            List<LocalTopic> topics, Set<String> existing, SourceMirrors.Response mirrors) {
        if (!mirrors.ok()) {
            throw new Refused(Errors.NETWORK_EXCEPTION.code(), mirrors.failure());
        }
        Map<String, List<Reading>> readings = new TreeMap<>();
        Map<SourceKey, LocalTopic> keys = new LinkedHashMap<>();
        Set<Uuid> copiedBack = new HashSet<>();
        for (LocalTopic topic : topics) {
            if (isCopiedBack(topic) || hasFailedBack(topic, mirrors)) {
                copiedBack.add(topic.topicId());
                continue;
            }
            readings.put(topic.name(), new ArrayList<>());
            int known = source.knows(topic.name()) ? source.partitions(topic.name()) : topic.partitions();
            int partitions = existing.contains(topic.name()) ? known : 0;
            for (int partition = 0; partition < partitions; partition++) {
                keys.put(new SourceKey(topic.name(), source.topicId(topic.name()), partition), topic);
            }
            stored.of(topic).forEach((partition, tail) -> {
                if (partition >= partitions) {
                    stored.put(topic.topicId(), partition, tail.deletedOnSource());
                }
            });
        }
        stored.removeIf(copiedBack::contains);
        return Stages.<Map<SourceKey, EndOffsets.End>>of(done -> EndOffsets.read(source, keys.keySet(), done::complete))
                .thenCompose(ends -> Tasks.all(keys.keySet().stream()
                        .map(key -> read(keys.get(key), key, ends.get(key)))
                        .toList()))
                .thenApply(all -> {
                    all.forEach(reading -> readings.get(reading.key().topic()).add(reading));
                    return readings;
                });
    }

    private CompletableFuture<Reading> read(LocalTopic topic, SourceKey key, EndOffsets.End end) {
        Tail before = stored.get(topic.topicId(), key.partition());
        boolean current = before != null
                && before.stopId() == topic.desiredIndex()
                && source.same(new SourceKey(key.topic(), before.sourceTopicId(), key.partition()));
        Tail known = current ? before : afterStop(topic, key);
        if (known == null || end.error() != null) {
            return CompletableFuture.completedFuture(new Reading(
                    topic, key, -1, null, known == null ? "no receipt has the last mirrored offset" : end.error()));
        }
        int leaderEpoch = source.fencingEpoch(key.topic(), key.partition());
        return Stages.<OffsetLookup.Response>of(done -> source.offsets()
                        .request(new OffsetLookup.Request(key.topic(), key.partition(), known.epoch(), done::complete)))
                .thenApply(log -> {
                    if (!log.ok()) {
                        return new Reading(topic, key, -1, null, log.text());
                    }
                    Tail tail = known.measured(
                            log.sourceStart(),
                            log.epochEnd() == null ? -1 : log.epochEnd().endOffset(),
                            end.offset());
                    // A salvage may have advanced meanwhile. A tail that is still the receipt's needs no row.
                    if (Objects.equals(before, stored.get(topic.topicId(), key.partition()))
                            && (before != null || !tail.equals(known))) {
                        stored.put(topic.topicId(), key.partition(), tail);
                    }
                    return new Reading(topic, key, leaderEpoch, tail, null);
                });
    }

    /** Null if the end of the mirrored records is unknown. */
    private Tail afterStop(LocalTopic topic, SourceKey key) {
        Receipt receipt = receipt(topic);
        if (receipt == null) {
            return null;
        }
        if (key.partition() >= receipt.partitions().size() || !source.same(SourceKey.of(topic, 0))) {
            return Tail.whole(receipt.stopId(), key.topicId());
        }
        PartitionReceipt stop = receipt.partitions().get(key.partition());
        // The receipt's epoch is not that of the handed-over records which the stop has restored.
        boolean restored = mirror.pushes()
                .retained()
                .copyBack(new MirrorPartition(mirror.name(), topic.name(), topic.topicId(), key.partition()))
                .filter(copy -> copy.stopId() == receipt.stopId())
                .isPresent();
        return stop.lastMirroredOffset() < 0
                ? null
                : Tail.afterStop(receipt.stopId(), key.topicId(), stop, restored ? -1 : stop.lastMirroredEpoch());
    }
}
