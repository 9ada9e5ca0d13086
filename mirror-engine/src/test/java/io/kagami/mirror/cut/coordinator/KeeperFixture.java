package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.ports.InternalRecords.OFFSETS_TOPIC;
import static io.kagami.mirror.ports.InternalRecords.TRANSACTIONS_TOPIC;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.peer.LeaderCalls.Scan;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** A keeper whose source shows its internal topics. The log t-0 ends at offset 5 on both clusters, and all other user partitions stay empty. */
final class KeeperFixture {
    /** Enough for a session to start and to store its first cut. */
    static final long SETTLE_MS = 2_000;

    static final PartitionName LOG = new PartitionName("t", 0);
    private static final long PRODUCER = 7;

    final MirrorFixture fixture = new MirrorFixture();
    final MemoryStore store = new MemoryStore();
    final StoredCut stored = new StoredCut(fixture.mirror);
    final Syncs syncs = fixture.idleSyncs();
    final CutKeeper keeper;

    /** The times at which a session has started. */
    final List<Long> sessions = new ArrayList<>();

    /** The times at which a round has read the source's end offsets. */
    final List<Long> rounds = new ArrayList<>();

    final List<Long> discoveries = new ArrayList<>();
    final List<Map<Uuid, List<CutHold>>> holds = new ArrayList<>();

    /** The topics of the stored cut after each write; none after a deletion. */
    final List<Set<String>> writes = new ArrayList<>();

    BooleanSupplier inUse = () -> false;
    CompletableFuture<Void> holdResponse = completedFuture(null);
    long endOffset = 5;

    /** The mirror copies nothing from this offset on. */
    long copyLimit = Long.MAX_VALUE;

    long sourceStartOffset;
    boolean sparse;
    Cuts truncations = Cuts.NONE;

    /** By topic. */
    final Map<String, Errors> fetchErrors = new HashMap<>();

    final Map<String, Errors> listErrors = new HashMap<>();

    /** By internal topic, how far ListOffsets is ahead of the high watermark in fetch responses. */
    final Map<String, Long> unserved = new HashMap<>();

    /** The topic of each fetch. */
    final List<String> fetches = new ArrayList<>();

    private final List<Piece> pieces = new ArrayList<>();
    private final Map<String, List<ByteBuffer>> internalLogs =
            Map.of(OFFSETS_TOPIC, new ArrayList<>(), TRANSACTIONS_TOPIC, new ArrayList<>());

    /** An internal record's key is its index here. */
    private final List<Object> decoded = new ArrayList<>();

    private long openOffset = Long.MAX_VALUE;

    @SuppressWarnings("unchecked") // The ports pass their arguments as objects.
    KeeperFixture() {
        fixture.configure("failover.consistent", "true");
        internalLogs.keySet().forEach(topic -> fixture.client.putTopic(topic, idOf(topic), 1, Errors.NONE));
        fixture.client.on(ListOffsetsRequestData.class, this::listOffsets);
        fixture.client.on(FetchRequestData.class, this::fetch);
        List.of("offset", "state")
                .forEach(kind -> fixture.internalRecords.put(kind, arguments -> decode((ByteBuffer) arguments[0])));
        fixture.failovers.put("load", any -> store.load("m", Table.CUT));
        fixture.failovers.put(
                "write",
                arguments -> store.write("m", Table.CUT, (Map<String, ByteBuffer>) arguments[2])
                        .thenRun(() -> writes.add(CutRows.topics(store.rows).keySet())));
        fixture.leader.put(
                "scan",
                arguments -> completedFuture(
                        ((List<Scan>) arguments[0]).stream().collect(Collectors.toMap(Scan::partition, this::scan))));
        fixture.leader.put("hold", arguments -> {
            holds.add((Map<Uuid, List<CutHold>>) arguments[0]);
            return holdResponse;
        });
        keeper = new CutKeeper(
                fixture.mirror,
                fixture.source,
                fixture.leaders,
                syncs,
                new CutSelection(fixture.mirror, stored, topic -> true),
                () -> inUse.getAsBoolean(),
                () -> discoveries.add(fixture.loop.elapsedMs()));
    }

    static Uuid idOf(String topic) {
        return new Uuid(1, topic.hashCode());
    }

    void run(long ms) {
        keeper.wake();
        fixture.loop.run(ms);
    }

    void settle() {
        run(SETTLE_MS);
    }

    /** Of t-0 in the stored cut. */
    Optional<Long> cutOffset() {
        return stored.partition(PARTITION).map(PartitionCut::endOffset);
    }

    boolean hasDeletedCut() {
        return writes.contains(Set.of());
    }

    void assertObstacle(StatusCode code) {
        assertThat(keeper.obstacle().map(Notice::code)).contains(code.name());
    }

    /** Unlike those of {@link MirrorFixture#addTopic}, it has a topic ID of its own, and so holds of its own. */
    void mirror(String topic) {
        fixture.topics.put(topic, new LocalTopic(topic, idOf(topic), 1, MIRRORED, idOf(topic), 1, -1, 0));
        fixture.client.putTopic(topic, idOf(topic), 1, Errors.NONE);
    }

    /** A session that no keeper runs. */
    CutSession newSession() {
        CutMembers members = fixture.result(CutMembers.read(fixture.mirror, fixture.source, stored));
        return new CutSession(fixture.mirror, fixture.source, fixture.leaders, syncs, members, () -> holdResponse);
    }

    /** Runs enough rounds to prove a cut, and tolerates a source that cannot be read. */
    Optional<ProvenCut> prove(CutSession session) {
        for (int round = 0; round < 6; round++) {
            fixture.result(session.round(true, (id, truncated) -> {}), 100);
        }
        return session.tracker().takeCut(true);
    }

