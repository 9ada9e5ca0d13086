package io.kagami.suites.standin;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Ends a test that cannot judge another broker, because it needs a part of Kafka's own. It is an error, so that no polling loop swallows it. */
public final class Inside extends Error {
    private static final long serialVersionUID = 1;
    private static final AtomicReference<String> FIRST = new AtomicReference<>();

    Inside(String part) {
        super(part);
        FIRST.compareAndSet(null, part);
    }

    /** The first part that was needed since the last call, on whichever thread. */
    public static Optional<String> take() {
        return Optional.ofNullable(FIRST.getAndSet(null));
    }
}
