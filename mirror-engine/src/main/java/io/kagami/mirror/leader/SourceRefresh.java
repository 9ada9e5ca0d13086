package io.kagami.mirror.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorExecutor;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Refreshes the source's metadata on a node that is not the coordinator, and so runs no discovery. Used on the mirror's loop only. */
public final class SourceRefresh {
    private static final long RETRY_INITIAL_MS = 100;
    private static final long RETRY_MAX_MS = 5000;

    private record Shape(String topic, int partitions) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Runnable refreshed;
    /** The topics of the last request. */
    private Set<Shape> requested = Set.of();

    private MirrorExecutor.Cancel timer = () -> {};
    private boolean enabled;
    private boolean running;
    private int failures;

    public SourceRefresh(MirrorContext mirror, SourceCluster source, Runnable refreshed) {
        this.mirror = mirror;
        this.source = source;
        this.refreshed = refreshed;
    }

    /** Also refreshes at once if the mirror has new topics or partitions. */
    public void enable(boolean wanted) {
        boolean starts = wanted && !enabled;
        enabled = wanted;
        if (starts || (wanted && !requested.containsAll(shapes()))) {
            run();
        }
    }

    private Set<Shape> shapes() {
        Set<Shape> shapes = new HashSet<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.desired() != Desired.STOPPED) {
                shapes.add(new Shape(topic.name(), topic.partitions()));
            }
        }
        return shapes;
    }

    /** Refreshes now, unless that is disabled or under way. */
    public void run() {
        if (!enabled || running) {
            return;
        }
        running = true;
        timer.cancel();
        requested = shapes();
        List<String> topics = requested.stream().map(Shape::topic).sorted().toList();
        source.metadata(
                topics,
                metadata -> {
                    failures = 0;
                    mirror.meters().refreshed(mirror.executor().elapsedMs());
                    refreshed.run();
                    schedule(requested.containsAll(shapes()) ? mirror.options().refreshIntervalMs() : 0);
                },
                failure -> {
                    mirror.meters().fetchError("METADATA");
                    schedule(RetryPolicy.backoffMs(
                            ++failures,
                            RETRY_INITIAL_MS,
                            RETRY_MAX_MS,
                            mirror.executor().jitter()));
                });
    }

    private void schedule(long delayMs) {
        running = false;
        timer = mirror.executor().after(delayMs, this::run);
    }
}
