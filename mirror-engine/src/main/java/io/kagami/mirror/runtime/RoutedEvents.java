package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.status.LeaderEvents;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.mirror.status.PartitionStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes the events of this node's partitions to the coordinator. Used on the mirror's loop only. */
final class RoutedEvents implements LeaderEvents {
    private static final Logger LOG = LoggerFactory.getLogger(RoutedEvents.class);
    private static final long TIMEOUT_MS = 60_000;

    private final MirrorContext mirror;
    private final CoordinatorLink link;
    private final Supplier<Coordination> local;
    private final Runnable onMirroring;
    /** Hints in flight; an equal one is not sent meanwhile. */
    private final Set<List<String>> sending = new HashSet<>();

    /** @param local null unless this node is the coordinator */
    RoutedEvents(MirrorContext mirror, CoordinatorLink link, Supplier<Coordination> local, Runnable onMirroring) {
        this.mirror = mirror;
        this.link = link;
        this.local = local;
        this.onMirroring = onMirroring;
    }

    /** Null unless a running coordinator is on this loop. */
    private Coordination here() {
        Coordination current = local.get();
        return current != null && current.isRunning() ? current : null;
    }

    @Override
    public void mirroringStarted() {
        if (here() != null) {
            here().syncs().mirroring();
        } else {
            onMirroring.run();
            hint(List.of("mirroring"), MirrorPeer::mirroringStarted);
        }
    }

    @Override
    public void topicUnknown(String topic) {
        if (here() != null) {
            here().coordinator().onTopicUnknown(topic);
        } else {
            hint(List.of("unknown", topic), peer -> peer.topicUnknown(topic));
        }
    }

    @Override
    public void writable(String topic) {
        if (here() != null) {
            here().coordinator().onWritable(topic);
        } else {
            hint(List.of("writable", topic), peer -> peer.writable(topic));
        }
    }

    /** A lost hint only delays what the coordinator also does periodically. */
    private void hint(List<String> key, Function<MirrorPeer, CompletionStage<Void>> event) {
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

    @Override
    public void beforeWritable(
            PartitionStatus partition, long mirroredEnd, Runnable proceed, Consumer<Throwable> failed) {
        if (here() != null && mirror.leadership().singleNode()) {
            here().syncs().clampOffsets(partition, mirroredEnd, proceed);
        } else {
            mirror.onLoop(
                    link.call(TIMEOUT_MS, true, peer -> peer.beforeWritable(partition, mirroredEnd)),
                    done -> proceed.run(),
                    failed);
        }
    }
}
