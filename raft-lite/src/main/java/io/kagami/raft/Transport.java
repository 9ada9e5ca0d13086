package io.kagami.raft;

/** Port: carries messages to {@link Raft#receive} of other nodes. Thread-safe. */
public interface Transport {
    /** Never blocks and never throws; may lose, delay, repeat and reorder. A message is smaller than 6 MiB and must not be modified. */
    void send(String address, byte[] message);

    /** For a node without a controller listener: every message is lost. */
    static Transport none() {
        return (address, message) -> {};
    }
}
