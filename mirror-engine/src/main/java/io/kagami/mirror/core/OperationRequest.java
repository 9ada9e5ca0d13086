package io.kagami.mirror.core;

import io.kagami.protocol.status.MirrorOperation;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A start, stop, drain, restore, push, handover, undo or accept. A repeated request finds the operation of the first by its id.
 *
 * @param timeoutMs how long a drain waits
 * @param offsetGap with {@link Permit#OFFSET_GAP}, the offsets to skip, or {@code OffsetGap.AUTO}; otherwise 0
 * @param toTimeMs with {@link Mark#TO_POINT}, the time to which an undo returns; otherwise 0
 * @param credentials with {@link Permit#SOURCE_CONFIG}, the security keys with which an undo writes to the source, with secrets encrypted; otherwise empty
 */
public record OperationRequest(
        String id,
        MirrorOperation.Kind kind,
        TopicRequest selection,
        long timeoutMs,
        long offsetGap,
        long toTimeMs,
        Map<String, String> credentials) {
    public OperationRequest {
        credentials = credentials == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(credentials));
    }

    public OperationRequest(
            String id, MirrorOperation.Kind kind, TopicRequest selection, long timeoutMs, long offsetGap) {
        this(id, kind, selection, timeoutMs, offsetGap, 0, Map.of());
    }

    public OperationRequest(String id, MirrorOperation.Kind kind, TopicRequest selection, long timeoutMs) {
        this(id, kind, selection, timeoutMs, 0);
    }

    public static OperationRequest start(String id, TopicRequest selection) {
        return new OperationRequest(id, MirrorOperation.Kind.START, selection, 0);
    }

    public static OperationRequest stop(String id, TopicRequest selection, long timeoutMs) {
        return selection.permits().contains(Permit.DRAIN)
                ? new OperationRequest(id, MirrorOperation.Kind.DRAIN, selection, timeoutMs)
                : new OperationRequest(id, MirrorOperation.Kind.STOP, selection, 0);
    }

    /**
     * A push or a handover, whose patterns the receiving broker has resolved. Its selection therefore needs no exclusions, and that field is reused.
     *
     * @param unnamed the topics from outside the mirror that only a pattern has selected
     */
    public static OperationRequest resolved(
            String id,
            MirrorOperation.Kind kind,
            List<String> topics,
            List<String> unnamed,
            Set<Flag> permits,
            long timeoutMs) {
        return new OperationRequest(id, kind, new TopicRequest(topics, unnamed, permits), timeoutMs);
    }

    /** Like {@link #resolved}, it reuses the field of the exclusions. */
    public static OperationRequest accept(String id, List<String> topics, List<String> keptIds, Set<Flag> permits) {
        return resolved(id, MirrorOperation.Kind.ACCEPT, topics, keptIds, permits, 0);
    }

    /** The items that an accept may remove. */
    public List<String> keptIds() {
        return selection.exclude();
    }

    /** See {@link #resolved}. */
    public Set<String> unnamedTopics() {
        return Set.copyOf(selection.exclude());
    }

    public OperationRequest withOffsetGap(long offsets) {
        return new OperationRequest(id, kind, selection, timeoutMs, offsets, toTimeMs, credentials);
    }

    public OperationRequest withPermits(Set<Flag> permits) {
        return new OperationRequest(
                id,
                kind,
                new TopicRequest(selection.topics(), selection.exclude(), permits),
                timeoutMs,
                offsetGap,
                toTimeMs,
                credentials);
    }

    /** Leaves the credentials out. */
    @Override
    public String toString() {
        return "OperationRequest[" + List.of(id, kind, selection, timeoutMs, offsetGap, toTimeMs) + "]";
    }

    public boolean isDryRun() {
        return selection.permits().contains(Permit.DRY_RUN);
    }

    public boolean forcesStopOf(String topic) {
        return kind == MirrorOperation.Kind.STOP
                && !isDryRun()
                && selection.permits().contains(Permit.FORCE)
                && TopicSelector.of(selection.topics(), selection.exclude()).matches(topic);
    }

    /** The topics of a push, a handover, an undo or an accept are resolved on arrival, so a repeated request can name other ones. */
    public boolean repeats(OperationRequest first) {
        return (kind == MirrorOperation.Kind.PUSH
                        || kind == MirrorOperation.Kind.HANDOVER
                        || kind == MirrorOperation.Kind.UNDO
                        || kind == MirrorOperation.Kind.ACCEPT)
                ? kind == first.kind && selection.permits().equals(first.selection.permits())
                : equals(first);
    }
}
