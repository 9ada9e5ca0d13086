package io.kagami.it.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Reads high watermarks from a cluster. It sends ListOffsets to every given broker, and only the leader of a partition returns an offset. */
final class HighWatermarks implements AutoCloseable {
    private final List<RawClient> brokers;

    private HighWatermarks(List<RawClient> brokers) {
        this.brokers = brokers;
    }

    static HighWatermarks connect(List<Integer> ports) throws IOException {
        List<RawClient> brokers = new ArrayList<>();
        for (int port : ports) {
            brokers.add(new RawClient(port));
        }
        return new HighWatermarks(brokers);
    }

    /** The sum over all partitions. A partition that none of the brokers leads counts as 0. */
    long sum(List<String> topics, int partitionsPerTopic) {
        long[] highest = new long[topics.size() * partitionsPerTopic];
        long sum = 0;
        for (RawClient broker : brokers) {
            long[] ends = ends(broker, topics, partitionsPerTopic);
            for (int i = 0; i < ends.length; i++) {
                // During a leader change, two brokers can return an offset for the same partition.
                sum += Math.max(0, ends[i] - highest[i]);
                highest[i] = Math.max(highest[i], ends[i]);
            }
        }
        return sum;
    }

    private static long[] ends(RawClient broker, List<String> topics, int partitionsPerTopic) {
        try {
            return broker.ends(topics, partitionsPerTopic);
        } catch (IOException e) {
            throw new UncheckedIOException("ListOffsets failed at the destination", e);
        }
    }

    @Override
    public void close() throws IOException {
        for (RawClient broker : brokers) {
            broker.close();
        }
    }
}
