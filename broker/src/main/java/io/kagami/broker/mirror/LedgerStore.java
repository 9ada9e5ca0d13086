package io.kagami.broker.mirror;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.mirror.LedgerJson;
import io.kagami.broker.core.mirror.StoreRow;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The loss ledger in {@code __mirror_ledger}: entries and receipts stay in the log; in memory is where each identity has its first record.
 * Thread-safe; nothing blocks but {@link #read}, which reads a bounded piece of the log.
 */
final class LedgerStore implements LossLedger, AutoCloseable {
    /** Beyond it the oldest identities are forgotten, and a repeat of those would be written again. */
    private static final int IDENTITIES_MAX = 1_000_000;

    private final Cluster cluster;
    private final Partitions partitions;
    private final InternalTopic topic;
    private final InstantSource clock;
    private final MeterRegistry registry;
    private final Executor later;
    /** Null unless the topic exists and this broker leads it. */
    private volatile Open open;

    /** The topic may be in the metadata a moment before it is open here. */
    private final CompletableFuture<Open> opened = new CompletableFuture<>();

    /** Number of entries by mirror and kind. */
    private volatile Map<Counted, Long> numbers = Map.of();

    private volatile boolean closed;

    private record Counted(String mirror, LedgerEntry.Kind kind) {}

    private record Open(Partition partition, GroupCommit<Adds> commits) {}

    /** What is known of an identity: the offset of its record, or while that is being written the text itself. */
    private record Known(long offset, String text) {}

    LedgerStore(
            Cluster cluster,
            Partitions partitions,
            InternalTopic topic,
            InstantSource clock,
            MeterRegistry registry,
            Executor later) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.topic = topic;
        this.clock = clock;
        this.registry = registry;
        this.later = later;
    }

    /** Partitions must follow the cluster already. */
    void start() {
        cluster.listen(this::onImage);
    }

    /** On the raft loop. */
    private void onImage(ClusterImage before, ClusterImage after) {
        TopicImage image = after.topics().get(topic.name());
        Open known = open;
        Partition partition =
                image == null ? null : partitions.get(image.id(), 0).orElse(null);
        if (known != null && known.partition() != partition) {
            open = null;
            known.commits().close();
        }
        if (closed || partition == null || open != null) {
            return;
        }
        GroupCommit<Adds> commits = new GroupCommit<>(new PartitionRecords(partition, clock), new Index(), later);
        Open fresh = new Open(partition, commits);
        open = fresh;
        commits.start();
        opened.complete(fresh);
    }

    /** Where each identity is; on the loop of the log. */
    private final class Index implements GroupCommit.Contents<Adds> {
        private Map<Uuid, Long> offsets = new LinkedHashMap<>();
        private final Map<Counted, Counter> counters = new HashMap<>();
        private Map<Counted, Long> counts = new HashMap<>();
        private final Map<Counted, Long> counted = new HashMap<>();

        @Override
        public void clear() {
            offsets = new LinkedHashMap<>();
            counts = new HashMap<>();
        }

        @Override
        public void replay(long offset, byte[] key, byte[] value) {
            String identity = new String(key, StandardCharsets.UTF_8);
            if (value != null) {
                LedgerEntry entryOrNull = LedgerJson.isReceipt(identity)
                        ? null
                        : LedgerJson.readEntry(new String(value, StandardCharsets.UTF_8));
                apply(offset, new Added(identity, entryOrNull));
            }
        }

        private void apply(long offset, Added added) {
            LedgerEntry entry = added.entryOrNull();
            if (entry != null && entry.kind() == LedgerEntry.Kind.CUT_CALLED_OFF) {
                offsets.remove(hash(added.identity()));
                counts.computeIfPresent(
                        new Counted(entry.mirror(), LedgerJson.kind(added.identity())),
                        (counted, number) -> number == 1 ? null : number - 1);
            } else if (remember(hash(added.identity()), offset) && entry != null) {
                counts.merge(new Counted(entry.mirror(), entry.kind()), 1L, Long::sum);
            }
        }

        /** False when it was known. */
        private boolean remember(Uuid hash, long offset) {
            if (offsets.putIfAbsent(hash, offset) != null) {
                return false;
            }
            if (offsets.size() > IDENTITIES_MAX) {
                offsets.remove(offsets.keySet().iterator().next());
            }
            return true;
        }

        @Override
        public void loaded() {
            publish();
        }

        private void publish() {
            numbers = Map.copyOf(counts);
            counts.forEach((tags, number) -> {
                Counter counter = counters.computeIfAbsent(tags, t -> Counter.builder("kagami.mirror.ledger.entries")
                        .description("entries in the loss ledger")
                        .tag("mirror", t.mirror())
                        .tag("kind", t.kind().name())
                        .register(registry));
                counter.increment((double) Math.max(0, number - counted.getOrDefault(tags, 0L)));
                counted.merge(tags, number, Math::max);
            });
        }

        @Override
        public Adds begin() {
            return new Adds(this);
        }
    }

    /** A record of the ledger; a receipt has no entry. */
    private record Added(String identity, LedgerEntry entryOrNull) {}

    /** Entries that become durable together. */
    private static final class Adds implements GroupCommit.Batch {
        private final Index index;
        /** By identity the text that counts after this batch; empty when it is taken back. */
        private final Map<String, Optional<String>> texts = new HashMap<>();

        private final List<StoreRow> rows = new ArrayList<>();
        private final List<Added> added = new ArrayList<>();

        Adds(Index index) {
            this.index = index;
        }

        Known add(String identity, String text, LedgerEntry entryOrNull) {
            Optional<Known> first = known(identity);
            if (first.isEmpty()) {
                write(identity, text, entryOrNull, Optional.of(text));
            }
            return first.orElseGet(() -> new Known(-1, text));
        }

        Void takeBack(String identity, LedgerEntry calledOff) {
            if (known(identity).isPresent()) {
                write(identity, LedgerJson.write(calledOff), calledOff, Optional.empty());
            }
            return null;
        }

        private Optional<Known> known(String identity) {
            Optional<String> text = texts.get(identity);
            return text != null
                    ? text.map(there -> new Known(-1, there))
                    : Optional.ofNullable(index.offsets.get(hash(identity))).map(offset -> new Known(offset, null));
        }

        private void write(String identity, String text, LedgerEntry entryOrNull, Optional<String> counts) {
            texts.put(identity, counts);
            rows.add(new StoreRow(identity.getBytes(StandardCharsets.UTF_8), text.getBytes(StandardCharsets.UTF_8)));
            added.add(new Added(identity, entryOrNull));
        }

        @Override
        public List<StoreRow> rows() {
            return rows;
        }

        @Override
        public void apply(long baseOffset) {
            long offset = baseOffset;
            for (Added one : added) {
                index.apply(offset++, one);
            }
            index.publish();
        }
    }

    private static Uuid hash(String identity) {
        try {
            byte[] sha = MessageDigest.getInstance("SHA-256").digest(identity.getBytes(StandardCharsets.UTF_8));
            java.nio.ByteBuffer bytes = java.nio.ByteBuffer.wrap(sha);
            return new Uuid(bytes.getLong(), bytes.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e); // every Java has it
        }
    }

    @Override
    public CompletionStage<LedgerEntry> add(LedgerEntry entry) {
        return add(LedgerJson.identity(entry), LedgerJson.write(entry), entry, LedgerJson::readEntry);
    }

    @Override
    public CompletionStage<Receipt> add(Receipt receipt) {
        return add(LedgerJson.identity(receipt), LedgerJson.write(receipt), null, LedgerJson::readReceipt);
    }

    @Override
    public Map<LedgerEntry.Kind, Long> count(String mirror) {
        Map<LedgerEntry.Kind, Long> found = new EnumMap<>(LedgerEntry.Kind.class);
        numbers.forEach((counted, number) -> {
            if (counted.mirror().equals(mirror)) {
                found.put(counted.kind(), number);
            }
        });
        return found;
    }

    @Override
    public CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs) {
        return submit(known ->
                known.commits().submit(adds -> adds.takeBack(LedgerJson.identity(entry), entry.calledOff(nowMs))));
    }

    private <T> CompletionStage<T> add(
            String identity, String text, LedgerEntry entryOrNull, Function<String, T> reader) {
        return submit(known -> known.commits()
                .submit(adds -> adds.add(identity, text, entryOrNull))
                .thenApply(found -> reader.apply(found.text() != null ? found.text() : textAt(known, found))));
    }

    private <T> CompletionStage<T> submit(Function<Open, CompletionStage<T>> change) {
        return closed
                ? CompletableFuture.failedFuture(new IllegalStateException(topic.name() + " is closed"))
                : topic.ensure().thenCompose(there -> opened).thenCompose(first -> {
                    Open known = open;
                    return known != null
                            ? change.apply(known)
                            : CompletableFuture.failedFuture(
                                    new IllegalStateException("This broker does not lead " + topic.name()));
                });
    }

    private static String textAt(Open known, Known found) {
        String[] text = new String[1];
        Partition partition = known.partition();
        new LogScan(partition::view, found.offset(), partition.view().endOffset()).step((offset, key, value) -> {
            if (offset == found.offset()) {
                text[0] = new String(value, StandardCharsets.UTF_8);
            }
        });
        if (text[0] == null) {
            throw new IllegalStateException(
                    "the record at offset " + found.offset() + " of " + partition.topic() + " no longer exists");
        }
        return text[0];
    }

    /**
     * A piece of the ledger.
     *
     * @param texts JSON of each record
     * @param nextOffset where to go on, -1 at the end
     */
    record Page(List<String> texts, long nextOffset) {}

    /**
     * Reads one chunk of the log from the offset on.
     *
     * @param receipts receipts rather than entries
     * @param wanted by mirror and topic
     * @throws Refused if the ledger is on another node
     */
    Page read(long fromOffset, boolean receipts, Predicate<Named> wanted) {
        PartitionImage assigned = topic.image().map(image -> image.partition(0)).orElse(null);
        if (assigned == null) {
            return new Page(List.of(), -1);
        }
        // The only replica is complete, also while its node is fenced and leads nothing.
        boolean onlyReplica = assigned.replicas().size() <= 1;
        Partition partition = (onlyReplica ? partitions.replica(topic.name(), 0) : partitions.get(topic.name(), 0))
                .orElseThrow(() -> elsewhere(assigned));
        long end = onlyReplica ? partition.view().endOffset() : partition.highWatermark();
        long from = Math.max(fromOffset, partition.view().startOffset());
        if (from >= end) {
            return new Page(List.of(), -1);
        }
        LogScan scan = new LogScan(partition::view, from, end);
        List<String> texts = new ArrayList<>();
        boolean more = scan.step((offset, key, value) -> {
            if (value == null || LedgerJson.isReceipt(new String(key, StandardCharsets.UTF_8)) != receipts) {
                return;
            }
            String text = new String(value, StandardCharsets.UTF_8);
            Named named = receipts ? Named.of(LedgerJson.readReceipt(text)) : Named.of(LedgerJson.readEntry(text));
            if (wanted.test(named)) {
                texts.add(text);
            }
        });
        return new Page(texts, more ? scan.offset() : -1);
    }

    private Refused elsewhere(PartitionImage assigned) {
        int node = assigned.leader() != PartitionImage.NO_LEADER
                ? assigned.leader()
                : assigned.replicas().stream().findFirst().orElse(cluster.nodeId());
        return new Refused(
                Errors.INVALID_REQUEST.code(),
                "The ledger and the receipts are on node " + node + ", and this is node " + cluster.nodeId()
                        + ". Use node " + node + " as the only bootstrap server.");
    }

    /** What a record is about. */
    record Named(String mirror, String topic) {
        static Named of(LedgerEntry entry) {
            return new Named(entry.mirror(), entry.topic());
        }

        static Named of(Receipt receipt) {
            return new Named(receipt.mirror(), receipt.topic());
        }
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        closed = true;
        Open known = open;
        if (known != null) {
            known.commits().close();
        }
    }
}
