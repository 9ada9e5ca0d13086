package io.kagami.mirror.peer;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.status.PartitionStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes the events of this node's partitions to the coordinator's {@link CoordinatorCalls}. Used on the mirror's loop only. */
public final class LeaderEvents {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderEvents.class);
    private static final long TIMEOUT_MS = 60_000;

    private final MirrorContext mirror;
    private final CoordinatorLink link;
    private final Runnable onMirroring;
    /** Hints in flight; an equal one is not sent meanwhile. */
    private final Set<List<String>> sending = new HashSet<>();

    public LeaderEvents(MirrorContext mirror, CoordinatorLink link, Runnable onMirroring) {
        this.mirror = mirror;
        this.link = link;
        this.onMirroring = onMirroring;
    }

    public void mirroringStarted() {
        onMirroring.run();
        hint(List.of("mirroring"), CoordinatorCalls::mirroringStarted);
    }

    public void topicUnknown(String topic) {
        hint(List.of("unknown", topic), coordinator -> coordinator.topicUnknown(topic));
    }

    public void writable(String topic) {
        hint(List.of("writable", topic), coordinator -> coordinator.writable(topic));
    }

    /** A lost hint only delays what the coordinator also does periodically. */
    private void hint(List<String> key, Function<CoordinatorCalls, CompletionStage<Void>> event) {
        if (sending.add(key)) {
            mirror.onLoop(link.call(TIMEOUT_MS, true, event), done -> sending.remove(key), failure -> {
                sending.remove(key);
                LOG.atDebug()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("An event did not reach the coordinator");
            });
        }
    }

    public void beforeWritable(
            PartitionStatus partition, long mirroredEnd, Runnable proceed, Consumer<Throwable> failed) {
        mirror.onLoop(
                link.call(TIMEOUT_MS, true, coordinator -> coordinator.beforeWritable(partition, mirroredEnd)),
                done -> proceed.run(),
                failed);
    }
}
