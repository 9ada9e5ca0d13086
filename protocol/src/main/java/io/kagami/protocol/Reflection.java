package io.kagami.protocol;

/** A reflective access that is known to be permitted. */
public interface Reflection<T> {
    T run() throws ReflectiveOperationException;

    /** Rethrows what the invoked code throws. */
    static <T> T call(Reflection<T> access) {
        try {
            return access.run();
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
        }
    }
}
