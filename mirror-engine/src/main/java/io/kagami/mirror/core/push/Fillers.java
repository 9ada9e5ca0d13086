package io.kagami.mirror.core.push;

/**
 * Whether a partition of the target has fillers, which are records without a key in place of holes. The target's cleaner removes them in a
 * <i>sweep</i>.
 *
 * @param pending whether any replica of the target may have one; it is stored before the first is sent
 * @param sweptOffset the end of the last complete sweep, or 0
 * @param proof null unless the cleaner may run, or may have run unchecked
 */
public record Fillers(boolean pending, long sweptOffset, Proof proof) {
    public static final Fillers NONE = new Fillers(false, 0, null);

    /** A range of offsets whose end is exclusive. */
    public record Range(long from, long to) {}

    /**
     * What the target had before its cleaner ran.
     *
     * @param digest of the last record of each key in {@code records}, which no correct compaction changes
     * @param probed a replica without a filler in this range has none at all
     * @param sealedOffset the end offset after the write that rolls the target's segment
     */
    public record Proof(Range records, long digest, Range probed, long sealedOffset) {}

    /** Whether nothing keeps the partition from a handover. */
    public boolean isSettled() {
        return !pending && proof == null;
    }

    public Fillers begun() {
        return new Fillers(true, sweptOffset, proof);
    }

    /** @param changed may be null */
    public Fillers with(Proof changed) {
        return new Fillers(pending, sweptOffset, changed);
    }

    public Fillers swept() {
        return new Fillers(false, proof.records().to(), null);
    }
}
