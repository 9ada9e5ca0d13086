package io.kagami.mirror.meters;

import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.loop.MirrorExecutor;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The meters of one mirror. Counters are changed on the loop; gauges are read by scrapes and hold numbers that the loop publishes.
 * Topic tags are bounded: topics above the limit are counted together as {@code (other)}.
 */
public final class MirrorMeters {
    /** The values of the {@code sync} label. */
    public static final String GROUPS = "groups";

    public static final String CONFIGS = "configs";
    public static final String ACLS = "acls";
    public static final String QUOTAS = "quotas";
    private static final List<String> SYNCS = List.of(GROUPS, CONFIGS, ACLS, QUOTAS);
    static final int TOPIC_TAGS_MAX = 500;
    private static final int ERROR_TAGS_MAX = 100;
    /** A stored cut can be older than the process, so its time can be negative. */
    private static final long NO_CUT = Long.MIN_VALUE;

    private final MeterRegistry registry;
    private final Tags tags;
    private final List<Meter> meters = new ArrayList<>();
    private final Map<String, TopicCounters> topics = new HashMap<>();
    private final Map<String, Counter> errors = new HashMap<>();
    private final Counter gaps;
    private final Counter gapRecords;
    private final Map<Phase, AtomicLong> phases = new EnumMap<>(Phase.class);
    private final Map<SourceLoss, AtomicLong> orphans = new EnumMap<>(SourceLoss.class);
    private final LagMeters lag;
    private final RecreatedMeters recreated;
    private final KeptMeters kept = new KeptMeters();
    private final AtomicLong failedOrphans = new AtomicLong();
    private final MirrorExecutor executor;
    private PushMeters push;
    private ForwardMeters forward;
    private final AtomicLong refreshedAtMs = new AtomicLong(-1);

    private final Map<String, AtomicLong> syncedAtMs = new HashMap<>();
    private final Map<String, Counter> syncFailures = new HashMap<>();
    private final Counter groupOffsets;
    private final AtomicLong groupsFound = new AtomicLong();
    private final AtomicLong groupsActive = new AtomicLong();
    private final AtomicLong configsHeld = new AtomicLong();
    private final AtomicLong revertedTopics = new AtomicLong();
    private final AtomicLong sourceTail = new AtomicLong();
    private final AtomicLong writtenAfterDrain = new AtomicLong();
    private final AtomicLong cutAtMs = new AtomicLong(NO_CUT);
    private final AtomicLong cutMissing = new AtomicLong();

    private record TopicCounters(Counter bytes, Counter records, Counter batches) {}

