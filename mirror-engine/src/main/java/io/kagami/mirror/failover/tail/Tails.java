package io.kagami.mirror.failover.tail;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.failover.stop.Receipts;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Measures the tails of stopped topics on the source, by offsets and then by {@link TailComparer}. Used on the mirror's loop only. */
public final class Tails {
    /**
     * One source partition at one measurement.
     *
     * @param aborted the source's transactions that the stop has aborted on this cluster
     * @param before the stored tail when the measurement began, or null
     * @param tail null if the offsets are unknown
     * @param unknown why the offsets or the records could not be compared, or null
     */
    record Reading(
            LocalTopic topic,
            SourceKey key,
            int leaderEpoch,
            long startOffset,
            long stableOffset,
            List<Receipt.AbortedTransaction> aborted,
            Tail before,
            Tail tail,
            String unknown) {
        static Reading failed(LocalTopic topic, SourceKey key, String reason) {
            return new Reading(topic, key, -1, -1, -1, List.of(), null, null, reason);
        }

        Reading with(Tail compared, String failure) {
            return new Reading(topic, key, leaderEpoch, startOffset, stableOffset, aborted, before, compared, failure);
        }

        MirrorPartition id() {
            return new MirrorPartition(topic.role().mirror(), topic.name(), topic.topicId(), key.partition());
        }

        /** The range in which a comparison searches for the start of the tail. */
        TailRange searched() {
            return new TailRange(tail.stopId(), key.topicId(), tail.equalOffset(), aborted, startOffset, stableOffset);
        }
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Receipts receipts;
    private final StoredTails stored;
    private final TailComparer comparer;
    private final TailAppender appender;

    public Tails(MirrorContext mirror, SourceCluster source, MirrorPeers peers, Receipts receipts) {
        this.mirror = mirror;
        this.source = source;
        this.receipts = receipts;
        this.stored = new StoredTails(mirror);
        this.comparer = new TailComparer(mirror, peers);
        this.appender = new TailAppender(mirror, comparer);
    }

    TailComparer comparer() {
        return comparer;
    }

    public TailAppender appender() {
        return appender;
    }

    void removeIf(Predicate<Uuid> topicIds) {
        stored.removeIf(topicIds);
        comparer.removeIf(topicIds);
    }

    /** The tails that were measured since the topic's last stop and push, by partition. */
    Map<Integer, Tail> current(LocalTopic topic) {
        long pushId = pushId(topic);
        Map<Integer, Tail> tails = stored.of(topic);
        tails.values().removeIf(tail -> tail.pushId() < pushId);
        return tails;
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
                : current(topic).values().stream().mapToLong(Tail::unsaved).sum();
    }

    /**
     * The source's end offsets that supersede those of the stop, by partition. They are -1 where the source's log is deleted or no longer measured.
     */
    public Map<Integer, Long> sourceEnds(LocalTopic topic) {
        Map<Integer, Long> ends = new TreeMap<>();
        if (topic.role().isStopped() && isCopiedBack(topic)) {
            IntStream.range(0, topic.partitions()).forEach(partition -> ends.put(partition, -1L));
        } else if (topic.role().isStopped()) {
            current(topic)
                    .forEach((partition, tail) -> ends.put(
                            partition, tail.endOffset() == 0 && tail.commonOffset() > 0 ? -1 : tail.endOffset()));
        }
        return ends;
    }

    /** The saved ranges, by partition. They are measured again, because the source may have given their offsets to other records. */
    public CompletableFuture<Map<Integer, TailRange>> saved(LocalTopic topic) {
        // A frozen cluster has none of the salvage files.
        if (mirror.isFrozen()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return stored.load().thenCompose(loaded -> {
            Set<Integer> partitions = current(topic).keySet();
            return measure(partitions.isEmpty() ? List.of() : List.of(topic), true)
                    .thenApply(readings -> readings.getOrDefault(topic.name(), List.of()).stream()
                            .filter(reading -> partitions.contains(reading.key().partition()))
                            .collect(Collectors.toMap(reading -> reading.key().partition(), this::savedRange)));
        });
    }

    private TailRange savedRange(Reading reading) {
        if (reading.unknown() != null) {
            throw new Refused(
                    Errors.NETWORK_EXCEPTION.code(),
                    "the saved tail cannot be compared with the target: " + reading.unknown());
        }
        Tail tail = reading.tail();
        return new TailRange(
                tail.stopId(), reading.key().topicId(), tail.commonOffset(), reading.aborted(), 0, tail.savedOffset());
    }

    /** Whether the source's topic is receiving this cluster's records, by a push or a reverse mirror. */
    private boolean isCopiedBack(LocalTopic topic) {
        return lastPush(topic).filter(Push::isActive).isPresent()
                || source.mirrors().loop(topic.name()).isPresent();
    }

    /** Another mirror can have pushed to the same cluster. */
    private Optional<Push> lastPush(LocalTopic topic) {
        return mirror.pushes()
                .find(topic.name())
                .map(PushedTopic::push)
                .filter(push -> push.mirror().equals(mirror.name())
                        || push.target().topicId().equals(source.topicId(topic.name())));
    }

    private long pushId(LocalTopic topic) {
        return lastPush(topic).map(Push::id).orElse(0L);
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
    CompletableFuture<Map<String, List<Reading>>> measure(List<LocalTopic> topics, boolean forSalvage) {
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<String> names = topics.stream().map(LocalTopic::name).toList();
        List<Uuid> ids = topics.stream().map(LocalTopic::topicId).toList();
        return stored.load()
                .thenCompose(loaded -> source.metadata(names))
                .thenCompose(metadata -> source.mirrors()
                        .positions(ids)
                        .thenCompose(
                                mirrors -> measure(topics, SourceCluster.userTopics(metadata), mirrors, forSalvage)));
    }

    private CompletableFuture<Map<String, List<Reading>>> measure(
            List<LocalTopic> topics, Set<String> existing, SourceMirrors.Response mirrors, boolean forSalvage) {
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
            current(topic).forEach((partition, tail) -> {
                if (partition >= partitions) {
                    stored.put(topic.topicId(), partition, tail.deletedOnSource());
                }
            });
        }
        removeIf(copiedBack::contains);
        return EndOffsets.read(source, keys.keySet())
                .thenCompose(ends -> EndOffsets.readCommitted(
                                source, keys.keySet(), OffsetQuery.LAST_STABLE.timestamp())
                        .thenCompose(stable -> Tasks.all(keys.keySet().stream()
                                .map(key -> read(keys.get(key), key, ends.get(key), stable.get(key)))
                                .toList())))
                .thenCompose(all -> comparer.compare(all, forSalvage))
                .thenApply(all -> {
                    all.forEach(this::store);
                    all.forEach(reading -> readings.get(reading.key().topic()).add(reading));
                    return readings;
                });
    }

    private CompletableFuture<Reading> read(
            LocalTopic topic, SourceKey key, EndOffsets.End end, EndOffsets.End stable) {
        Tail before = stored.get(topic.topicId(), key.partition());
        boolean current = before != null
                && before.stopId() == topic.desiredIndex()
                && before.pushId() >= pushId(topic)
                && source.same(new SourceKey(key.topic(), before.sourceTopicId(), key.partition()));
        Tail known = current ? before : afterStop(topic, key);
        Receipt receipt = receipt(topic);
        if (known == null || receipt == null) {
            return CompletableFuture.completedFuture(
                    Reading.failed(topic, key, "no receipt has the last mirrored offset"));
        }
        String error = end.error() != null ? end.error() : stable.error();
        if (error != null) {
            return CompletableFuture.completedFuture(Reading.failed(topic, key, error));
        }
        List<Receipt.AbortedTransaction> aborted = known.commonOffset() > 0 && known.pushId() == 0
                ? receipt.partitions().get(key.partition()).aborted()
                : List.of();
        int leaderEpoch = source.fencingEpoch(key.topic(), key.partition());
        return source.offsets()
                .epochEnd(key.topic(), key.partition(), known.epoch())
                .thenApply(log -> {
                    if (!log.ok()) {
                        return Reading.failed(topic, key, log.text());
                    }
                    Tail tail = known.measured(
                            log.sourceStart(),
                            log.epochEnd() == null ? -1 : log.epochEnd().endOffset(),
                            end.offset());
                    long stableOffset = Math.min(stable.offset(), end.offset());
                    return new Reading(
                            topic, key, leaderEpoch, log.sourceStart(), stableOffset, aborted, before, tail, null);
                });
    }

    /** A salvage may have advanced meanwhile. A tail that is still the receipt's needs no row. */
    private void store(Reading reading) {
        Tail tail = reading.tail();
        Tail before = stored.get(reading.topic().topicId(), reading.key().partition());
        if (tail != null
                && Objects.equals(before, reading.before())
                && (before != null || tail.pushId() > 0 || !tail.equals(afterStop(reading.topic(), reading.key())))) {
            stored.put(reading.topic().topicId(), reading.key().partition(), tail);
        }
    }

    /** Null if the end of the mirrored records is unknown. */
    private Tail afterStop(LocalTopic topic, SourceKey key) {
        Receipt receipt = receipt(topic);
        if (receipt == null) {
            return null;
        }
        long pushId = pushId(topic);
        Optional<Long> pushed = lastPush(topic)
                .filter(push -> push.target().topicId().equals(key.topicId())
                        && key.partition() < push.partitions().size())
                .map(push -> push.partitions().get(key.partition()).confirmedOffset());
        if (pushed.isPresent()
                || key.partition() >= receipt.partitions().size()
                || !source.same(SourceKey.of(topic, 0))) {
            return Tail.from(receipt.stopId(), pushId, key.topicId(), pushed.orElse(0L));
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
                : Tail.afterStop(
                        receipt.stopId(), pushId, key.topicId(), stop, restored ? -1 : stop.lastMirroredEpoch());
    }
}
