package io.kagami.mirror.copy.fetch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the last batch of partitions with the source's, since a diverged log can have the same end offset. Used on the mirror's loop only. */
final class TailComparison {
    private static final Logger LOG = LoggerFactory.getLogger(TailComparison.class);
    private static final int IN_FLIGHT_MAX = 16;

    private final LeaderContext mirror;
    private final BatchProbe probe;
    private final Map<String, String> reasons = new HashMap<>();

    TailComparison(LeaderContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.probe = new BatchProbe(mirror, source);
    }

    /** See {@link FetchPipeline#compareTails}. */
    CompletableFuture<Map<String, String>> run(List<PartitionFetch> parts) {
        return mirror.flow().each(parts, IN_FLIGHT_MAX, this::compare).thenApply(all -> Map.copyOf(reasons));
    }

    private CompletableFuture<Void> compare(PartitionFetch part) {
        Position local = mirror.local()
                .position(part.id())
                .filter(at -> probe.canCompare(part.id(), at, part.sourceStart()))
                .orElse(null);
        if (local == null || isVouchedFor(part)) {
            return completedFuture(null);
        }
        long generation = part.generation();
        return probe.compare(part.id(), local.endOffset())
                .thenAccept(outcome -> onOutcome(part, generation, local.endOffset() - 1, outcome));
    }

    /** A current fetch session whose connection has proven the tail would have reported a divergence. */
    private boolean isVouchedFor(PartitionFetch part) {
        return part.isCurrent()
                && !part.fetcher().byName()
                && part.tail().passedOn(part.fetcher().connection());
    }

    private void record(MirrorPartition id, long offset) {
        long command =
                mirror.cluster().topic(id.topic()).map(LocalTopic::desiredIndex).orElse(0L);
        LedgerEntry finding = id.ledgerEntry(
                mirror.executor().nowMs(),
                LedgerEntry.Kind.COPY_DIFFERS,
                offset,
                offset,
                command,
                -1,
                "a drain found that the last batch differs from the source's; earlier ones were not compared",
                null);
        mirror.onLoop(
                mirror.ledger().addFinding(finding),
                added -> {},
                failure -> LOG.atWarn()
                        .addKeyValue("entry", finding)
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Failed to record a difference in the ledger"));
    }

    private void onOutcome(PartitionFetch part, long generation, long lastOffset, BatchProbe.Outcome outcome) {
        if (outcome instanceof BatchProbe.Outcome.Unavailable none) {
            report(part, "the last local batch could not be compared with the source's: " + none.text());
        } else if (outcome instanceof BatchProbe.Outcome.Beyond
                || (outcome instanceof BatchProbe.Outcome.Compared compared && compared.verdict() == Verdict.OTHER)) {
            report(part, "the last local batch differs from the source's");
            // The fetcher reports a shorter source itself, and an alignment may be truncating a detached partition.
            if (outcome instanceof BatchProbe.Outcome.Compared
                    && part.isAssigned()
                    && part.generation() == generation) {
                record(part.id(), lastOffset);
            }
        }
    }

    private void report(PartitionFetch part, String reason) {
        reasons.put(part.id().topic(), "partition " + part.id().partition() + ": " + reason);
    }
}
