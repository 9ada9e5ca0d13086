package io.kagami.broker.group.core.record;

/** What the members of consumer groups and of streams groups both state about themselves. */
public interface MemberProfile {
    /** Null for a dynamic member. */
    String instanceId();

    int rebalanceTimeoutMs();

    /** Whether the member uses the classic protocol. */
    default boolean isClassic() {
        return false;
    }
}
