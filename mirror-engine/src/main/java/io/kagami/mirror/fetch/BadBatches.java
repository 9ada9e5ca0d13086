package io.kagami.mirror.fetch;

import io.kagami.log.StorageFault;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.BadBatch;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.FetchSession.Slot;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Salvaged;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches that are not fit to be appended. Most damage comes on the way, so such a batch is asked for again; when it stays as it is, the partition
 * fails or, with {@code bad.batch.policy=quarantine}, goes on after it: its bytes are kept in a file, then the ledger says so, then the next one
 * is fetched. After a crash in between the same happens again and leaves no second entry. Loop only.
 */
final class BadBatches {
    /** So often a batch must come damaged before it is taken for damaged at the source. */
    static final int TRIES = 3;
    /** So often it is looked at to find out where it ends. */
    private static final int LOOKS = 12;

    private static final Logger LOG = LoggerFactory.getLogger(BadBatches.class);

    private final MirrorContext mirror;
    private final FetcherPool fetchers;

    /** The corrupt batches of one partition. */
    static final class State {
        /** The offset of the last corrupt batch, or -1. */
        private long offset = -1;

        private int attempts;
        /** Null unless a batch was quarantined. */
        private Skip skip;

        /** The fetch offset for a log that ends at {@code end}. */
        long next(long end, int leaderEpoch) {
            return skip != null && skip.leaderEpoch() == leaderEpoch ? reached(end) : end;
        }

        /** The offset below which every batch is appended or quarantined. */
        long reached(long end) {
            return skip != null && skip.from() == end ? skip.to() : end;
        }
    }

    /** The offsets [from, to) are quarantined. They are fetched again in another leader epoch, because another leader may have an intact batch. */
    private record Skip(long from, long to, int leaderEpoch) {}

    BadBatches(MirrorContext mirror, FetcherPool fetchers) {
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    /** @param failure what becomes of the partition if the batch stays as it is; only one that leaves the log alone can be put aside instead */
    void met(SourceFetcher from, PartitionFetch part, Slot asked, ByteBuffer batches, Failure failure) {
        mirror.meters().fetchError("BAD_BATCH");
        State state = part.badBatches();
        state.attempts = state.offset == asked.offset() ? state.attempts + 1 : 1;
        state.offset = asked.offset();
        boolean aside = mirror.config().quarantine() && !failure.realign();
        if (state.attempts < TRIES) {
            again(from, part, asked, batches);
        } else if (!aside) {
            String way = "; set bad.batch.policy=quarantine to save the batch to a file and skip it";
            fail(part, failure.realign() ? failure : failure.and(way));
        } else {
            Optional<BadBatch> bad = BadBatch.of(batches, asked.offset(), part.sourceEnd());
            if (bad.isPresent()) {
                putAside(part, asked, batches, bad.get(), failure.text());
            } else if (state.attempts < LOOKS) {
                again(from, part, asked, batches);
            } else {
                fail(
                        part,
                        Failure.retryable(failure.text()
                                + "; the batch cannot be quarantined because its end cannot be determined"));
            }
        }
    }

    /** With more bytes each time, so that the next batch can be seen as well; some sources send whole ones only. */
    private void again(SourceFetcher from, PartitionFetch part, Slot asked, ByteBuffer batches) {
        int most = mirror.config().fetch().responseBytes();
        int bytes = Math.max(BadBatch.bytesToSee(batches), (int) Math.min(most, 2L * asked.bytesMax()));
        from.move(part, new Slot(asked.offset(), asked.lastEpoch(), asked.leaderEpoch(), bytes));
    }

    private void fail(PartitionFetch part, Failure failure) {
        part.badBatches().offset = -1; // a retry asks as often again
        part.owner().failed(failure);
    }

    private void putAside(PartitionFetch part, Slot asked, ByteBuffer batches, BadBatch bad, String text) {
        long action = part.owner().action();
        long first = asked.offset();
        State state = part.badBatches();
        byte[] bytes = new byte[bad.bytes()];
        batches.get(batches.position(), bytes);
        part.assignment().suspend();
        fetchers.detach(part);
        mirror.onLoop(
                mirror.local()
                        .keep(part.id(), bad.firstOffset(), bad.nextOffset(), ByteBuffer.wrap(bytes))
                        .thenCompose(file -> mirror.ledger().add(entry(part, bad, text, file))),
                entry -> {
                    part.assignment().resume();
                    state.offset = -1;
                    // several in a row: the log still ends before the first
                    long end = state.skip != null && state.skip.to() == first ? state.skip.from() : first;
                    state.skip = new Skip(end, bad.nextOffset(), asked.leaderEpoch());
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
                        String why = text + "; the batch could not be quarantined: " + Texts.reason(failure);
                        boolean storage = Causes.of(failure) instanceof StorageFault;
                        fail(part, storage ? Failure.storage(why) : Failure.retryable(why));
                    } else {
                        fetchers.attach(part);
                    }
                });
    }

    private LedgerEntry entry(PartitionFetch part, BadBatch bad, String text, Salvaged file) {
        return new LedgerEntry(
                mirror.executor().nowMs(),
                mirror.name(),
                part.id().topic(),
                part.id().topicId(),
                part.id().partition(),
                Kind.QUARANTINED,
                bad.firstOffset(),
                bad.nextOffset() - 1,
                bad.epoch(),
                bad.bytes(),
                text + "; the batch was quarantined and skipped",
                file);
    }
}
