package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/** What a plan has read of the target's topic. */
sealed interface TargetContents {
    /** @param defaults what the target would give a new topic */
    record Absent(Template defaults) implements TargetContents {}

    /**
     * @param writers the IDs of those that have recently written, where -1 stands for all without idempotence
     * @param surveys none if the topic cannot be continued whatever its records are
     * @param olderDifference one that only a comparison of the whole logs has found
     */
    record Present(
            TargetConfigs described,
            List<TargetLog> logs,
            SortedSet<Long> writers,
            Surveys surveys,
            Optional<Notice> olderDifference)
            implements TargetContents {}

    /**
     * The reading has ended early.
     *
     * @param logs none if it has not come that far
     * @param cause empty if an ACL is missing, because the plan names all of those together
     */
    record Unread(List<TargetLog> logs, Optional<Notice> cause) implements TargetContents {}
}
