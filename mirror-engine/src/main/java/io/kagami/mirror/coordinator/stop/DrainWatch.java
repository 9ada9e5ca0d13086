package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.stop.SourceGrowth.Growth;
import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds records that producers write to the source after a drain. It compares the source with the receipts, so it needs no durable state of its own.
 * A source that does not respond is expected after a migration, and leaves the last counts as they are. Used on the mirror's loop only.
 */
public final class DrainWatch {
    private static final long WATCH_MS = Duration.ofHours(24).toMillis();
    private static final long INTERVAL_MS = 15_000;

    private record Stop(String topic, long stopId) {
        static Stop of(Receipt receipt) {
            return new Stop(receipt.topic(), receipt.stopId());
        }
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Receipts receipts;
    private final Map<Stop, Long> written = new HashMap<>();

    public DrainWatch(MirrorContext mirror, SourceCluster source, Receipts receipts) {
        this.mirror = mirror;
        this.source = source;
        this.receipts = receipts;
    }

    /** Publishes the counts and schedules the next round. The timer ends with the coordinator's term. */
    public void schedule() {
        written.keySet().retainAll(watched().values().stream().map(Stop::of).collect(Collectors.toSet()));
        mirror.meters()
                .writtenAfterDrain(
                        written.values().stream().mapToLong(Long::longValue).sum());
        mirror.executor().after(INTERVAL_MS, this::measure);
    }

    private Map<LocalTopic, Receipt> watched() {
        Map<LocalTopic, Receipt> watched = new LinkedHashMap<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            Receipt receipt = receipts.of(topic);
            if (receipt != null
                    && receipt.drained()
                    && !mirror.hasPushed(topic.name())
                    && mirror.executor().nowMs() - receipt.stoppedAtMs() < WATCH_MS) {
                watched.put(topic, receipt);
            }
        }
        return watched;
    }

    /** While the source is unreachable, discovery does the retrying. */
    private void measure() {
        Map<LocalTopic, Receipt> watched = watched();
        if (watched.isEmpty() || !source.isReachable() || source.isWrongCluster()) {
            schedule();
            return;
        }
        source.metadata(
                watched.keySet().stream().map(LocalTopic::name).toList(),
                metadata -> SourceGrowth.read(source, watched, growth -> count(watched.values(), growth)),
                unreachable -> schedule());
    }

    private void count(Collection<Receipt> watched, Map<String, Growth> growth) {
        List<Receipt> grown = watched.stream()
                .filter(receipt -> growth.get(receipt.topic()).offsets() > 0)
                .toList();
        if (grown.isEmpty()) {
            schedule();
            return;
        }
        source.mirrors().positions(grown.stream().map(Receipt::topicId).toList(), mirrors -> {
            for (Receipt receipt : grown) {
                if (isMirroredBack(receipt, mirrors)) {
                    written.remove(Stop.of(receipt));
                } else {
                    written.merge(Stop.of(receipt), growth.get(receipt.topic()).offsets(), Math::max);
                }
            }
            schedule();
        });
    }

    /** The source also grows by a reverse mirror, and after a failback. */
    private boolean isMirroredBack(Receipt receipt, SourceMirrors.Response mirrors) {
        return source.mirrors().loop(receipt.topic()).isPresent()
                || receipt.partitions().stream().anyMatch(part -> mirrors.memory(receipt.topicId(), part.partition())
                        .stopped()
                        .filter(back -> back.endOffset() > part.lastMirroredOffset())
                        .isPresent());
    }

    /** Names the topics with the most records first. */
    public List<Notice> notes() {
        List<Stop> stops = watched().values().stream()
                .map(Stop::of)
                .filter(written::containsKey)
                .sorted(Comparator.comparingLong((Stop stop) -> -written.get(stop))
                        .thenComparing(Stop::topic))
                .toList();
        long records = stops.stream().mapToLong(written::get).sum();
        String topics = Texts.named(stops, stop -> stop.topic() + " (" + written.get(stop) + ")");
        return stops.isEmpty() ? List.of() : List.of(StatusCode.SOURCE_WRITTEN.of(records, topics));
    }
}
