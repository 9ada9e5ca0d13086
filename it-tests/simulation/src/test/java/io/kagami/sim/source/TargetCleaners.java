package io.kagami.sim.source;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/** The log cleaners of a target's brokers, which are off until they are started. A segment rolls only by its size, and each follower is cleaned later than its leader. */
public final class TargetCleaners {
    private static final int BACKOFF_MS = 1_000;

    /** No scenario fills a segment of this size. */
    private static final long UNREACHED_BYTES = 100 << 20;

    /** The threads have died, although the brokers describe them as enabled. */
    public boolean dead;

    public int followerDelayMsMax = 3_000;

    /** Runs before each pass over a log, with the offset of its active segment. */
    public ObjLongConsumer<SourceLog> beforePass = (log, activeOffset) -> {};

    /** Runs after each pass over a log. */
    public Consumer<SourceLog> afterPass = log -> {};

    private final Source source;
    private final Map<SourceLog, Segments> logs = new HashMap<>();
    private boolean enabled;
    private boolean started;

    private static final class Segments {
        long activeOffset;
        long cleanedOffset;
        long segmentBytesMax;
        final TreeSet<Long> rolls = new TreeSet<>();

        /** By broker, the log as it was before the last pass. */
        final Map<Integer, SourceLog> uncleaned = new TreeMap<>();
    }

    TargetCleaners(Source source) {
        this.source = source;
    }

    public void enable(boolean on) {
        enabled = on;
        if (!started) {
            started = true;
            run();
        }
    }

    Map<String, String> brokerConfigs() {
        return Map.of("log.cleaner.enable", Boolean.toString(enabled), "log.cleaner.threads", "1");
    }

    private Segments of(SourceLog log) {
        return logs.computeIfAbsent(log, key -> new Segments());
    }

    /** The highest {@code segment.bytes} under which the log was written. A follower cannot copy a segment above the topic's present value. */
    public long segmentBytesMax(SourceLog log) {
        return of(log).segmentBytesMax;
    }

    /** The base offsets of the segments behind the first. The cleaners join none. */
    public List<Long> rolls(SourceLog log) {
        return List.copyOf(of(log).rolls);
    }

    void beforeAppend(String topic, SourceLog log, int bytes) {
        of(log).segmentBytesMax = Math.max(
                of(log).segmentBytesMax,
                Long.parseLong(source.target.configs(topic).get("segment.bytes")));
        long segmentBytes =
                started ? Long.parseLong(source.target.configs(topic).get("segment.bytes")) : UNREACHED_BYTES;
        if (segmentBytes < UNREACHED_BYTES
                && bytes
                                + log.history.tailMap(of(log).activeOffset).values().stream()
                                        .mapToLong(batch -> batch.bytes().length)
                                        .sum()
                        > segmentBytes) {
            of(log).activeOffset = log.end;
            of(log).rolls.add(log.end);
        }
    }

    private void run() {
        source.topics.forEach((name, topic) -> {
            if (enabled
                    && !dead
                    && source.target.configs(name).get("cleanup.policy").contains("compact")) {
                topic.partitions.forEach(this::clean);
            }
        });
        source.env.after(BACKOFF_MS, this::run);
    }

    private void clean(SourceLog log) {
        Segments segments = of(log);
        if (segments.activeOffset <= segments.cleanedOffset || segments.activeOffset > log.shown()) {
            return;
        }
        beforePass.accept(log, segments.activeOffset);
        SourceLog before = log.copy();
        for (int broker : source.nodes.keySet()) {
            if (broker != log.leader && segments.uncleaned.putIfAbsent(broker, before) == null) {
                source.env.after(
                        source.env.random.nextInt(followerDelayMsMax), () -> segments.uncleaned.remove(broker));
            }
        }
        source.env.note("the cleaner compacts a log below offset " + segments.activeOffset);
        Cleaner.compactSealed(log, segments.activeOffset);
        segments.cleanedOffset = segments.activeOffset;
        afterPass.accept(log);
    }

    /** What a broker serves to a consumer that has chosen it, or null while the cleaners were never started. */
    SourceLog replica(SourceLog log, int broker) {
        return started ? of(log).uncleaned.getOrDefault(broker, log) : null;
    }

    /** The followers that the cleaner has yet to reach. */
    public List<SourceLog> uncleanedReplicas(SourceLog log) {
        return List.copyOf(of(log).uncleaned.values());
    }
}
