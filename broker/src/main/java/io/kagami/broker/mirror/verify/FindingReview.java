package io.kagami.broker.mirror.verify;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.mirror.Texts;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** On the ledger's leader, withdraws the findings whose topic or replica has been deleted or repaired. It does not need the source. Thread-safe. */
public final class FindingReview implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FindingReview.class);
    private static final long INTERVAL_MS = 5_000;

    /** Each can cost a read of one batch. */
    private static final int FINDINGS_PER_ROUND = 50;

    private final Cluster cluster;
    private final LedgerStore ledger;
    private final Fingerprints fingerprints;
    private final Executor later = Tasks.delayed(INTERVAL_MS);
    private volatile boolean closed;

    public FindingReview(ShardContext node, LedgerStore ledger) {
        this.cluster = node.cluster();
        this.ledger = ledger;
        this.fingerprints = new Fingerprints(node.calls());
    }

    public void start() {
        later.execute(() -> round(0));
    }

    private void round(int position) {
        if (closed) {
            return;
        }
        List<LedgerEntry> open = ledger.openFindings();
        int from = position < open.size() ? position : 0;
        CompletionStage<Void> reviewed = CompletableFuture.completedFuture(null);
        for (LedgerEntry finding : open.subList(from, Math.min(open.size(), from + FINDINGS_PER_ROUND))) {
            reviewed = reviewed.thenCompose(done -> review(finding));
        }
        reviewed.whenComplete((done, failure) -> {
            if (failure != null && !closed) {
                LOG.atInfo()
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Failed to withdraw a finding from the ledger; retrying");
            }
            later.execute(() -> round(from + FINDINGS_PER_ROUND));
        });
    }

    private CompletionStage<Void> review(LedgerEntry finding) {
        TopicImage topic = cluster.image().topic(finding.topicId()).orElse(null);
        boolean ofReplica = finding.kind() == LedgerEntry.Kind.REPLICA_DIFFERS;
        // A topic that is mirrored again after its deletion has the same ID.
        if (topic == null
                || finding.partition() >= topic.partitions()
                || (!ofReplica && finding.mark() < topic.incarnation())) {
            return withdrawIf(true, finding, "the destination topic was deleted");
        }
        if (!ofReplica) {
            return CompletableFuture.completedFuture(null);
        }
        int broker = Fingerprints.brokerOf(finding.mark());
        List<Integer> replicas = topic.partition(finding.partition()).replicas();
        // A replica that has moved may have passed its difference on.
        List<Integer> holders = replicas.isEmpty() || replicas.contains(broker) ? List.of(broker) : replicas;
        return Tasks.all(holders.stream()
                        .map(holder -> fingerprints.read(holder, topic, finding.partition(), finding.firstOffset()))
                        .toList())
                .thenCompose(all -> withdrawIf(
                        all.stream()
                                .allMatch(now ->
                                        now.isPresent() && Fingerprints.mark(broker, now.getAsInt()) != finding.mark()),
                        finding,
                        "the replica was repaired or replaced"));
    }

    private CompletionStage<Void> withdrawIf(boolean repaired, LedgerEntry finding, String how) {
        return repaired
                ? ledger.repaired(finding.topicId(), finding.partition(), finding::equals, how)
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public void close() {
        closed = true;
    }
}
