package io.kagami.raft.consensus;

/** MicroRaft logs an exception of the store or the machine and carries on. This latch keeps the first one, so that the node stops instead. */
final class FailureLatch {
    private RuntimeException exception;
    private Error error;

    /** Runs an action on behalf of MicroRaft, unless an earlier one has failed. */
    void run(Runnable action) {
        rethrow();
        try {
            action.run();
        } catch (RuntimeException e) {
            exception = e;
            throw e;
        } catch (Error e) {
            error = e;
            throw e;
        }
    }

    void rethrow() {
        if (error != null) {
            throw error;
        }
        if (exception != null) {
            throw exception;
        }
    }
}
