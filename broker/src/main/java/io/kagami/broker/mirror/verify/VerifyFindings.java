package io.kagami.broker.mirror.verify;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.platform.Tasks;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds the differences that a verification finds to the ledger, and withdraws the findings whose range it finds equal. Corrupt batches are left to the
 * repair of replicas. Thread-safe.
 */
public final class VerifyFindings {
    private static final Logger LOG = LoggerFactory.getLogger(VerifyFindings.class);

    /** A client works on a few partitions at once; the other runs were abandoned. */
    private static final int RUNS_MAX = 1_000;

    /** A response waits this long for the ledger, so that a check which follows it agrees with it. */
    private static final long WAIT_MS = 10_000;

    private static final int STORE_ATTEMPTS = 600;

    /** Consecutive requests in which every replica was equal from {@code startOffset} to {@code endOffset}. */
    private record Run(long startOffset, long endOffset, long nextOffset) {}

    private final ShardContext node;
    private final RecordVerifier verifier;
    private final LossLedger ledger;
    private final Fingerprints fingerprints;
    private final Map<MirrorPartition, Run> runs = new LinkedHashMap<>();

    public VerifyFindings(ShardContext node, RecordVerifier verifier, LossLedger ledger) {
        this.node = node;
        this.verifier = verifier;
        this.ledger = ledger;
        this.fingerprints = new Fingerprints(node.calls());
    }

