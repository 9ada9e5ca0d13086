package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.source.SourceCluster;
import java.util.List;
import java.util.function.Supplier;

/** Refreshes the source's metadata on a node that is not the coordinator, and so runs no discovery. Used on the mirror's loop only. */
public final class SourceRefresh {
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Runnable refreshed;
    private final Supplier<List<TopicDelta>> deltas;

    private MirrorExecutor.Cancel timer = () -> {};
    private boolean enabled;
    private boolean running;
    private int failures;

    public SourceRefresh(MirrorContext mirror, SourceCluster source, Runnable refreshed) {
        this.mirror = mirror;
        this.source = source;
        this.refreshed = refreshed;
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
    }

    /** Also requests the topics that have started or grown since the last call. */
    public void enable(boolean wanted) {
        boolean starts = wanted && !enabled;
        enabled = wanted;
        List<String> added = deltas.get().stream()
                .filter(SourceRefresh::addsPartitions)
                .map(TopicDelta::name)
                .toList();
        if (starts && !running) {
            run();
        } else if (wanted && !added.isEmpty()) {
            mirror.whenDone(source.sharedMetadata(added), metadata -> {}, failure -> {
                if (!running && failures == 0) {
                    retry();
                }
            });
        }
    }

    private static boolean addsPartitions(TopicDelta delta) {
        LocalTopic before = delta.before();
        LocalTopic after = delta.after();
        return isActive(after)
                && (!isActive(before)
                        || before.partitions() < after.partitions()
                        || !before.topicId().equals(after.topicId()));
    }

    private static boolean isActive(LocalTopic topic) {
        return topic != null && !topic.role().isStopped();
    }

    /** Refreshes all topics now, unless that is disabled or under way. */
    public void run() {
        if (!enabled || running) {
            return;
        }
        running = true;
        timer.cancel();
        mirror.whenDone(
                source.sharedMetadata(mirror.cluster().topicsOf(mirror.name()).stream()
                        .filter(SourceRefresh::isActive)
                        .map(LocalTopic::name)
                        .toList()),
                metadata -> {
                    failures = 0;
                    mirror.meters().refreshed(mirror.executor().elapsedMs());
                    refreshed.run();
                    schedule(mirror.options().refreshIntervalMs());
                },
                failure -> retry());
    }

    private void retry() {
        mirror.meters().fetchError("METADATA");
        schedule(RetryPolicy.backoffMs(
                ++failures, RETRY_INITIAL_MS, RETRY_MAX_MS, mirror.executor().jitter()));
    }

    private void schedule(long delayMs) {
        running = false;
        timer.cancel();
        timer = mirror.executor().after(delayMs, this::run);
    }
}
