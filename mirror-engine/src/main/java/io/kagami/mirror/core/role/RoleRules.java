package io.kagami.mirror.core.role;

import static io.kagami.mirror.core.role.Verdict.PROCEED;
import static io.kagami.mirror.core.role.Verdict.UNCHANGED;
import static io.kagami.mirror.core.role.Verdict.needsForce;
import static io.kagami.mirror.core.role.Verdict.refused;

import io.kagami.mirror.core.role.TopicRole.Forwarded;
import io.kagami.mirror.core.role.TopicRole.HandingOver;
import io.kagami.mirror.core.role.TopicRole.Mirrored;
import io.kagami.mirror.core.role.TopicRole.Pushed;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Relayed;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.core.role.TopicRole.Writable;
import io.kagami.protocol.status.StatusCode;

/** What each command does in each role. Commands, their dry runs, discovery, {@code apply} and the metadata all ask this class. */
public final class RoleRules {
    private static final String ENDING = "the copy to the target is ending";
    private static final String DECIDED = "the switch is decided, but not complete";

    private RoleRules() {}

    /** @param mirror the one that the command names; any value for {@link Command#DELETE_OR_GROW} */
    public static Verdict decide(TopicRole role, Command command, String mirror) {
        if (role instanceof Relayed relayed) {
            return whileRelayed(relayed, command, mirror);
        } else if (role instanceof Forwarded forwarded) {
            return whileForwarded(forwarded, command, mirror);
        } else if (role instanceof Mirrored mirrored) {
            return whileMirrored(mirrored, command, mirror);
        } else if (role instanceof Pushed pushed) {
            return whilePushed(pushed, command, mirror);
        } else if (role instanceof HandingOver handover) {
            return duringHandover(handover, command, mirror);
        } else if (role instanceof Writable writable) {
            return whileWritable(writable, command, mirror);
        }
        return whileStopping(role, command, mirror);
    }

    private static Verdict whileMirrored(Mirrored role, Command command, String mirror) {
        if (!role.mirror().equals(mirror)) {
            boolean relays = command == Command.PUSH && role.refill() == Refill.NONE;
            return relays ? PROCEED : inOtherMirror(role, command, mirror);
        }
        Verdict unlessPaused = role.paused() ? refused(StatusCode.TOPIC_PAUSED.of()) : PROCEED;
        return switch (command) {
            case START -> role.paused() ? unlessPaused : UNCHANGED;
            // A restore waits for one that is unfinished.
            case RESTORE -> role.isRestoring() ? PROCEED : UNCHANGED;
            case PAUSE, EXCLUDE, RECOVER -> role.paused() ? UNCHANGED : PROCEED;
            case RESUME -> role.paused() ? PROCEED : UNCHANGED;
            case RECOPY -> unlessPaused;
            case FAILOVER ->
                switch (role.refill()) {
                    case NONE -> PROCEED;
                    case RESTORE -> needsForce(StatusCode.RESTORE_PENDING.of());
                    case RECOPY -> needsForce(StatusCode.STOP_OF_RECOPY.of("mirror", mirror));
                    case COPY_BACK -> needsForce(StatusCode.STOP_OF_COPY_BACK.of());
                };
            case DRAIN ->
                role.paused()
                        ? refused(StatusCode.DRAIN_OF_PAUSED.of())
                        : role.isRestoring() ? refused(StatusCode.RESTORE_PENDING.of()) : PROCEED;
            case FORWARD ->
                role.paused()
                        ? refused(StatusCode.FORWARD_UNAVAILABLE.of(
                                "reason", StatusCode.TOPIC_PAUSED.of().cause()))
                        : PROCEED;
            case FORWARD_OFF -> UNCHANGED;
            case PUSH -> refused(StatusCode.PUSH_OF_READ_ONLY.of());
            case PUSH_OFF -> refused(StatusCode.NOT_PUSHED.of());
            case HANDOVER -> role.trigger() == Trigger.HANDOVER ? UNCHANGED : refused(StatusCode.NOT_PUSHED.of());
            case DELETE_OR_GROW, DELETE_MIRROR -> refused(StatusCode.TOPIC_MIRRORED.of("mirror", mirror));
        };
    }

    /** Its producers depend on the mirror, so nothing may interrupt that. */
    private static Verdict whileForwarded(Forwarded role, Command command, String mirror) {
        if (!role.mirror().equals(mirror)) {
            return inOtherMirror(role, command, mirror);
        }
        Verdict mirrored = whileMirrored(role.mirrored(), command, mirror);
        if (mirrored.isRefused()) {
            return mirrored;
        }
        return switch (command) {
            case PAUSE, RECOPY -> refused(StatusCode.TOPIC_FORWARDED.of());
            case EXCLUDE, FORWARD -> UNCHANGED;
            case FORWARD_OFF -> role.held() ? refused(StatusCode.FORWARD_SWITCHING.of()) : PROCEED;
            default -> mirrored;
        };
    }

    /** Each of the two mirrors has its own commands, except for those that would replace the log that the target has a copy of. */
    private static Verdict whileRelayed(Relayed role, Command command, String mirror) {
        if (role.isPushedBy(mirror) && command != Command.DELETE_OR_GROW) {
            Verdict pushed = decide(role.target(), command, mirror);
            return command == Command.HANDOVER && !pushed.isRefused()
                    ? refused(StatusCode.HANDOVER_OF_RELAYED.of("mirror", role.mirror()))
                    : pushed;
        }
        Verdict mirrored = decide(role.source(), command, mirror);
        return switch (command) {
            case PUSH -> refused(StatusCode.TOPIC_PUSHED.of("mirror", role.pusher()));
            case RESTORE, RECOPY, FORWARD ->
                mirrored.isRefused() ? mirrored : refused(StatusCode.TOPIC_PUSHED.of("mirror", role.pusher()));
            default -> mirrored;
        };
    }

