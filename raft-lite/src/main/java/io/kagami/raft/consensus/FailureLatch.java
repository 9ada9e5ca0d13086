package io.kagami.raft.consensus;

/** MicroRaft logs an exception of the store, the machine or its own handlers and carries on. This latch keeps the first one, so that the node stops instead. */
final class FailureLatch {
    private RuntimeException exception;
    private Error error;

    /** Runs an action on behalf of MicroRaft, unless an earlier one has failed. */
    void run(Runnable action) {
        rethrow();
        try {
            action.run();
        } catch (RuntimeException e) {
            if (exception == null) {
                exception = e;
            }
            throw e;
        } catch (Error e) {
            if (error == null) {
                error = e;
            }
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
