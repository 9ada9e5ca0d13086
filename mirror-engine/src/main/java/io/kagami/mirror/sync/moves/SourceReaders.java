package io.kagami.mirror.sync.moves;

import java.util.List;

/**
 * The synced groups that may read one topic on the source.
 *
 * @param active those that have members there, or have just committed there
 * @param undecided those that have not been watched for long enough; a drain waits for them too
 * @param unconfirmed those that show no sign of reading the topic, but whose subscriptions the source does not show
 * @param hasMembers whether an active group has members; one that has only committed may have stopped since
 */
public record SourceReaders(List<String> active, List<String> undecided, List<String> unconfirmed, boolean hasMembers) {
    public static final SourceReaders NONE = new SourceReaders(List.of(), List.of(), List.of(), false);
}
