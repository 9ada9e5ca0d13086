package io.kagami.broker.partition;

/** A follower's fetch at the log end, which its fetch session repeats without reading the partition. Thread-safe. */
public interface ParkedFetch {
    /** When the session last repeated the fetch, on {@link ReplicaRole#clock}; Long.MIN_VALUE if it has not. Takes no lock. */
    long repeatedMs();

    /** Makes the session read the partition again. Only the first call counts. */
    void wake();
}
