package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import java.util.List;

/** What a topic is to its applications. It guides the choice of commands, and tells the applications where to go. */
enum Role {
    ABSENT,
    MIRRORED,
    PAUSED,
    FORWARDED,
    STOPPING,
    WRITABLE,
    PUSHED,
    HANDING_OVER;

    /**
     * A push of the {@link Relays} changes nothing for the applications.
     *
     * @param topic null if Kagami does not have it
     */
    static Role of(TopicImage topic) {
        if (topic == null) {
            return ABSENT;
        }
        if (topic.mirrored()) {
            return topic.role().isForwarded() ? FORWARDED : topic.desired() == Desired.PAUSED ? PAUSED : MIRRORED;
        }
        return topic.role().isHandingOver()
                ? HANDING_OVER
                : topic.stopping()
                        ? STOPPING
                        : topic.role().isPushed() && !topic.role().isPushedBy(Relays.MIRROR) ? PUSHED : WRITABLE;
    }

    boolean followsSource() {
        return this == ABSENT || this == MIRRORED || this == PAUSED || this == FORWARDED;
    }

    boolean isWritable() {
        return this == WRITABLE || this == PUSHED;
    }

    /** The pipelines run only on the source, so their topics are never pushed. */
    List<Command> exitsOfPipelines() {
        return switch (this) {
            case MIRRORED ->
                List.of(Command.CONSISTENT, Command.CONSISTENT, Command.FAILOVER, Command.PAUSE, Command.RECOPY);
            case PAUSED -> List.of(Command.RESUME, Command.RESUME, Command.CONSISTENT);
            default -> List.of(Command.START, Command.RESTORE);
        };
    }

    /** The commands that lead on. With uniform draws alone, few seeds would reach a handover. */
    List<Command> exits() {
        return switch (this) {
            case ABSENT -> List.of(Command.START);
            case MIRRORED ->
                List.of(
                        Command.FORWARD,
                        Command.FORWARD,
                        Command.FAILOVER,
                        Command.DRAIN,
                        Command.RECOPY,
                        Command.PAUSE);
            case PAUSED -> List.of(Command.RESUME, Command.RESUME, Command.FAILOVER);
            case FORWARDED -> List.of(Command.DRAIN, Command.FAILOVER, Command.FORWARD_OFF, Command.EXCLUDE);
            case STOPPING -> List.of(Command.FAILOVER);
            case WRITABLE -> List.of(Command.PUSH, Command.RECREATE, Command.RECREATE, Command.RESTORE, Command.START);
            case PUSHED -> List.of(Command.HANDOVER);
            case HANDING_OVER -> List.of(Command.PAUSE, Command.PUSH_OFF, Command.HANDOVER);
        };
    }
}
