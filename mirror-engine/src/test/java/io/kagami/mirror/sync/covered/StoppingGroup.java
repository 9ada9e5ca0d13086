package io.kagami.mirror.sync.covered;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The group "g" during the stop of t-0. That log starts at 2, was mirrored up to 10, and ends at 12. */
public final class StoppingGroup {
    static final SyncedOffsets.Key KEY = new SyncedOffsets.Key("g", TOPIC_ID, 0);
    public static final FinalLog LOG = new FinalLog(PARTITION, 1, Optional.of(new GroupRules.Log(2, 12, 1)), 10, false);

    public final MirrorFixture fixture = new MirrorFixture();
    final SyncedGroups synced = new SyncedGroups(fixture.mirror);

    /** On the destination; -1 for none. */
    public long offset;

    boolean subscribed;
    boolean available = true;
    int flushes;

    public StoppingGroup() {
        fixture.groups.put(
                "standings",
                any -> completedFuture(Map.of(
                        "g",
                        new Standing(
                                subscribed ? Set.of("t") : Set.of(),
                                offset < 0 ? Map.of() : Map.of(PARTITION.at(), position(offset))))));
        fixture.groups.put("flush", any -> Stages.after(() -> flushes++));
        fixture.groups.put("delete", any -> set(offset, -1));
        fixture.leader.put("commit", arguments -> {
            FencedOffset change = (FencedOffset) ((List<?>) arguments[1]).getFirst();
            return subscribed && !change.evenIfSubscribed()
                    ? completedFuture(Set.of())
                    : set(change.expected(), change.offset());
        });
    }

    static GroupPosition position(long offset) {
        return GroupPosition.consumer(offset, -1, "");
    }

    private CompletableFuture<Set<PartitionName>> set(long expected, long next) {
        assertThat(expected).isEqualTo(offset);
        offset = available ? next : offset;
        return available
                ? completedFuture(Set.of(PARTITION.at()))
                : failedFuture(new IllegalStateException("the coordinator is moving"));
    }

    /** What the last sync has read on the source. */
    void sync(long sourceOffset, State state) {
        fixture.result(synced.store(Map.of(KEY, new SyncedOffset(sourceOffset, state))));
    }
}
