package io.kagami.broker.network.peer;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** One-way messages between the controller listeners of the nodes. An address is an advertised "host:port", or the mailbox of a broker that has no such listener. Thread-safe; nothing blocks. */
public interface ControllerChannel {
    /** 8 MiB of payload, with room for the sender's own header. */
    int MESSAGE_BYTES_MAX = (8 << 20) + (64 << 10);

    /** Each kind has its own connection, so a snapshot does not delay a heartbeat. The code is sent on the wire. */
    enum Kind {
        RAFT(0),
        HEARTBEAT(1),
        /** Only from metadata version 5; earlier releases refuse it. */
        HUNG_DISKS(2);

        private final short code;

        Kind(int code) {
            this.code = (short) code;
        }

        short code() {
            return code;
        }

        /** Empty for a kind of a later release. */
        static Optional<Kind> of(short code) {
            return Arrays.stream(values()).filter(kind -> kind.code == code).findFirst();
        }
    }

    /**
     * Delivers the message at most once. It is dropped if the peer is unreachable, refuses it, or the queue for that peer is full. Messages of
     * one address and kind arrive in order, except that those of a connection that timed out may still arrive later.
     *
     * @param message must not be changed afterwards
     * @throws IllegalArgumentException if the message exceeds {@link #MESSAGE_BYTES_MAX}
     */
    void send(String address, Kind kind, byte[] message);

    /** Sets the receiver of a kind; earlier messages are dropped. It is called on one network thread and must not block. */
    void receive(Kind kind, Consumer<byte[]> receiver);

    /** Why the latest delivery to this address failed, with the remedy. Empty after a success, or if none was tried recently. */
    Optional<String> problem(String address);

    /** The problems of all addresses, ordered by address. */
    List<String> problems();

    /** The cluster ID of the node at this address, if the latest delivery failed because it differs from this node's. */
    Optional<String> foreignCluster(String address);
}
