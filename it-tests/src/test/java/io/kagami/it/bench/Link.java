package io.kagami.it.bench;

import java.util.List;

/**
 * A network path between two regions.
 *
 * @param megabytesPerSecond the bandwidth of each direction
 */
record Link(int roundTripMs, int megabytesPerSecond) {
    static final Link NEAR = new Link(20, 120);
    static final Link FAR = new Link(80, 60);
    static final Link FARTHEST = new Link(200, 10);
    static final List<Link> ALL = List.of(NEAR, FAR, FARTHEST);

    long bytesPerSecond() {
        return megabytesPerSecond * 1_000_000L;
    }

    long roundTripNanos() {
        return roundTripMs * 1_000_000L;
    }

    long nanosFor(int bytes) {
        return bytes * 1_000L / megabytesPerSecond;
    }

    int bytesIn(long nanos) {
        return Math.toIntExact(nanos * megabytesPerSecond / 1_000);
    }
}
