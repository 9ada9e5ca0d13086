package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** Names the source's groups that use something which the destination lacks. */
public final class UnsupportedGroups {
    private UnsupportedGroups() {}

    public static List<Notice> deadLetterQueues(Collection<String> groups) {
        return groups.isEmpty()
                ? List.of()
                : List.of(
                        StatusCode.DEAD_LETTER_QUEUES.of("groups", Texts.named(new TreeSet<>(groups), Printable::of)));
    }
}