    public MirrorMeters(MeterRegistry registry, String mirror, MirrorExecutor executor) {
        this.registry = registry;
        this.executor = executor;
        this.tags = Tags.of("mirror", mirror);
        this.gaps = counter("kagami.mirror.retention.gaps", tags);
        this.gapRecords = counter("kagami.mirror.retention.gap.offsets", tags);
        this.groupOffsets = counter("kagami.mirror.group.offsets", tags);
        SYNCS.forEach(sync -> syncMeter(sync, executor));
        meters.add(Gauge.builder("kagami.mirror.groups", groupsFound, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.groups.active.here", groupsActive, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.topics.with.held.records", revertedTopics, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.configs.held", configsHeld, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.source.records.after.drain", writtenAfterDrain, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.source.tail.records", sourceTail, AtomicLong::get)
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.cut.age.seconds", cutAtMs, at -> secondsSinceCut(at.get()))
                .tags(tags)
                .register(registry));
        meters.add(Gauge.builder("kagami.mirror.cut.missing", cutMissing, AtomicLong::get)
                .tags(tags)
                .register(registry));
        for (Phase phase : Phase.values()) {
            AtomicLong count = new AtomicLong();
            phases.put(phase, count);
            meters.add(Gauge.builder("kagami.mirror.partitions", count, AtomicLong::get)
                    .tags(tags.and("state", phase.name()))
                    .register(registry));
        }
        for (SourceLoss cause : SourceLoss.values()) {
            orphans.put(cause, new AtomicLong());
            meters.add(Gauge.builder("kagami.mirror.orphaned.partitions", orphans.get(cause), AtomicLong::get)
                    .tags(tags.and("reason", cause.name()))
                    .register(registry));
        }
        meters.addAll(kept.register(registry, tags));
        meters.add(Gauge.builder("kagami.mirror.orphaned.failed.partitions", failedOrphans, AtomicLong::get)
                .tags(tags)
                .register(registry));
        this.lag = new LagMeters(registry, tags, executor);
        this.recreated = new RecreatedMeters(registry, tags);
        meters.add(Gauge.builder(
                        "kagami.mirror.refresh.age.seconds",
                        refreshedAtMs,
                        at -> at.get() < 0 ? Double.NaN : (executor.elapsedMs() - at.get()) / 1000.0)
                .tags(tags)
                .register(registry));
    }

    public void appended(String topic, long bytes, long records, int batches) {
        TopicCounters counters = topics.get(topic);
        if (counters == null) {
            String name = topics.size() < TOPIC_TAGS_MAX ? topic : "(other)";
            counters = topics.computeIfAbsent(name, this::topicCounters);
        }
        counters.bytes().increment((double) bytes);
        counters.records().increment((double) records);
        counters.batches().increment(batches);
    }

    /** Removes the counters of a topic that was deleted or has left the mirror. */
    public void removeTopic(String topic) {
        Optional.ofNullable(topics.remove(topic)).ifPresent(counters -> {
            List<Meter> removed = List.of(counters.bytes(), counters.records(), counters.batches());
            removed.forEach(registry::remove);
            meters.removeAll(removed);
        });
    }

    private TopicCounters topicCounters(String topic) {
        Tags t = tags.and("topic", topic);
        return new TopicCounters(
                counter("kagami.mirror.bytes", t),
                counter("kagami.mirror.records", t),
                counter("kagami.mirror.batches", t));
    }

    public void fetchError(String error) {
        String name = errors.containsKey(error) || errors.size() < ERROR_TAGS_MAX ? error : "(other)";
        errors.computeIfAbsent(name, e -> counter("kagami.mirror.fetch.errors", tags.and("error", e)))
                .increment();
    }

    public void retentionGap(long offsets) {
        gaps.increment();
        gapRecords.increment((double) offsets);
    }

    public void moved(Phase from, Phase to) {
        if (from != null) {
            phases.get(from).decrementAndGet();
        }
        if (to != null) {
            phases.get(to).incrementAndGet();
        }
    }

    /** Adds to the count of partitions whose source topic is gone, if the state is of such a partition. */
    public void countOrphan(String topic, PartitionState state, int change) {
        SourceLoss.of(state).ifPresent(cause -> {
            orphans.get(cause).addAndGet(change);
            failedOrphans.addAndGet(state.phase() == Phase.FAILED ? change : 0);
            if (cause == SourceLoss.RECREATED) {
                recreated.count(topic, change);
            }
        });
    }

    /** Registers them on the first call, so that a mirror without pushes has none. */
    public PushMeters push() {
        if (push == null) {
            push = new PushMeters(registry, tags, executor);
        }
        return push;
    }

    /** As {@link #push}. */
    public ForwardMeters forward() {
        if (forward == null) {
            forward = new ForwardMeters(registry, tags);
        }
        return forward;
    }

    public KeptMeters kept() {
        return kept;
    }

    public LagMeters lag() {
        return lag;
    }

    public void refreshed(long atMs) {
        refreshedAtMs.set(atMs);
    }

    /** Registers the age of the sync's last successful round. */
    private void syncMeter(String sync, MirrorExecutor executor) {
        AtomicLong published = new AtomicLong(-1);
        syncedAtMs.put(sync, published);
        meters.add(Gauge.builder(
                        "kagami.mirror.sync.age.seconds",
                        published,
                        at -> at.get() < 0 ? Double.NaN : (executor.elapsedMs() - at.get()) / 1000.0)
                .tags(tags.and("sync", sync))
                .register(registry));
    }

    /** @param atMs -1 if the sync does not apply */
    public void synced(String sync, long atMs) {
        syncedAtMs.get(sync).set(atMs);
    }

    public void syncFailed(String sync) {
        syncFailures
                .computeIfAbsent(sync, s -> counter("kagami.mirror.sync.failures", tags.and("sync", s)))
                .increment();
    }

    public void groupOffsets(int committed) {
        groupOffsets.increment(committed);
    }

    public void sourceTail(long records, long afterDrain) {
        sourceTail.set(records);
        writtenAfterDrain.set(afterDrain);
    }

    /**
     * @param ageMs -1 without a proven cut
     * @param missing whether the mirror should have one, and has none
     */
    public void cut(long ageMs, boolean missing) {
        cutAtMs.set(ageMs < 0 ? NO_CUT : executor.elapsedMs() - ageMs);
        cutMissing.set(missing ? 1 : 0);
    }

    private double secondsSinceCut(long atMs) {
        return atMs == NO_CUT ? Double.NaN : (executor.elapsedMs() - atMs) / 1000.0;
    }

    /** @param reverted the topics that hold records although the configs of the source no longer remove them */
    public void configsHeld(int changes, int reverted) {
        revertedTopics.set(reverted);
        configsHeld.set(changes);
    }

    /** @param active groups that have members on the destination */
    public void groups(int found, int active) {
        groupsFound.set(found);
        groupsActive.set(active);
    }

    /** This node is no longer the coordinator, so it knows nothing of these syncs. */
    public void resigned() {
        syncedAtMs.get(GROUPS).set(-1);
        syncedAtMs.get(ACLS).set(-1);
        syncedAtMs.get(QUOTAS).set(-1);
        groups(0, 0);
        sourceTail(0, 0);
        kept.publish(List.of());
        kept.publishUnfinishedUndos(0);
        cut(-1, false);
    }

    public void close() {
        meters.forEach(registry::remove);
        lag.close();
        recreated.close();
        if (push != null) {
            push.close();
        }
        if (forward != null) {
            forward.close();
        }
    }

    private Counter counter(String name, Tags t) {
        Counter counter = Counter.builder(name).tags(t).register(registry);
        meters.add(counter);
        return counter;
    }
}