    /** As {@link RecordVerifier#verify}. The result is also returned if the ledger cannot be written. */
    public CompletionStage<VerifyMirrorRecordsResponse> verify(VerifyMirrorRecordsRequest request) {
        TopicImage topic = node.cluster().image().topics().get(request.topic());
        CompletionStage<VerifyMirrorRecordsResponse> compared = verifier.verify(request);
        if (topic == null || topic.role().isPushedBy(request.mirror())) {
            return compared;
        }
        return compared.thenCompose(response -> Tasks.orTimeout(update(topic, request, response), WAIT_MS)
                .handle((updated, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("partition", idOf(topic, request))
                                .addKeyValue("reason", Texts.reason(failure))
                                .log(
                                        "Failed to record the result of a verification in the ledger; verify the partition again");
                    }
                    return response;
                }));
    }

    private static MirrorPartition idOf(TopicImage topic, VerifyMirrorRecordsRequest request) {
        return new MirrorPartition(request.mirror(), topic.name(), topic.id(), request.partition());
    }

    private CompletableFuture<Void> update(
            TopicImage topic, VerifyMirrorRecordsRequest request, VerifyMirrorRecordsResponse response) {
        MirrorPartition id = idOf(topic, request);
        // After a failover, a verification leaves out some checks.
        Optional<Run> clean = extend(id, request, response).filter(run -> topic.mirrored());
        if (clean.isPresent()) {
            return withdraw(id, clean.get()).toCompletableFuture();
        }
        List<ReplicaFinding> found = differences(response);
        if (found.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return Tasks.all(found.stream().map(each -> entry(topic, request, each)).toList())
                .thenCompose(entries -> confirm(
                        request, entries.stream().flatMap(Optional::stream).toList()))
                .thenCompose(entries -> CompletableFuture.allOf(entries.stream()
                        .map(entry -> store(entry, STORE_ATTEMPTS))
                        .toArray(CompletableFuture<?>[]::new)));
    }

    /** Continues after the response, because a check must not forget a difference when the ledger's leader changes. */
    private CompletableFuture<Void> store(LedgerEntry finding, int attempts) {
        return ledger.addFinding(finding)
                .toCompletableFuture()
                .exceptionallyCompose(failure -> attempts == 1
                        ? CompletableFuture.failedFuture(failure)
                        : CompletableFuture.runAsync(() -> {}, node.later())
                                .thenCompose(due -> store(finding, attempts - 1)));
    }

    /** Returns the run if this response ends it without a difference. */
    private synchronized Optional<Run> extend(
            MirrorPartition id, VerifyMirrorRecordsRequest request, VerifyMirrorRecordsResponse response) {
        Run before = runs.remove(id);
        boolean continues = before != null
                && before.nextOffset() == request.fromOffset()
                && response.firstOffset() == request.fromOffset();
        if (!response.findings().isEmpty()
                || !request.skippedReplicas().isEmpty()
                || (request.keysOnly() && !continues)) {
            return Optional.empty();
        }
        Run run = new Run(
                continues ? before.startOffset() : response.firstOffset(),
                request.keysOnly() ? before.endOffset() : response.nextOffset(),
                response.nextOffset());
        if (response.missing().isEmpty() && (request.keysOnly() || response.nextOffset() >= request.toOffset())) {
            return Optional.of(run);
        }
        runs.put(id, run);
        if (runs.size() > RUNS_MAX) {
            runs.remove(runs.keySet().iterator().next());
        }
        return Optional.empty();
    }

    /** A verification says nothing about a finding below the log start offset, such as deleted records. */
    private CompletionStage<Void> withdraw(MirrorPartition id, Run run) {
        Optional<LogView> log = node.partitions()
                .get(id.topic(), id.partition())
                .filter(Partition::readable)
                .map(Partition::view);
        long logStart = log.map(LogView::startOffset).orElse(0L);
        long logEnd = log.map(LogView::endOffset).orElse(Long.MAX_VALUE);
        return ledger.repaired(
                id.topicId(),
                id.partition(),
                finding -> !finding.isIrreparable()
                        && run.startOffset() <= Math.max(logStart, finding.firstOffset())
                        && run.startOffset() <= finding.lastOffset()
                        && Math.min(finding.lastOffset() + 1, logEnd) <= run.endOffset(),
                "a verification found all replicas equal to the source");
    }

    /** A record that is still missing at the source's end is a difference too. */
    private static List<ReplicaFinding> differences(VerifyMirrorRecordsResponse response) {
        Map<Integer, ReplicaFinding> first = new TreeMap<>();
        response.findings().stream().filter(ReplicaFinding::differs).forEach(each -> first.put(each.broker(), each));
        if (response.sourceEndOffset() >= 0 && response.nextOffset() >= response.sourceEndOffset()) {
            response.missing().stream()
                    .filter(record -> !record.isSuspect())
                    .forEach(record -> first.putIfAbsent(record.broker(), record.asFinding()));
        }
        return List.copyOf(first.values());
    }

    /** The entry reaches to the end of the requested range, because a verification stops at a replica's first difference. */
    private CompletableFuture<Optional<LedgerEntry>> entry(
            TopicImage topic, VerifyMirrorRecordsRequest request, ReplicaFinding found) {
        List<Integer> brokers = Stream.concat(
                        Stream.of(found.broker()), topic.partition(request.partition()).isr().stream())
                .distinct()
                .toList();
        // In a compacted log, corruption is reported at the first batch that it could have displaced.
        ReplicaLogs.Range compared = new ReplicaLogs.Range(
                topic.name(),
                topic.id(),
                request.partition(),
                request.fromOffset(),
                request.toOffset(),
                Math.min(request.maxBytes(), RecordVerifier.CHUNK_BYTES_MAX));
        long lastOffset = request.keysOnly() ? found.offset() : Math.max(found.offset(), request.toOffset() - 1);
        return Tasks.all(brokers.stream()
                        .map(broker -> fingerprints.read(broker, topic, request.partition(), found.offset()))
                        .toList())
                .thenCombine(fingerprints.isIntact(found.broker(), compared), (all, intact) -> {
                    OptionalInt own = all.get(0);
                    if (own.isEmpty() || !intact) {
                        return Optional.empty();
                    }
                    boolean shared = all.size() > 1 && all.stream().allMatch(own::equals);
                    String text = "a verification found the first difference at offset " + found.offset()
                            + (shared ? "" : " on broker " + found.broker()) + ": " + Printable.text(found.text());
                    return Optional.of(idOf(topic, request)
                            .ledgerEntry(
                                    node.clock().millis(),
                                    shared ? LedgerEntry.Kind.COPY_DIFFERS : LedgerEntry.Kind.REPLICA_DIFFERS,
                                    found.offset(),
                                    lastOffset,
                                    shared ? topic.incarnation() : Fingerprints.mark(found.broker(), own.getAsInt()),
                                    -1,
                                    text,
                                    null));
                });
    }

    /** Compares again, because a repair or a truncation may have preceded the fingerprints. Only a completed comparison can refute the first. */
    private CompletionStage<List<LedgerEntry>> confirm(VerifyMirrorRecordsRequest request, List<LedgerEntry> entries) {
        if (entries.isEmpty()) {
            return CompletableFuture.completedFuture(entries);
        }
        return CompletableFuture.completedFuture(request)
                .thenCompose(verifier::verify)
                .handle((again, failure) -> entries.stream()
                        .filter(entry -> failure != null || !refutes(again, entry.firstOffset()))
                        .toList());
    }

    private static boolean refutes(VerifyMirrorRecordsResponse response, long offset) {
        return response.throttleMs() == 0
                && response.missing().stream().noneMatch(record -> record.offset() == offset)
                && response.findings().stream().noneMatch(found -> found.differs() && found.offset() == offset);
    }
}
