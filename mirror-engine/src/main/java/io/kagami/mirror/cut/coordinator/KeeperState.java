package io.kagami.mirror.cut.coordinator;

/** Whether {@link CutKeeper} has a session, and what its next round must do with that session and the stored cut. */
sealed interface KeeperState {
    /** The next round starts a session. */
    record Idle() implements KeeperState {
        @Override
        public CutSession session() {
            return null;
        }

        @Override
        public KeeperState with(CutSession next) {
            return next == null ? this : new Tracking(next, false);
        }
    }

    /**
     * The next round advances the session and stores its cut.
     *
     * @param continued whether the stored cut is the session's previous one, so that its changes suffice
     */
    record Tracking(CutSession session, boolean continued) implements KeeperState {
        @Override
        public KeeperState with(CutSession next) {
            return new Idle().with(next);
        }

        @Override
        public KeeperState withContinued(boolean stored) {
            return new Tracking(session, stored);
        }
    }

    /** A log or a topic has changed under the session, which may still be starting. The next round ends it without storing another cut. */
    record Outdated(CutSession session) implements KeeperState {
        @Override
        public KeeperState with(CutSession next) {
            return new Outdated(next);
        }
    }

    /**
     * The next round ends the session and deletes the stored cut.
     *
     * @param then the state after the deletion
     */
    record Invalid(KeeperState then) implements KeeperState {
        @Override
        public CutSession session() {
            return then.session();
        }

        @Override
        public KeeperState with(CutSession next) {
            return new Invalid(then.with(next));
        }

        @Override
        public KeeperState outdated() {
            return new Invalid(then.outdated());
        }

        @Override
        public KeeperState valid() {
            return then;
        }
    }

    /** Null if none runs. */
    CutSession session();

    /** @param next the session that has started, or null if it has ended */
    KeeperState with(CutSession next);

    default KeeperState withContinued(boolean stored) {
        return this;
    }

    default KeeperState outdated() {
        return new Outdated(session());
    }

    default KeeperState invalid() {
        return new Invalid(valid());
    }

    /** The state once the stored cut has been deleted. */
    default KeeperState valid() {
        return this;
    }
}
