package io.kagami.mirror.core.role;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Stop;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields in which the metadata stores a topic's role. Every combination that a release could store has a role.
 *
 * @param mirror null unless the topic belongs to a mirror
 * @param desired null unless it does
 * @param permits the permissions of the last command, and the marks of its kind and of a refill
 * @param push null unless the topic has been pushed since it was last mirrored
 */
public record RoleFlags(String mirror, Desired desired, Set<Flag> permits, Forwarding forwarding, Push push) {
    /** The marks that a handover leaves on the topic that it makes a mirror topic again. */
    public static final Set<Flag> AFTER_HANDOVER = Set.of(Mark.HANDOVER, Mark.COPY_BACK);

    private static final Set<Flag> REFILL_MARKS = Set.of(Mark.RESTORE, Mark.COPY_BACK, Mark.RECOPYING);
    private static final Set<Flag> STOP_OPTIONS =
            Set.of(Permit.LATEST_OFFSETS, Permit.OFFSET_GAP, Permit.CONSISTENT, Mark.UNDO);
    private static final Set<Flag> PERMISSIONS =
            Set.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH, Permit.RECOPY, Permit.ACCEPT_CONFIG);

    /** @param anyReadOnly whether a partition is read-only; it is asked only of a stopped topic */
    public TopicRole role(BooleanSupplier anyReadOnly) {
        if (mirror != null && desired != Desired.STOPPED) {
            TopicRole.Mirrored mirrored = new TopicRole.Mirrored(
                    mirror, desired == Desired.PAUSED, refill(), trigger(), select(permits, PERMISSIONS::contains));
            return forwarding.stage() == Forwarding.Stage.OFF
                    ? besidePush(mirrored)
                    : new TopicRole.Forwarded(mirrored, forwarding.stage() == Forwarding.Stage.CLOSED);
        }
        Stop stop = new Stop(
                mirror,
                permits.contains(Permit.DRAIN),
                permits.contains(Permit.FORCE),
                forwarding.stage() != Forwarding.Stage.OFF,
                select(permits, STOP_OPTIONS::contains));
        if (mirror != null && anyReadOnly.getAsBoolean()) {
            return besidePush(new TopicRole.Stopping(stop));
        } else if (isPushed()) {
            return pushed(stop);
        }
        return push == null && stop.equals(Stop.NONE)
                ? TopicRole.Writable.LOCAL
                : new TopicRole.Writable(stop, push == null ? null : push.mirror());
    }

    private boolean isPushed() {
        return push != null && push.isActive();
    }

    /** A mirror pushes its own topics only after their stop. */
    private TopicRole besidePush(TopicRole source) {
        if (!isPushed()) {
            return source;
        }
        TopicRole target = pushed(source.lastStop());
        return push.mirror().equals(mirror) ? target : new TopicRole.Relayed(source, target);
    }

    private TopicRole pushed(Stop stop) {
        return push.stage().isReadOnly()
                ? new TopicRole.HandingOver(push.mirror(), push.stage() == Push.Stage.HANDED_OVER, stop)
                : new TopicRole.Pushed(push.mirror(), push.paused(), push.stage() == Push.Stage.ENDING, stop);
    }

    /** A restore and a copy-back end only when the topic has caught up, so they cover a recopy that was requested meanwhile. */
    private Refill refill() {
        if (permits.contains(Mark.RESTORE)) {
            return Refill.RESTORE;
        } else if (permits.contains(Mark.COPY_BACK)) {
            return Refill.COPY_BACK;
        }
        return permits.contains(Mark.RECOPYING) || permits.stream().anyMatch(RoleFlags::emptiesLog)
                ? Refill.RECOPY
                : Refill.NONE;
    }

    private Trigger trigger() {
        if (permits.contains(Mark.RECOVER)) {
            return Trigger.RECOVER;
        }
        return permits.contains(Mark.HANDOVER) ? Trigger.HANDOVER : Trigger.NONE;
    }

    private static boolean emptiesLog(Flag permit) {
        return permit == Permit.RECOPY || permit == Permit.FROM_SCRATCH;
    }

    /** What a recover command stores. */
    public static Set<Flag> ofRecover(Set<Flag> permissions) {
        return Stream.concat(permissions.stream(), Stream.of(Mark.RECOVER)).collect(Collectors.toUnmodifiableSet());
    }

    /** The command that has proposed this desired state. */
    public static Command commandOf(Desired next, Set<Flag> given) {
        return switch (next) {
            case PAUSED -> Command.PAUSE;
            case STOPPED -> given.contains(Permit.DRAIN) ? Command.DRAIN : Command.FAILOVER;
            case MIRRORING ->
                given.contains(Permit.RECOPY)
                        ? Command.RECOPY
                        : given.contains(Mark.RECOVER) ? Command.RECOVER : Command.RESUME;
        };
    }

    /**
     * The permits after a command. It withdraws the earlier permissions, but only a stop ends a refill.
     *
     * @param format8 whether all nodes can read the mark that replaces the permission of an unfinished recopy
     */
    public Set<Flag> after(Desired next, Set<Flag> given, boolean format8) {
        boolean recopying = format8 && permits.stream().anyMatch(RoleFlags::emptiesLog);
        return select(
                Set.copyOf(Flag.all()),
                permit -> REFILL_MARKS.contains(permit)
                        ? next != Desired.STOPPED
                                && (permits.contains(permit) || (recopying && permit == Mark.RECOPYING))
                        : given.contains(permit));
    }

    /** The permits once the topic has caught up. Before format version 8, the permission of a recopy stays until the next command. */
    public Set<Flag> afterRefill(boolean format8) {
        return select(permits, permit -> !REFILL_MARKS.contains(permit) && !(format8 && emptiesLog(permit)));
    }

    /** A repeated commit still needs to know that the stop was a drain. */
    public Set<Flag> afterDeletionOfMirror(boolean format8) {
        return select(permits, permit -> format8 && permit == Permit.DRAIN);
    }

    private static Set<Flag> select(Set<Flag> permits, Predicate<Flag> test) {
        return permits.stream().filter(test).collect(Collectors.toUnmodifiableSet());
    }
}
