package io.kagami.mirror.core.role;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import java.util.Optional;
import java.util.Set;

/** Which cluster writes a topic, and in which direction it is copied. {@link RoleFlags} derives it, and {@link RoleRules} changes it. */
public sealed interface TopicRole {
    /** Why a mirrored log may lack records that it had before. It lasts through all commands, until the topic has caught up or is stopped. */
    enum Refill {
        NONE,
        RECOPY,
        RESTORE,
        COPY_BACK
    }

    /** The last command on a mirrored topic, if its partitions must act on more than the desired state. */
    enum Trigger {
        NONE,
        RECOVER,
        HANDOVER
    }

    /**
     * How mirroring ended.
     *
     * @param mirror null if the topic was never mirrored, or its mirror has been deleted
     * @param forwarded whether writes were forwarded until then
     * @param options those of the failover that its steps must follow
     */
    record Stop(String mirror, boolean drained, boolean forced, boolean forwarded, Set<Flag> options) {
        public static final Stop NONE = new Stop(null, false, false, false, Set.of());

        /** Whether the failover goes to the consistent cut. Only its receipt tells whether it has reached it. */
        public boolean isConsistent() {
            return options.contains(Permit.CONSISTENT);
        }

        public boolean isUndo() {
            return options.contains(Mark.UNDO);
        }

        public boolean hasOffsetGap() {
            return options.contains(Permit.OFFSET_GAP);
        }
    }

    /** @param lastPusher the mirror that has pushed the topic since it was last mirrored, or null */
    record Writable(Stop lastStop, String lastPusher) implements TopicRole {
        /** A topic that has never been mirrored or pushed. */
        public static final Writable LOCAL = new Writable(Stop.NONE, null);
    }

    /** @param permissions what the last command has allowed; the next one withdraws it */
    record Mirrored(String mirror, boolean paused, Refill refill, Trigger trigger, Set<Flag> permissions)
            implements TopicRole {}

    /**
     * Mirrored, while the writes of clients go to the source.
     *
     * @param mirrored can be paused only in metadata from before format version 8
     * @param held whether the writes wait, because a drain is proving the end offsets
     */
    record Forwarded(Mirrored mirrored, boolean held) implements TopicRole {}

    /** The stop is recorded, and some partition is still read-only. */
    record Stopping(Stop lastStop) implements TopicRole {}

    /** @param ending whether the target's configs are being restored without a handover */
    record Pushed(String pusher, boolean paused, boolean ending, Stop lastStop) implements TopicRole {}

    /** @param decided whether the topic belongs to the target, so that no timeout makes it writable again */
    record HandingOver(String pusher, boolean decided, Stop lastStop) implements TopicRole {}

    /**
     * Pushed by one mirror, while another still writes the log. The stop leaves a {@link Pushed} topic with the same progress.
     *
     * @param source {@link Mirrored} or {@link Stopping}
     * @param target {@link Pushed}; on a buffer, which never stops a topic, also {@link HandingOver}
     */
    record Relayed(TopicRole source, TopicRole target) implements TopicRole {
        @Override
        public Optional<Mirrored> mirroring() {
            return source.mirroring();
        }

        @Override
        public Stop lastStop() {
            return source.lastStop();
        }

        @Override
        public String mirror() {
            return source.mirror();
        }

        @Override
        public String pusher() {
            return target.pusher();
        }

        @Override
        public Refill refill() {
            return source.refill();
        }

        @Override
        public Trigger trigger() {
            return source.trigger();
        }

        @Override
        public boolean isMirrored() {
            return source.isMirrored();
        }

        @Override
        public boolean isStopping() {
            return source.isStopping();
        }

        @Override
        public boolean isHandingOver() {
            return target.isHandingOver();
        }
    }

    /** Present for a forwarded or relayed topic too. */
    default Optional<Mirrored> mirroring() {
        return this instanceof Forwarded forwarded
                ? Optional.of(forwarded.mirrored())
                : this instanceof Mirrored mirrored ? Optional.of(mirrored) : Optional.empty();
    }

    /** {@link Stop#NONE} while the topic is mirrored. */
    default Stop lastStop() {
        return Stop.NONE;
    }

    /** The mirror that the topic belongs to, also after its stop; null if there is none. */
    default String mirror() {
        return this instanceof Forwarded forwarded
                ? forwarded.mirrored().mirror()
                : lastStop().mirror();
    }

    /** Null unless the topic is pushed or being handed over. */
    default String pusher() {
        return null;
    }

    default Refill refill() {
        return this instanceof Forwarded forwarded ? forwarded.mirrored().refill() : Refill.NONE;
    }

    default Trigger trigger() {
        return this instanceof Forwarded forwarded ? forwarded.mirrored().trigger() : Trigger.NONE;
    }

    /** The state that its partitions must reach; null unless the topic belongs to a mirror. */
    default Desired desired() {
        if (isMirrored()) {
            return isPaused() ? Desired.PAUSED : Desired.MIRRORING;
        }
        return mirror() == null ? null : Desired.STOPPED;
    }

    /** Whether the log is a copy of a source's, also during a pause and while writes are forwarded. */
    default boolean isMirrored() {
        return this instanceof Mirrored || this instanceof Forwarded;
    }

    default boolean isMirroredBy(String name) {
        return isMirrored() && mirror().equals(name);
    }

    /** Whether it is mirrored and not paused. */
    default boolean isFetched() {
        return isMirrored() && !isPaused();
    }

    /** Whether mirroring is paused. A paused push does not count. */
    default boolean isPaused() {
        return mirroring().filter(Mirrored::paused).isPresent();
    }

    default boolean isRestoring() {
        return refill() == Refill.RESTORE;
    }

    /** Whether the last command has allowed this. */
    default boolean permits(Permit permission) {
        return mirroring()
                .filter(mirrored -> mirrored.permissions().contains(permission))
                .isPresent();
    }

    default boolean isForwarded() {
        return this instanceof Forwarded;
    }

    /** Whether it is forwarded, or was until its stop. */
    default boolean isOrWasForwarded() {
        return isForwarded() || lastStop().forwarded();
    }

    default boolean holdsWrites() {
        return this instanceof Forwarded forwarded && forwarded.held();
    }

    /** Whether it belongs to a mirror that has recorded its stop. It may be stopping, writable or pushed. */
    default boolean isStopped() {
        return lastStop().mirror() != null;
    }

    default boolean isStopping() {
        return this instanceof Stopping;
    }

    /** It stays true when the mirror is deleted. */
    default boolean wasDrained() {
        return lastStop().drained();
    }

    /** Whether a mirror still writes to the log, with the source's batches or the markers of a stop. */
    default boolean isWrittenByMirror() {
        return isMirrored() || isStopping();
    }

    /** Also during a handover. */
    default boolean isPushed() {
        return pusher() != null;
    }

    default boolean isPushedBy(String name) {
        return name.equals(pusher());
    }

    default boolean isRelayed() {
        return this instanceof Relayed;
    }

    /** The role that the commands of its pusher see. */
    default TopicRole forPusher() {
        return this instanceof Relayed relayed ? relayed.target() : this;
    }

    default boolean isHandingOver() {
        return this instanceof HandingOver;
    }
}
