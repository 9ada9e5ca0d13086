package io.kagami.sim.lifecycle;

import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Set;

/** What the operator can do. */
enum Command {
    START(PrivateApi.START_MIRROR_TOPICS, null, "truncate-local", "truncate-local", "from-scratch", "recopy"),
    PAUSE(PrivateApi.PAUSE_MIRROR_TOPICS, null),
    RESUME(PrivateApi.RESUME_MIRROR_TOPICS, null),
    RECOVER(PrivateApi.RECOVER_MIRROR_TOPICS, null, "truncate-local", "from-scratch"),
    RECOPY(PrivateApi.RECOVER_MIRROR_TOPICS, "recopy"),
    FAILOVER(PrivateApi.STOP_MIRROR_TOPICS, null, "force"),
    CONSISTENT(PrivateApi.STOP_MIRROR_TOPICS, "consistent", "force"),
    DRAIN(PrivateApi.STOP_MIRROR_TOPICS, "drain"),
    RESTORE(PrivateApi.RESTORE_MIRROR_TOPICS, null),
    FORWARD(PrivateApi.FORWARD_MIRROR_TOPICS, null),
    FORWARD_OFF(PrivateApi.FORWARD_MIRROR_TOPICS, "off"),
    PUSH(PrivateApi.PUSH_MIRROR_TOPICS, null),
    PUSH_OFF(PrivateApi.PUSH_MIRROR_TOPICS, "off", "force"),
    RECREATE(PrivateApi.PUSH_MIRROR_TOPICS, "recreate"),
    HANDOVER(PrivateApi.HAND_OVER_MIRROR_TOPICS, null, "force"),
    CHECK,
    VERIFY,
    DELETE,
    /** Adds the topics to {@code topics.exclude}, or resets that config. */
    EXCLUDE,
    INCLUDE,
    THROTTLE,
    /** Sets or resets {@code failover.consistent}. */
    KEEP_CUT,
    /** Stores all filters at once, and creates the mirror if it was deleted. */
    APPLY;

    /** Null unless it changes topics. */
    final PrivateApi api;

    /** The option that makes the request this command, or null. */
    final String option;

    @SuppressWarnings("ImmutableEnumChecker") // List.of
    final List<String> permissions;

    Command() {
        this(null, null);
    }

    Command(PrivateApi api, String option, String... permissions) {
        this.api = api;
        this.option = option;
        this.permissions = List.of(permissions);
    }

    boolean hasTimeout() {
        return this == DRAIN || this == HANDOVER;
    }

    boolean hasDryRun() {
        return api == null
                ? this == DELETE || this == APPLY
                : !Set.of(PAUSE, RESUME, RECOVER, RECOPY).contains(this);
    }
}
