package io.kagami.protocol.status;

import io.kagami.protocol.Layout.Tag;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of a mirror as a whole.
 *
 * @param source the state of the connection to the source
 * @param notes stalls, and whatever else limits mirroring
 * @param held the config differences, while any change is held
 * @param losses empty unless the partitions were requested
 * @param offsetsAgeMs of the oldest group offsets of the mirrored topics; -1 if it is unknown, null if none are synced
 * @param cut null if the mirror keeps none
 * @param failover null if the mirror stores none
 * @param kept null unless the partitions were requested
 */
public record MirrorHealth(
        Notice source,
        List<Notice> notes,
        List<Notice> held,
        @Tag(0) List<TopicLoss> losses,
        @Tag(1) Long offsetsAgeMs,
        @Tag(2) CutStatus cut,
        @Tag(3) StoredFailover failover,
        @Tag(4) Kept kept) {
    /**
     * The coordinator's last survey of what the mirror keeps. The items have no IDs.
     *
     * @param gaps why it may be incomplete
     */
    public record Kept(List<KeptItem> items, List<Notice> gaps) {}

    /** What a failover of one topic has lost, or would lose. */
    public record TopicLoss(String topic, FailoverLoss loss) {}

    public MirrorHealth(
            Notice source,
            List<Notice> notes,
            List<Notice> held,
            List<TopicLoss> losses,
            Long offsetsAgeMs,
            CutStatus cut,
            StoredFailover failover) {
        this(source, notes, held, losses, offsetsAgeMs, cut, failover, null);
    }

    public MirrorHealth(
            Notice source,
            List<Notice> notes,
            List<Notice> held,
            List<TopicLoss> losses,
            Long offsetsAgeMs,
            CutStatus cut) {
        this(source, notes, held, losses, offsetsAgeMs, cut, null);
    }

    public MirrorHealth(
            Notice source, List<Notice> notes, List<Notice> held, List<TopicLoss> losses, Long offsetsAgeMs) {
        this(source, notes, held, losses, offsetsAgeMs, null);
    }

    public MirrorHealth(Notice source, List<Notice> notes, List<Notice> held) {
        this(source, notes, held, List.of(), null);
    }

    /** Widens the loss of an ordinary failover to that of the stored one, which may go back to the cut. */
    public FailoverLoss atRisk(FailoverLoss loss) {
        if (!StoredFailover.usesCut(failover) || cut == null || !cut.isProven()) {
            return loss;
        }
        return loss.atCut(cut.ageMs(), -1);
    }

    public boolean isConnected() {
        return source.is(StatusCode.CONNECTED);
    }

    public boolean isFrozen() {
        return source.is(StatusCode.CLUSTER_FROZEN);
    }

    public boolean isHealthy() {
        return isConnected() && notes.isEmpty() && held.isEmpty();
    }

    public boolean hasCommand() {
        return Stream.of(List.of(source), notes, held).flatMap(List::stream).anyMatch(Notice::hasCommand);
    }

    /** The sentences on everything but the connection. */
    public Stream<String> remarks(CommandContext context) {
        return Stream.concat(
                notes.stream().map(note -> note.text(context)),
                held.stream().map(change -> SyncNotes.differs(change, context)));
    }

    /** The field {@code sourceStatus}. Earlier releases of the CLI parse its beginning. */
    public String text() {
        return text(CommandContext.NONE);
    }

    public String text(CommandContext context) {
        return Stream.concat(Stream.of(source.text(context)), remarks(context)).collect(Collectors.joining("; "));
    }
}
