package io.kagami.sim.runtime;

import io.kagami.protocol.platform.Platform;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** A stack on which the {@link Scheduler} runs tasks, with the state of its current task. */
public final class Strand {
    /** What a suspended task waits for. */
    public enum Wait {
        /** A system call, in which a real thread is RUNNABLE. */
        DISK,
        THREAD,
        INTERRUPTIBLE
    }

    final Thread thread;
    SimProcess process;
    SimExecutor executor;
    volatile boolean retired;

    private Wait waiting;
    private Runnable wake;
    private boolean interrupted;

    Strand(Thread driver) {
        thread = driver;
    }

    private Strand(Consumer<Strand> body) {
        thread = new Carrier(() -> body.accept(this));
    }

    static Strand carrier(Consumer<Strand> body) {
        return new Strand(body);
    }

    void suspended(Wait kind, Runnable action) {
        waiting = kind;
        wake = action;
    }

    void resumed() {
        suspended(null, null);
    }

    void wake() {
        if (wake != null) {
            wake.run();
        }
    }

    /** Clears the flag and throws if the task was interrupted. */
    void checkInterrupt() throws InterruptedException {
        if (interrupted) {
            interrupted = false;
            throw new InterruptedException();
        }
    }

    void reset() {
        process = null;
        executor = null;
        interrupted = false;
    }

    void retire() {
        retired = true;
        LockSupport.unpark(thread);
    }

    void describe(StringBuilder text) {
        if (waiting != null && process != null) {
            text.append(process)
                    .append(' ')
                    .append(executor)
                    .append(" waits for ")
                    .append(waiting)
                    .append('\n');
            Arrays.stream(thread.getStackTrace())
                    .filter(frame -> frame.getClassName().matches("io\\.kagami\\.(?!sim\\.runtime).*"))
                    .forEach(frame -> text.append("\tat ").append(frame).append('\n'));
        }
    }

    /** Shows the simulated state to code that inspects threads. */
    private final class Carrier extends Thread implements Platform.Provider {
        Carrier(Runnable body) {
            super(body, "simulation");
            setDaemon(true);
        }

        @Override
        public Platform platform() {
            if (process == null) {
                throw new IllegalStateException("Product code must run in a simulated process");
            }
            return process;
        }

        @Override
        public State getState() {
            return waiting == null || waiting == Wait.DISK ? State.RUNNABLE : State.WAITING;
        }

        @Override
        public void interrupt() {
            interrupted = true;
            if (waiting == Wait.INTERRUPTIBLE) {
                wake();
            }
        }

        @Override
        public boolean isInterrupted() {
            return interrupted;
        }
    }
}
