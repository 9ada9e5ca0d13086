package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.HeadDonor;
import io.kagami.broker.bucket.format.Substitutes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkDigest;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Refill;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the batches of a lost chunk in the bucket, this log, the other replicas and the source. It blocks on all of them. */
final class ChunkDonors {
    private static final int READ_BYTES = 1 << 20;

    /** The first offsets of a range: either all their batches, or that no donor has supplied them. */
    static final class Found implements Refill.Sink {
        final List<ByteBuffer> batches = new ArrayList<>();
        long endOffset;
        boolean missing;
        Optional<String> obstacle = Optional.empty();
        private final long startOffset;
        private long room;
        private boolean ended;

        private Found(long from, long to, long room) {
            this.startOffset = from;
            this.endOffset = to;
            this.room = room;
        }

        @Override
        public void onBatch(ByteBuffer batch) {
            room -= batch.remaining();
            if (room < 0 && !batches.isEmpty()) {
                endAt(BatchHeader.lastOffset(batches.get(batches.size() - 1), 0) + 1);
            }
            if (!ended) {
                batches.add(batch);
            }
        }

        @Override
        public void onMissing(long from, long to) {
            if (to > startOffset) {
                missing |= from <= startOffset;
                endAt(missing ? to : from);
            }
        }

        private void endAt(long offset) {
            endOffset = ended ? endOffset : offset;
            ended = true;
        }
    }

    /** Skips a donor below the offset that it has named as its start, which saves a request for each read from a later donor. */
    private static final class Skipping implements Donor {
        private final Donor donor;
        private Chunk last;

        Skipping(Donor donor) {
            this.donor = donor;
        }

        @Override
        public Chunk read(long from, long to) throws Unavailable {
            if (last == null || last.startOffset() <= from) {
                last = donor.read(from, to);
            }
            return last;
        }
    }

    private final BackupSource log;
    private final BucketHead head;
    private final List<Donor> others;
    private final List<Donor> all = new ArrayList<>();

    /** Those whose batches need no proof. */
    private final List<Donor> trusted = new ArrayList<>();

    /** @param others the other replicas and the source */
    ChunkDonors(BackupSource log, HeadDonor own, BucketReader.Loss loss, List<Donor> others) throws BucketException {
        this.log = log;
        this.head = own.head();
        this.others = others;
        add(own, true);
        add(this::readLocal, true);
        for (BucketHead older : Substitutes.of(own.points(), own.reader(), log.id(), head, loss)) {
            add(
                    new HeadDonor(own.points(), own.prefix(), own.reader(), log.id(), older),
                    older.substitutes(head, loss.startOffset(), Math.min(loss.endOffset(), older.endOffset())));
        }
        others.forEach(donor -> add(donor, !donor.mayHaveDiverged()));
    }

    private void add(Donor donor, boolean isTrusted) {
        all.add(donor);
        if (isTrusted) {
            trusted.add(donor);
        }
    }

    private Donor.Chunk readLocal(long from, long to) throws Donor.Unavailable {
        try {
            return RangeRead.onView(
                    log,
                    view -> new Donor.Chunk(
                            view.localStartOffset(),
                            RangeRead.localBatches(view, from, to, READ_BYTES),
                            view.endOffset(),
                            0,
                            view.removals()));
        } catch (IOException | StorageFault e) {
            throw new Donor.Unavailable(e.getMessage());
        }
    }

    /** The range lies within the chunk. */
    Found find(ChunkRef chunk, long from, long to, int bytesMax) throws IOException {
        ChunkDigest digest = chunk.digest();
        if (!digest.equals(ChunkDigest.NONE)) {
            Found whole = read(
                    all,
                    digest.startOffset(),
                    digest.endOffset(),
                    chunk.object().batchBytes(),
                    (donor, any) -> true);
            if (ChunkDigest.of(digest.startOffset(), digest.endOffset(), whole.batches)
                    .equals(digest)) {
                Found proven = new Found(from, to, Long.MAX_VALUE);
                whole.batches.stream()
                        .filter(batch ->
                                BatchHeader.lastOffset(batch, 0) >= from && BatchHeader.lastOffset(batch, 0) < to)
                        .forEach(proven::onBatch);
                return proven;
            }
            // After a truncation within the object, all copies rightly differ from it.
            boolean untruncated = digest.endOffset() <= chunk.endOffset()
                    || head.generation() <= chunk.object().key().round();
            if (untruncated && (whole.room < 0 || !whole.ended)) {
                trusted.removeIf(ChunkDonors::isSource);
            }
        }
        int asked = trusted.size();
        Found found = read(trusted, from, to, bytesMax, this::acceptsGaps);
        return trusted.size() == asked ? found : read(trusted, from, to, bytesMax, this::acceptsGaps);
    }

    private static boolean isSource(Donor donor) {
        return donor.audit().isPresent();
    }

    /** A part of a compacted copy could revive keys in the other chunks, so only a renewal from that whole replica may use it. */
    private boolean acceptsGaps(Donor donor, Donor.Chunk chunk) throws Donor.Unavailable {
        if (isSource(donor)) {
            trusted.remove(donor);
        } else if (others.contains(donor)
                && (log.isCompacted()
                        || chunk.removals().endOffset() > head.facts().removedEnd())) {
            throw new Donor.Unavailable(
                    "another replica has a compacted copy, which it uploads when it becomes the leader");
        }
        return true;
    }

    private Found read(List<Donor> donors, long from, long to, int bytesMax, Refill.Gaps gaps) throws IOException {
        Found found = new Found(from, to, bytesMax);
        LogView view = log.view();
        // The log has forgotten only the epochs before its start.
        int firstEpoch = view.epochAt(view.startOffset());
        Pace untilEnded = bytes -> {
            if (found.ended) {
                throw new Pace.Stopped();
            }
        };
        Refill refill = new Refill(
                        donors.stream().<Donor>map(Skipping::new).toList(),
                        view.epochs(),
                        from,
                        offset -> firstEpoch,
                        untilEnded)
                .with((donor, chunk) -> gaps.areAccepted(((Skipping) donor).donor, chunk));
        try {
            refill.copy(0, to, found);
            found.obstacle = refill.obstacle();
        } catch (Pace.Stopped ended) {
            found.obstacle = refill.obstacle();
        }
        return found;
    }
}