    private static Verdict inOtherMirror(TopicRole role, Command command, String mirror) {
        return switch (command) {
            case START -> refused(StatusCode.TOPIC_IN_OTHER_MIRROR.of("mirror", role.mirror()));
            case PUSH -> refused(StatusCode.PUSH_OF_READ_ONLY.of());
            case DELETE_OR_GROW -> refused(StatusCode.TOPIC_MIRRORED.of("mirror", role.mirror()));
            default -> withoutMirroring(role, command, mirror);
        };
    }

    private static Verdict whileStopping(TopicRole role, Command command, String mirror) {
        if (!role.mirror().equals(mirror) && command != Command.DELETE_OR_GROW) {
            return inOtherMirror(role, command, mirror);
        }
        return switch (command) {
            case START, RESTORE, DELETE_OR_GROW, DELETE_MIRROR ->
                refused(StatusCode.TOPIC_STOPPING.of("mirror", role.mirror()));
            case PUSH -> refused(StatusCode.PUSH_OF_READ_ONLY.of());
            default -> withoutMirroring(role, command, mirror);
        };
    }

    private static Verdict whileWritable(Writable role, Command command, String mirror) {
        return command == Command.PUSH_OFF && mirror.equals(role.lastPusher())
                ? UNCHANGED
                : withoutMirroring(role, command, mirror);
    }

    /** For a topic that this mirror neither mirrors nor pushes. */
    private static Verdict withoutMirroring(TopicRole role, Command command, String mirror) {
        Verdict foreign = refused(StatusCode.TOPIC_NOT_IN_MIRROR.of("mirror", mirror));
        boolean own = role.isStopped() && role.mirror().equals(mirror);
        return switch (command) {
            case START, PUSH, DELETE_OR_GROW, DELETE_MIRROR -> PROCEED;
            case RESTORE -> own ? PROCEED : foreign;
            case PAUSE, RESUME, RECOVER, RECOPY, FORWARD, FORWARD_OFF ->
                own ? refused(StatusCode.TOPIC_STOPPED.of()) : foreign;
            case FAILOVER, DRAIN -> own ? UNCHANGED : foreign;
            case EXCLUDE -> UNCHANGED;
            case PUSH_OFF, HANDOVER -> refused(StatusCode.NOT_PUSHED.of());
        };
    }

    private static Verdict whilePushed(Pushed role, Command command, String mirror) {
        if (!role.isPushedBy(mirror)) {
            return besidePush(role, command, mirror);
        }
        Verdict unlessEnding = role.ending() ? refused(StatusCode.PUSH_PENDING.of("reason", ENDING)) : PROCEED;
        return switch (command) {
            case PAUSE -> role.paused() && !role.ending() ? UNCHANGED : unlessEnding;
            case RESUME -> !role.paused() && !role.ending() ? UNCHANGED : unlessEnding;
            // A second push checks the target again, and can recreate its topic.
            case RECOVER, RECOPY, PUSH -> unlessEnding;
            case PUSH_OFF -> PROCEED;
            case HANDOVER ->
                role.ending()
                        ? refused(StatusCode.NOT_PUSHED.of())
                        : role.paused() ? refused(StatusCode.TOPIC_PAUSED.of()) : PROCEED;
            case FORWARD, FORWARD_OFF, DELETE_MIRROR -> refused(StatusCode.TOPIC_PUSHED.of("mirror", mirror));
            default -> besidePush(role, command, mirror);
        };
    }

    /** For the commands that do not address the push. */
    private static Verdict besidePush(TopicRole role, Command command, String mirror) {
        Verdict writable = withoutMirroring(role, command, mirror);
        return writable.proceeds() && command != Command.DELETE_MIRROR
                ? refused(StatusCode.TOPIC_PUSHED.of("mirror", role.pusher()))
                : writable;
    }

    private static Verdict duringHandover(HandingOver role, Command command, String mirror) {
        Verdict pending = refused(
                role.decided() ? StatusCode.HANDOVER_PENDING.of("reason", DECIDED) : StatusCode.HANDOVER_RUNNING.of());
        if (command == Command.FAILOVER || command == Command.DRAIN) {
            // The topic is stopped, but not writable.
            return mirror.equals(role.mirror()) ? pending : besidePush(role, command, mirror);
        } else if (!role.isPushedBy(mirror)) {
            return besidePush(role, command, mirror);
        }
        return switch (command) {
            // A pause cancels the handover, and so does a recover if a partition has failed.
            case PAUSE, RECOVER, RECOPY -> role.decided() ? pending : PROCEED;
            case RESUME -> role.decided() ? pending : UNCHANGED;
            case PUSH -> pending;
            case PUSH_OFF -> needsForce(pending.cause());
            // A new coordinator continues an undecided handover.
            case HANDOVER -> role.decided() ? UNCHANGED : PROCEED;
            case FORWARD, FORWARD_OFF, DELETE_MIRROR -> refused(StatusCode.TOPIC_PUSHED.of("mirror", mirror));
            default -> besidePush(role, command, mirror);
        };
    }
}
