package io.kagami.protocol.status;

import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The states that describe reports for mirrored and pushed partitions, worst first. The wire carries their names. */
public enum CopyState {
    FAILED(Rank.FAILED),
    UNKNOWN(Rank.STATE_UNKNOWN),
    /** A state of a later release. Views print the name that the broker has sent. */
    OTHER(Rank.NOT_COPYING),
    /** No state has been stored yet. */
    NONE(Rank.NOT_COPYING),
    LOG_ALIGNMENT(Rank.NOT_COPYING),
    EPOCH_FENCING(Rank.NOT_COPYING),
    ULE_RECOVERY(Rank.NOT_COPYING),
    PREPARING(Rank.NOT_COPYING),
    CHECKING(Rank.NOT_COPYING),
    PAUSING(Rank.NOT_COPYING),
    PAUSED(Rank.NOT_COPYING),
    STOPPING(Rank.NOT_COPYING),
    HANDING_OVER(Rank.NOT_COPYING),
    ENDING(Rank.NOT_COPYING),
    MIRRORING(Rank.COPYING),
    PUSHING(Rank.COPYING),
    HANDED_OVER(Rank.STOPPED),
    STOPPED(Rank.STOPPED);

    private static final Map<String, CopyState> BY_NAME =
            Stream.of(values()).collect(Collectors.toMap(Enum::name, state -> state));

    private final Rank rank;

    CopyState(Rank rank) {
        this.rank = rank;
    }

    public Rank rank() {
        return rank;
    }

    /** @param name null if the broker has sent none */
    public static CopyState named(String name) {
        return name == null ? UNKNOWN : BY_NAME.getOrDefault(name, OTHER);
    }

    public static CopyState of(MirrorPartitionDescription partition) {
        return named(partition.state());
    }

    /** The state to show for a partition. A handover and the end of a push are states of the topic only. */
    public static String shownName(MirrorTopicDescription topic, MirrorPartitionDescription partition) {
        CopyState desired = named(topic.desiredState());
        CopyState own = of(partition);
        return (desired == HANDING_OVER || desired == ENDING) && own != FAILED && own != UNKNOWN
                ? desired.name()
                : Objects.requireNonNullElse(partition.state(), UNKNOWN.name());
    }
}
