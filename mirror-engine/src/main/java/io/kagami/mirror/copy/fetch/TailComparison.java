package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.core.LedgerEntry;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the last batch of partitions with the source's, since a diverged log can have the same end offset. Used on the mirror's loop only. */
final class TailComparison {
    private static final Logger LOG = LoggerFactory.getLogger(TailComparison.class);
    private static final int IN_FLIGHT_MAX = 16;

    private final LeaderContext mirror;
    private final BatchProbe probe;
    private final Deque<PartitionFetch> rest;
    private final BiConsumer<PartitionFetch, String> failed;
    private final Runnable done;
    private int inFlight;

    private TailComparison(
            LeaderContext mirror,
            SourceCluster source,
            List<PartitionFetch> parts,
            BiConsumer<PartitionFetch, String> failed,
            Runnable done) {
        this.mirror = mirror;
        this.probe = new BatchProbe(mirror, source);
        this.rest = new ArrayDeque<>(parts);
        this.failed = failed;
        this.done = done;
    }

    /** Reports each partition that differs or cannot be compared, then runs {@code done}. */
    static void run(
            LeaderContext mirror,
            SourceCluster source,
            List<PartitionFetch> parts,
            BiConsumer<PartitionFetch, String> failed,
            Runnable done) {
        new TailComparison(mirror, source, parts, failed, done).next();
    }

    private void next() {
        while (inFlight < IN_FLIGHT_MAX && !rest.isEmpty()) {
            PartitionFetch part = rest.remove();
            Optional<Position> local = mirror.local()
                    .position(part.id())
                    .filter(at -> probe.canCompare(part.id(), at, part.sourceStart()));
            if (local.isPresent() && !isVouchedFor(part)) {
                inFlight++;
                long generation = part.generation();
                probe.compare(part.id(), local.get().endOffset(), outcome -> mirror.executor()
                        .post(() -> onOutcome(part, generation, local.get().endOffset() - 1, outcome)));
            }
        }
        if (inFlight == 0) {
            done.run();
        }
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
        mirror.onLoop(mirror.ledger().addFinding(finding), added -> {}, failure -> LOG.atWarn()
                .addKeyValue("entry", finding)
                .addKeyValue("reason", Texts.reason(failure))
                .log("Failed to record a difference in the ledger"));
    }

    private void onOutcome(PartitionFetch part, long generation, long lastOffset, BatchProbe.Outcome outcome) {
        if (outcome instanceof BatchProbe.Outcome.Unavailable none) {
            failed.accept(part, "the last destination batch could not be compared with the source's: " + none.text());
        } else if (outcome instanceof BatchProbe.Outcome.Beyond
                || (outcome instanceof BatchProbe.Outcome.Compared compared && compared.verdict() == Verdict.OTHER)) {
            failed.accept(part, "the last destination batch differs from the source's");
            // The fetcher reports a shorter source itself, and an alignment may be truncating a detached partition.
            if (outcome instanceof BatchProbe.Outcome.Compared
                    && part.isAssigned()
                    && part.generation() == generation) {
                record(part.id(), lastOffset);
            }
        }
        inFlight--;
        next();
    }
}
