package io.kagami.mirror;

import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.Decision;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.HoleCheck;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceMark;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.core.StopSequence;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.client.Connection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** What a mirror holds of one of its partitions. Owned by the mirror's loop; nothing here is durable but {@link #state}, a copy of the journal's. */
final class MirrorPart {
    final MirrorPartition id;
    /** Names the partition at the source; a topic without id has the zero id. Changes only while no fetcher has the partition. */
    SourceKey source;

    /** As the journal has it; null = none. */
    PartitionState state;
    /** What was decided but could not be stored yet; null = nothing. */
    Unstored unstored;
    /** A proposal is in flight; events wait in {@link #waiting}. */
    boolean proposing;

    final Deque<Supplier<Decision>> waiting = new ArrayDeque<>();
    /** Desired state at the last evaluation, null before the first. */
    Desired evaluatedFor;
    /** Metadata index of the last desired-state record that was handled. */
    long evaluatedIndex;

    /** Grows when the work of the current state is replaced; what finishes with an older number is ignored. */
    long work;

    Turns.Cancel retry = () -> {};

    /** The state wants a fetcher. */
    boolean wantFetch;
    /** The fetcher that has it, or null. */
    SourceFetcher fetcher;
    /** Grows with every detach; appends of an older generation change nothing here. */
    long generation;

    /** Appends, and other changes of the log. */
    int appendsInFlight;
    /** Someone waits for {@link #appendsInFlight} to become 0. */
    boolean quiescing;

    final HoleCheck holes = new HoleCheck();
    /** Offset at which a batch came damaged last, -1 for none, and how often in a row. */
    long badAt = -1;

    int badTimes;
    /** A damaged batch is on its way into a file: nothing is fetched meanwhile. */
    boolean puttingAside;
    /** What the log leaves out, or null. */
    Skip skip;

    /** Connection on which {@link #proof} was asked for; what a leader had lost before it can't be told by that connection. */
    Connection provenOn;
    /** Complete when the last batch here was found to be the source's, too. */
    CompletableFuture<Void> proof = CompletableFuture.completedFuture(null);

    boolean raising;
    boolean released;
    /** How far the stop is, of a partition that is being stopped. */
    StopSequence stop;
    /** What was known of the source when the stop began. */
    StopFigures figures = StopFigures.UNKNOWN;
    /** What a drain has confirmed with the source, from then until its stop begins; otherwise null. */
    StopFigures drainedAt;
    /** Why it had failed when its stop began, or null. */
    String failure;
    /** Stop id that the figures are of; 0 when of none. */
    long figuresOf;
    /** When the local log last had all that the source had, in ms; -1 when that is not known. */
    long hadAllAtMs = -1;
    /** Largest batch epoch seen, also of batches that were not appended. */
    int seenEpoch = -1;

    static final int NOT_COMPARED = Integer.MIN_VALUE;
    /** Epoch of the source leader whose log was found to go on where ours ends; counts for the next fetcher only. */
    int comparedWith = NOT_COMPARED;
    /** Answers in a row in which the source did not know our epoch. */
    int undefinedEpochs;
    /** Since it was attached to its fetcher an answer has told of it. */
    boolean answered;
    /** Of a compacted topic: when it last lacked nothing, as far as that is not known from {@link #hadAllAtMs}. */
    Completeness complete = Completeness.UNKNOWN;

    /** Time that was stored of it. */
    long storedMs;
    /** Since it was attached it is known whether tombstones may be missing. */
    boolean gapChecked;
    /** Nothing was appended since a gap before the next offset was written down. */
    boolean gapWritten;
    /** It began with an empty log and never had everything yet. */
    boolean firstCopy;
    /** What the leader said last. */
    SourceMark mark = SourceMark.NONE;
    /** Of another topic of that name at the source, whose being there is in the ledger or on its way; null when none was noticed. */
    Long recreated;
    /** Leader errors in a row, for the backoff. */
    int leaderErrors;

    long sourceStart = -1;
    long sourceEnd = -1;
    long measuredAtMs = -1;
    /** The source's end offset in the last ListOffsets poll, and the time of that request; -1 before the first. */
    long polledEnd = -1;

    long polledAtMs = -1;
    /** Whether the stop began without a current end offset of the source. */
    boolean figuresStale;

    long mirroredBytes;
    /** What a retention gap lost since this broker started, or null. */
    String gap;
    /** Detail for describe that is no failure, or null. */
    String note;

    MirrorPart(MirrorPartition id, Uuid sourceTopicId) {
        this.id = id;
        identify(sourceTopicId);
    }

    final void identify(Uuid sourceTopicId) {
        source = new SourceKey(id.topic(), sourceTopicId, id.partition());
    }

    /**
     * The log ends at {@code from} and goes on at {@code to}: what lies between is in quarantine. That holds as long as the source has the same
     * leader epoch, since another leader may have a good batch there; then it is asked for again.
     */
    record Skip(long from, long to, int leaderEpoch) {}

    /** Where to go on with a log that ends there. */
    long next(long end, int leaderEpoch) {
        return skip != null && skip.from() == end && skip.leaderEpoch() == leaderEpoch ? skip.to() : end;
    }

    /** Up to where all is here, or was put aside. */
    long reached(long end) {
        return skip != null && skip.from() == end ? skip.to() : end;
    }

    /** Names a partition at the source. */
    record SourceKey(String topic, Uuid topicId, int partition) {}

    /** @param why the journal did not take it */
    record Unstored(PartitionState state, String why) {}

    Phase phase() {
        return state == null ? null : state.phase();
    }

    /**
     * What operators are told. A failure is told at once: the disk that caused it may be the one that states are stored on. Null = none.
     */
    PartitionState shown() {
        return unstored != null && unstored.state().phase() == Phase.FAILED ? unstored.state() : state;
    }

    Phase shownPhase() {
        PartitionState shown = shown();
        return shown == null ? null : shown.phase();
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
