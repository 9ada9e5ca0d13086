package io.kagami.raft;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One node's settings. Once its store belongs to a group, the founders and bootstrap addresses are only addresses to contact.
 *
 * @param founders address by node id of the voters that found a new group; empty if this node never founds one
 * @param clusterId null if unknown; founders must agree on it, and nodes with different ids refuse each other
 * @param voterRole false for a broker-only node, which cannot be added as a voter
 */
public record RaftConfig(
        Node self,
        Map<Integer, String> founders,
        List<String> bootstrapAddresses,
        String clusterId,
        boolean voterRole,
        Limits limits,
        Timeouts timeouts) {

    /**
     * How fast a leader is replaced.
     *
     * @param electionMs how long a candidate waits for votes after it has flushed its own; doubles with each failed election
     * @param electionBackoffMaxMs the limit of that doubling
     * @param fetchMs silence after which followers give up their leader, and a leader its majority; rounded up to seconds, at least 2
     */
    public record Timeouts(int electionMs, int electionBackoffMaxMs, int fetchMs) {
        public static final Timeouts DEFAULT = new Timeouts(300, 2000, 2000);

        public Timeouts {
            Limits.requireWithin("electionMs", electionMs, Integer.MAX_VALUE);
        }
    }

    /**
     * Sizes of entries, queues and snapshots.
     *
     * @param entryBytesMax largest entry that may be proposed
     * @param queuedProposalsMax proposals that may wait; more are refused as overload
     * @param batchBytesMax proposals are gathered into one write and one fsync up to about this size
     * @param snapshotEntries a snapshot is taken at every multiple of this index
     * @param snapshotBytes applied bytes after which a snapshot is taken earlier; a small state gets one sooner
     * @param chunkBytes size of a snapshot chunk, and of the entries in one message unless a single entry is larger
     */
    public record Limits(
            int entryBytesMax,
            int queuedProposalsMax,
            int batchBytesMax,
            int snapshotEntries,
            long snapshotBytes,
            int chunkBytes) {
        /** Keeps every message below 6 MiB. */
        private static final int PAYLOAD_BYTES_MAX = 4 << 20;

        /** Sizes that suit metadata: one request may change 10,000 topics, each with a proposal. */
        public static final Limits DEFAULT = new Limits(PAYLOAD_BYTES_MAX, 32_768, 8 << 20, 20_000, 16L << 20, 1 << 20);

        public Limits {
            requireWithin("entryBytesMax", entryBytesMax, PAYLOAD_BYTES_MAX);
            requireWithin("queuedProposalsMax", queuedProposalsMax, 1 << 20);
            requireWithin("batchBytesMax", batchBytesMax, 16 << 20);
            requireWithin("snapshotEntries", snapshotEntries, 1 << 20);
            requireWithin("snapshotBytes", snapshotBytes, Long.MAX_VALUE);
            requireWithin("chunkBytes", chunkBytes, PAYLOAD_BYTES_MAX);
        }

        private static void requireWithin(String name, long value, long max) {
            if (value < 1 || value > max) {
                throw new IllegalArgumentException(name + " must be between 1 and " + max + ", not " + value);
            }
        }
    }

    public RaftConfig {
        founders = Collections.unmodifiableMap(new TreeMap<>(founders));
        bootstrapAddresses = List.copyOf(bootstrapAddresses);
    }

    /** With the default timeouts. */
    public RaftConfig(
            Node self,
            Map<Integer, String> founders,
            List<String> bootstrapAddresses,
            String clusterId,
            boolean voterRole,
            Limits limits) {
        this(self, founders, bootstrapAddresses, clusterId, voterRole, limits, Timeouts.DEFAULT);
    }

    /** Founds a group of one if the store is empty. */
    public static RaftConfig single(Node self) {
        return founding(self, Map.of(self.id(), self.address()));
    }

    /** Founds a group with the listed voters if all of them are empty. A node that is not listed joins their group as an observer. */
    public static RaftConfig founding(Node self, Map<Integer, String> voters) {
        return new RaftConfig(self, voters, List.of(), null, true, Limits.DEFAULT);
    }

    /** Joins the group of the nodes at these addresses as an observer, and never founds one. */
    public static RaftConfig joining(Node self, List<String> bootstrapAddresses) {
        return new RaftConfig(self, Map.of(), bootstrapAddresses, null, true, Limits.DEFAULT);
    }

    /** The founders become addresses through which the node joins. */
    public RaftConfig withoutFounding() {
        List<String> addresses = Stream.concat(bootstrapAddresses.stream(), founders.values().stream())
                .toList();
        return new RaftConfig(self, Map.of(), addresses, clusterId, voterRole, limits, timeouts);
    }

    public RaftConfig withClusterId(String idOrNull) {
        return new RaftConfig(self, founders, bootstrapAddresses, idOrNull, voterRole, limits, timeouts);
    }

    public RaftConfig withVoterRole(boolean mayVote) {
        return new RaftConfig(self, founders, bootstrapAddresses, clusterId, mayVote, limits, timeouts);
    }

    public RaftConfig withLimits(Limits newLimits) {
        return new RaftConfig(self, founders, bootstrapAddresses, clusterId, voterRole, newLimits, timeouts);
    }

    public RaftConfig withTimeouts(Timeouts newTimeouts) {
        return new RaftConfig(self, founders, bootstrapAddresses, clusterId, voterRole, limits, newTimeouts);
    }
}
