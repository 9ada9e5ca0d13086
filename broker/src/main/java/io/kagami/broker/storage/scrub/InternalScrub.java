package io.kagami.broker.storage.scrub;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ScrubLogs.Log;
import io.kagami.log.DamagedRange;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies this node's replicas of the internal topics for {@code mirrors verify}, beside any pass and without a rate limit. Thread-safe. */
public final class InternalScrub implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(InternalScrub.class);
    private static final long POLL_MS = 100;
    private static final long REPAIR_WAIT_MS = 10_000;
    private static final long CLOSE_MS = 5_000;

    private final ScrubLogs logs;
    private final Repairs repairs;
    private final ScrubPace pace = new ScrubPace(Long.MAX_VALUE);
    private final ExecutorService thread = Platform.current().newPool("scrub-internal", 1);
    /** The run that has not begun yet, which further requests share; null if there is none. */
    private CompletableFuture<List<NodeFinding>> queued;

    public InternalScrub(Partitions partitions, Repairs repairs) {
        this.logs = new ScrubLogs(partitions, repairs);
        this.repairs = repairs;
    }

    synchronized CompletionStage<List<NodeFinding>> run() {
        if (queued == null) {
            queued = CompletableFuture.supplyAsync(this::scrubAll, thread);
        }
        return queued;
    }

    private List<NodeFinding> scrubAll() {
        synchronized (this) {
            queued = null;
        }
        long repairedBefore = repaired();
        List<String> skipped = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        try {
            for (Log log : logs.list()) {
                if (OwnTopics.holdsState(log.topic())) {
                    scrub(log, skipped);
                    if (isPending(log)) {
                        damaged.add(log.name());
                    }
                }
            }
            for (long waitedMs = 0; repairs.isBusy() && waitedMs < REPAIR_WAIT_MS; waitedMs += POLL_MS) {
                pace.rest(POLL_MS);
            }
        } catch (Pace.Stopped e) {
            throw new CancellationException("the node is shutting down");
        }
        List<NodeFinding> findings = new ArrayList<>();
        if (!skipped.isEmpty()) {
            findings.add(NodeFinding.ofNode(
                    Severity.UNKNOWN,
                    FindingKind.SCRUB,
                    StatusCode.SCRUB_INCOMPLETE.of("count", skipped.size(), "reason", skipped.get(0))));
        }
        if (repaired() > repairedBefore) {
            findings.add(NodeFinding.ofNode(
                    Severity.WARNING,
                    FindingKind.DAMAGE,
                    StatusCode.DAMAGE_REPAIRED
                            .of("count", repaired() - repairedBefore)
                            .with(Notice.SUBJECTS, damaged.isEmpty() ? null : Texts.some(damaged))));
        }
        return findings;
    }

    private void scrub(Log log, List<String> skipped) throws Pace.Stopped {
        try {
            long endOffset = logs.endOffset(log);
            for (long offset = 0; offset != Repairs.DONE; ) {
                offset = logs.scrub(log, offset, endOffset, pace, skipped.isEmpty());
            }
        } catch (StorageFault e) {
            skipped.add(log.name() + ": " + Texts.reason(e));
        }
    }

    private boolean isPending(Log log) {
        return repairs.damage().stream()
                .anyMatch(each -> each.topicId().equals(log.topicId())
                        && each.partition() == log.partition()
                        && each.range().state() == DamagedRange.State.PENDING);
    }

    private long repaired() {
        Repairs.Totals totals = repairs.totals();
        return totals.rebuiltSegments() + totals.repairedSegments();
    }

    @Override
    public void close() {
        pace.stop();
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("The scrub of the internal topics is still waiting for a disk");
        }
    }
}
