package io.kagami.raft.consensus;

import io.microraft.impl.task.RaftNodeStatusAwareTask;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;

/**
 * Runs MicroRaft's message handlers and timers so that their exceptions reach the caller.
 *
 * <p>Their {@code run} method logs an exception and returns, which leaves the node running with a half-applied change. MicroRaft 0.9
 * offers no hook, so the method that it wraps is called by reflection. This also skips its check that the node has started and has not
 * terminated, which {@link Consensus} guarantees.
 */
final class TaskBodies {
    private static final Method BODY = body();

    private TaskBodies() {}

    static void run(Runnable task) {
        if (!(task instanceof RaftNodeStatusAwareTask)) {
            task.run();
            return;
        }
        try {
            BODY.invoke(task);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(
                    "MicroRaft failed in " + task.getClass().getSimpleName(), e.getCause());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("this version of MicroRaft is not supported", e);
        }
    }

    private static Method body() {
        try {
            Method method = RaftNodeStatusAwareTask.class.getDeclaredMethod("doRun");
            method.setAccessible(true);
            return method;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("this version of MicroRaft is not supported", e);
        }
    }
}
