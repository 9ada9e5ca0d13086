package io.kagami.mirror.core.role;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Stop;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.push.core.Push;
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
public record RoleFlags(String mirror, Desired desired, Set<Permit> permits, Forwarding forwarding, Push push) {
    /** The marks that a handover leaves on the topic that it makes a mirror topic again. */
    public static final Set<Permit> AFTER_HANDOVER = Set.of(Permit.HANDOVER, Permit.COPY_BACK);

    private static final Set<Permit> REFILL_MARKS = Set.of(Permit.RESTORE, Permit.COPY_BACK, Permit.RECOPYING);
    private static final Set<Permit> STOP_OPTIONS =
            Set.of(Permit.LATEST_OFFSETS, Permit.OFFSET_GAP, Permit.CONSISTENT, Permit.UNDO);
    private static final Set<Permit> PERMISSIONS =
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
        if (permits.contains(Permit.RESTORE)) {
            return Refill.RESTORE;
        } else if (permits.contains(Permit.COPY_BACK)) {
            return Refill.COPY_BACK;
        }
        return permits.contains(Permit.RECOPYING) || permits.stream().anyMatch(RoleFlags::emptiesLog)
                ? Refill.RECOPY
                : Refill.NONE;
    }

    private Trigger trigger() {
        if (permits.contains(Permit.RECOVER)) {
            return Trigger.RECOVER;
        }
        return permits.contains(Permit.HANDOVER) ? Trigger.HANDOVER : Trigger.NONE;
    }

    private static boolean emptiesLog(Permit permit) {
        return permit == Permit.RECOPY || permit == Permit.FROM_SCRATCH;
    }

    /** What a recover command stores. */
    public static Set<Permit> ofRecover(Set<Permit> permissions) {
        return Stream.concat(permissions.stream(), Stream.of(Permit.RECOVER)).collect(Collectors.toUnmodifiableSet());
    }

    /** The command that has proposed this desired state. */
    public static Command commandOf(Desired next, Set<Permit> given) {
        return switch (next) {
            case PAUSED -> Command.PAUSE;
            case STOPPED -> given.contains(Permit.DRAIN) ? Command.DRAIN : Command.FAILOVER;
            case MIRRORING ->
                given.contains(Permit.RECOPY)
                        ? Command.RECOPY
                        : given.contains(Permit.RECOVER) ? Command.RECOVER : Command.RESUME;
        };
    }

    /**
     * The permits after a command. It withdraws the earlier permissions, but only a stop ends a refill.
     *
     * @param format8 whether all nodes can read the mark that replaces the permission of an unfinished recopy
     */
    public Set<Permit> after(Desired next, Set<Permit> given, boolean format8) {
        boolean recopying = format8 && permits.stream().anyMatch(RoleFlags::emptiesLog);
        return select(
                Set.of(Permit.values()),
                permit -> REFILL_MARKS.contains(permit)
                        ? next != Desired.STOPPED
                                && (permits.contains(permit) || (recopying && permit == Permit.RECOPYING))
                        : given.contains(permit));
    }

    /** The permits once the topic has caught up. Before format version 8, the permission of a recopy stays until the next command. */
    public Set<Permit> afterRefill(boolean format8) {
        return select(permits, permit -> !REFILL_MARKS.contains(permit) && !(format8 && emptiesLog(permit)));
    }

    /** A repeated commit still needs to know that the stop was a drain. */
    public Set<Permit> afterDeletionOfMirror(boolean format8) {
        return select(permits, permit -> format8 && permit == Permit.DRAIN);
    }

    private static Set<Permit> select(Set<Permit> permits, Predicate<Permit> test) {
        return permits.stream().filter(test).collect(Collectors.toUnmodifiableSet());
    }
}
