package io.kagami.sim.source;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/** The source's link, whose bandwidth all connections share packet by packet, each up to its own limit. Responses of one connection arrive in order. */
public final class Uplink {
    private static final int TICK_MS = 2;

    private final Environment env;
    private final double bytesPerTick;
    private final double connectionBytesPerTick;
    private final Map<SourceConnection, Deque<Transfer>> sending = new LinkedHashMap<>();
    private long bytes;

    private static final class Transfer {
        private final Runnable deliver;
        private double remaining;

        Transfer(int size, Runnable deliver) {
            this.remaining = size;
            this.deliver = deliver;
        }
    }

    Uplink(Environment env, double megabytesPerSecond, double perConnection) {
        this.env = env;
        this.bytesPerTick = megabytesPerSecond * 1000 * TICK_MS;
        this.connectionBytesPerTick = perConnection * 1000 * TICK_MS;
    }

    public long bytes() {
        return bytes;
    }

    void send(SourceConnection connection, int size, Runnable deliver) {
        bytes += size;
        if (sending.isEmpty()) {
            env.after(TICK_MS, this::tick);
        }
        sending.computeIfAbsent(connection, key -> new ArrayDeque<>()).add(new Transfer(size, deliver));
    }

    private void tick() {
        double room = bytesPerTick;
        int waiting = sending.size();
        for (Deque<Transfer> queue : sending.values()) {
            double share = Math.min(connectionBytesPerTick, room / waiting--);
            while (share > 0 && !queue.isEmpty()) {
                Transfer first = queue.element();
                double sent = Math.min(share, first.remaining);
                first.remaining -= sent;
                share -= sent;
                room -= sent;
                if (first.remaining <= 0) {
                    env.after(0, queue.remove().deliver);
                }
            }
        }
        sending.values().removeIf(Deque::isEmpty);
        if (!sending.isEmpty()) {
            env.after(TICK_MS, this::tick);
        }
    }
}
