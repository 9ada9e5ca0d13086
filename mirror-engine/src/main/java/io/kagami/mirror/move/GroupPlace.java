package io.kagami.mirror.move;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * One group's offsets on both clusters, and what a move has done with them. It decides what moving the group takes.
 *
 * @param left those that it had on the source when the move set them on the target, or was about to
 * @param replaced those that the target had then, and still has if the move died first
 * @param given those that it had on the target when the opposite direction set them on the source
 * @param switched whether a command has told it to start on the target
 */
record GroupPlace(
        Map<TopicPartition, Long> source,
        Map<TopicPartition, Long> target,
        boolean activeOnTarget,
        Map<TopicPartition, Long> left,
        Map<TopicPartition, Long> replaced,
        Map<TopicPartition, Long> given,
        boolean switched) {
    enum Verdict {
        /** It has switched, and has not committed on the source since. */
        MOVED,
        /** The target needs the source's offsets, and has none of its own. */
        MOVABLE,
        /** It has not committed on the source since it was moved there, and has kept using the target, whose offsets stay. */
        NEVER_LEFT,
        /** It has not switched, but has members on the target, which therefore refuses offsets. */
        ACTIVE_ON_TARGET,
        /** It has not switched, but somebody has committed for it on the target. */
        TRIED_ON_TARGET,
        /** It has switched, and has used both clusters since. */
        ON_BOTH
    }

    Verdict verdict() {
        boolean unused = !activeOnTarget && source.keySet().stream().allMatch(this::isOwnOffset);
        if (!switched && !unused && !source.isEmpty() && given.entrySet().containsAll(source.entrySet())) {
            return Verdict.NEVER_LEFT;
        } else if (!switched) {
            return unused ? Verdict.MOVABLE : activeOnTarget ? Verdict.ACTIVE_ON_TARGET : Verdict.TRIED_ON_TARGET;
        } else if (hasCommittedSince()) {
            return unused ? Verdict.MOVABLE : Verdict.ON_BOTH;
        }
        return unused && !target.entrySet().containsAll(source.entrySet()) ? Verdict.MOVABLE : Verdict.MOVED;
    }

    /** On the source. An offset that has expired there is no commit, and neither is one that an unfinished return has set. */
    boolean hasCommittedSince() {
        return source.entrySet().stream()
                .anyMatch(offset ->
                        !left.entrySet().contains(offset) && !given.entrySet().contains(offset));
    }

    private boolean isOwnOffset(TopicPartition partition) {
        Long found = target.get(partition);
        return found == null
                || Stream.of(source, left, replaced, given).anyMatch(offsets -> found.equals(offsets.get(partition)));
    }
}
