package io.kagami.mirror.copy.fetch;

import io.kagami.log.StorageFault;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.fetch.core.BadBatch;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles corrupt batches. A batch is first fetched again, because most corruption happens in transit. If it persists, the partition fails, or with
 * {@code bad.batch.policy=quarantine} the batch is saved to a file, recorded in the ledger and skipped. These steps can be repeated after a crash. Used
 * on the mirror's loop only.
 */
final class BadBatches {
    /** After this many attempts, the batch counts as corrupt on the source. */
    static final int TRIES = 3;
    /** The limit on attempts to find where the batch ends. */
    private static final int ATTEMPTS_MAX = 12;

    private static final Logger LOG = LoggerFactory.getLogger(BadBatches.class);

    private final LeaderContext mirror;
    private final FetcherPool fetchers;

    /** The corrupt batches of one partition. */
    static final class State {
        /** The offset of the last corrupt batch, or -1. */
        private long offset = -1;

        private int attempts;
    }

    BadBatches(LeaderContext mirror, FetcherPool fetchers) {
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    /** @param failure applies if the corruption persists; one that requires realignment rules out quarantine */
    void onCorruptBatch(SourceFetcher from, PartitionFetch part, Slot requested, ByteBuffer batches, Failure failure) {
        mirror.meters().fetchError("BAD_BATCH");
        State state = part.badBatches();
        state.attempts = state.offset == requested.offset() ? state.attempts + 1 : 1;
        state.offset = requested.offset();
        boolean aside = mirror.config().quarantine() && !failure.realign();
        if (state.attempts < TRIES) {
            again(from, part, requested, batches);
        } else if (!aside) {
            fail(part, failure);
        } else {
            String fault = failure.cause().cause();
            Optional<BadBatch> bad = BadBatch.of(batches, requested.offset(), part.sourceEnd());
            if (bad.isPresent()) {
                quarantine(part, requested, batches, bad.get(), fault);
            } else if (state.attempts < ATTEMPTS_MAX) {
                again(from, part, requested, batches);
            } else {
                fail(
                        part,
                        Failure.retryable(StatusCode.PARTITION_ERROR.of(
                                "reason",
                                fault + "; the batch cannot be quarantined because its end cannot be determined")));
            }
        }
    }

    /** Requests more bytes each time to see the next batch too. Some sources send only whole batches. */
    private void again(SourceFetcher from, PartitionFetch part, Slot requested, ByteBuffer batches) {
        int most = mirror.config().fetch().responseBytes();
        int bytes = Math.max(BadBatch.bytesToSee(batches), (int) Math.min(most, 2L * requested.bytesMax()));
        from.move(part, new Slot(requested.offset(), requested.lastEpoch(), requested.leaderEpoch(), bytes));
    }

    private void fail(PartitionFetch part, Failure failure) {
        part.badBatches().offset = -1; // a retry starts a new count
        part.owner().failed(failure);
    }

    private void quarantine(PartitionFetch part, Slot requested, ByteBuffer batches, BadBatch bad, String text) {
        long action = part.owner().action();
        long first = requested.offset();
        State state = part.badBatches();
        byte[] bytes = new byte[bad.bytes()];
        batches.get(batches.position(), bytes);
        part.assignment().suspend();
        fetchers.detach(part);
        mirror.onLoop(
                mirror.local()
                        .quarantine(part.id(), bad.firstOffset(), bad.nextOffset(), ByteBuffer.wrap(bytes))
                        .thenCompose(file -> mirror.ledger().add(entry(part, bad, text, file))),
                entry -> {
                    part.assignment().resume();
                    state.offset = -1;
                    part.skip(first, bad.nextOffset(), requested.leaderEpoch());
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", part.id().topic())
                            .addKeyValue("partition", part.id().partition())
                            .addKeyValue("firstOffset", entry.firstOffset())
                            .addKeyValue("lastOffset", entry.lastOffset())
                            .addKeyValue("file", entry.salvaged().path())
                            .log("Quarantined a corrupt source batch; mirroring continues after it");
                    fetchers.attach(part);
                },
                failure -> {
                    part.assignment().resume();
                    if (part.owner().action() == action) {
                        Notice why = StatusCode.PARTITION_ERROR.of(
                                "reason", text + "; the batch could not be quarantined: " + Texts.reason(failure));
                        boolean storage =
                                Causes.of(failure) instanceof StorageFault || MirrorPeers.awaitsUpgrade(failure);
                        fail(part, storage ? Failure.storage(why) : Failure.retryable(why));
                    } else {
                        fetchers.attach(part);
                    }
                });
    }

    private LedgerEntry entry(PartitionFetch part, BadBatch bad, String text, Salvaged file) {
        return part.id()
                .ledgerEntry(
                        mirror.executor().nowMs(),
                        Kind.QUARANTINED,
                        bad.firstOffset(),
                        bad.nextOffset() - 1,
                        bad.epoch(),
                        bad.bytes(),
                        text + "; the batch was quarantined and skipped",
                        file);
    }
}