    /** Appends a transactional record to t-0. */
    void beginTransaction() {
        openOffset = endOffset++;
        pieces.add(Piece.ofRecords(PRODUCER, openOffset, endOffset));
    }

    /** Appends a COMMIT marker to t-0, and nothing to the transaction log. */
    void appendMarker() {
        openOffset = Long.MAX_VALUE;
        pieces.add(Piece.ofMarker(PRODUCER, (short) 0, endOffset++, true));
    }

    /** Appends a commit to the transaction log, and no marker. */
    void logCommit(int transactionVersion, PartitionName partition) {
        log(Step.PREPARE_COMMIT, transactionVersion, partition);
        log(Step.COMPLETE_COMMIT, transactionVersion, partition);
    }

    void log(Step step, int transactionVersion, PartitionName partition) {
        append(
                TRANSACTIONS_TOPIC,
                new BatchBuilder(Codec.NONE),
                new StateRecord("id", step, PRODUCER, (short) 0, transactionVersion == 2, Set.of(partition)));
    }

    /** Commits the group's offset for t-0 without a transaction. */
    void commitPlainOffset(String group, long offset) {
        fixture.client.groups.put(group, offset);
        append(
                OFFSETS_TOPIC,
                new BatchBuilder(Codec.NONE),
                new OffsetRecord(group, LOG, GroupPosition.consumer(offset, -1, "")));
    }

    /** Commits the group's offset for t-0 in a transaction. */
    void commitOffset(String group, long offset) {
        fixture.client.groups.put(group, offset);
        append(
                OFFSETS_TOPIC,
                new BatchBuilder(Codec.NONE).producer(PRODUCER, (short) 0, 0).transactional(),
                new OffsetRecord(group, LOG, GroupPosition.consumer(offset, -1, "")));
        List<ByteBuffer> log = internalLogs.get(OFFSETS_TOPIC);
        log.add(BatchBuilder.endTxnMarker(log.size(), 1, 0, PRODUCER, (short) 0, true, 0));
        logCommit(2, new PartitionName(OFFSETS_TOPIC, 0));
    }

    /** Ends the session that reads it with CUT_RECORD_UNKNOWN. */
    void appendUnknownRecord() {
        append(TRANSACTIONS_TOPIC, new BatchBuilder(Codec.NONE), null);
    }

    /** Ends the session that reads it with CUT_RECORDS_MISSED. */
    void appendAfterGap() {
        List<ByteBuffer> log = internalLogs.get(TRANSACTIONS_TOPIC);
        log.add(TemporaryLog.batch(log.size() + 1L, 0).build());
    }

    private void append(String topic, BatchBuilder batch, Object record) {
        List<ByteBuffer> log = internalLogs.get(topic);
        log.add(batch.baseOffset(log.size())
                .append(1, new byte[] {(byte) decoded.size()}, new byte[0])
                .build());
        decoded.add(record);
    }

    private Optional<Object> decode(ByteBuffer key) {
        Object record = decoded.get(key.get(key.position()));
        if (record == null) {
            throw new IllegalArgumentException("unknown version");
        }
        return Optional.of(record);
    }

    private ApiMessage listOffsets(ListOffsetsRequestData request) {
        boolean stable = request.isolationLevel() == IsolationLevel.READ_COMMITTED.id();
        Map<PartitionName, Long> ends =
                new HashMap<>(Map.of(LOG, stable ? Math.min(openOffset, endOffset) : endOffset));
        internalLogs.forEach(
                (topic, log) -> ends.put(new PartitionName(topic, 0), log.size() + unserved.getOrDefault(topic, 0L)));
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        for (var topic : request.topics()) {
            if (topic.name().equals(OFFSETS_TOPIC)) {
                (stable ? sessions : rounds).add(fixture.loop.elapsedMs());
            }
            response.topics()
                    .add(new ListOffsetsTopicResponse()
                            .setName(topic.name())
                            .setPartitions(topic.partitions().stream()
                                    .map(each -> new ListOffsetsPartitionResponse()
                                            .setPartitionIndex(each.partitionIndex())
                                            .setErrorCode(listErrors
                                                    .getOrDefault(topic.name(), Errors.NONE)
                                                    .code())
                                            .setOffset(ends.getOrDefault(
                                                    new PartitionName(topic.name(), each.partitionIndex()), 0L)))
                                    .toList()));
        }
        return response;
    }

    private ApiMessage fetch(FetchRequestData request) {
        String topic = request.topics().get(0).topic();
        fetches.add(topic);
        List<ByteBuffer> log = internalLogs.get(topic);
        int offset = (int) request.topics().get(0).partitions().get(0).fetchOffset();
        PartitionData data = StubSource.records(
                        offset < log.size() ? log.get(offset).duplicate() : ByteBuffer.allocate(0))
                .setErrorCode(fetchErrors.getOrDefault(topic, Errors.NONE).code());
        return new FetchResponseData()
                .setResponses(List.of(
                        new FetchableTopicResponse().setPartitions(List.of(data.setHighWatermark(log.size())))));
    }

    private LogScan scan(Scan scan) {
        if (!scan.partition().equals(PARTITION)) {
            return new LogScan(0, List.of(), false, false, 0, 0, Cuts.NONE);
        }
        long from = Math.max(scan.fromOffset(), scan.piecesFromOffset());
        long to = Math.min(endOffset, copyLimit);
        List<Piece> found = pieces.stream()
                .filter(piece -> {
                    long offset = piece.hasMarker() ? piece.markerOffset() : piece.firstOffset();
                    return offset >= from && offset < to;
                })
                .toList();
        return new LogScan(to, found, sparse, false, 0, sourceStartOffset, truncations);
    }
}
