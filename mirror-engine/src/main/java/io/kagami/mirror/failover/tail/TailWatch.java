package io.kagami.mirror.failover.tail;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.Findings;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the tails in describe, the check and the metrics. A source that does not respond is expected after a stop, and leaves the last counts as
 * they are. Used on the mirror's loop only.
 */
public final class TailWatch {
    private static final Logger LOG = LoggerFactory.getLogger(TailWatch.class);
    private static final long RECENT_DRAIN_MS = Duration.ofHours(24).toMillis();
    private static final long INTERVAL_MS = 15_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Tails tails;

    public TailWatch(MirrorContext mirror, SourceCluster source, Tails tails) {
        this.mirror = mirror;
        this.source = source;
        this.tails = tails;
    }

    /** The rounds end with the coordinator's term. */
    public void begin() {
        scheduleAfter(tails.stored().load());
    }

    private void scheduleAfter(CompletableFuture<?> round) {
        mirror.whenDone(round, done -> schedule(), failure -> {
            LOG.atInfo()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot compare the stopped topics with the source; retrying");
            schedule();
        });
    }

    private void schedule() {
        publish();
        mirror.executor().after(INTERVAL_MS, this::round);
    }

    /** While the source is unreachable, discovery does the retrying. */
    private void round() {
        Set<Uuid> stopped = stopped().map(LocalTopic::topicId).collect(Collectors.toSet());
        tails.removeIf(id -> !stopped.contains(id));
        scheduleAfter(tails.stored()
                .load()
                .thenCompose(loaded -> tails.measure(
                        source.isReachable() && !source.isWrongCluster()
                                ? watched().toList()
                                : List.of(),
                        false))
                .thenCompose(readings -> tails.stored().flush()));
    }

    public void publish() {
        mirror.meters()
                .sourceTail(
                        watched().mapToLong(tails::unsaved).sum(),
                        watched()
                                .filter(this::isRecentDrain)
                                .mapToLong(tails::unsaved)
                                .sum());
    }

    private Stream<LocalTopic> stopped() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isStopped());
    }

    /** With {@code topics.exclude}, the operator says that a topic's source no longer matters. */
    private Stream<LocalTopic> watched() {
        return stopped()
                .filter(topic -> !topic.role().isPushedBy(mirror.name())
                        && !topic.role().lastStop().isUndo())
                .filter(topic ->
                        isRecentDrain(topic) || mirror.config().exclude().excludedBy(topic.name()) == null);
    }

    private boolean isRecentDrain(LocalTopic topic) {
        Receipt receipt = tails.receipt(topic);
        return receipt != null
                && receipt.drained()
                && mirror.executor().nowMs() - receipt.stoppedAtMs() < RECENT_DRAIN_MS;
    }

    public List<Notice> notes() {
        return Stream.concat(
                        note(StatusCode.SOURCE_WRITTEN, watched().filter(this::isRecentDrain)),
                        note(StatusCode.SOURCE_TAIL, watched().filter(topic -> !isRecentDrain(topic))))
                .toList();
    }

    /** Names the topics with the most records first. */
    private Stream<Notice> note(StatusCode code, Stream<LocalTopic> topics) {
        List<Map.Entry<String, Long>> counts = topics.map(topic -> Map.entry(topic.name(), tails.unsaved(topic)))
                .filter(count -> count.getValue() > 0)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry::getKey))
                .toList();
        return counts.isEmpty()
                ? Stream.empty()
                : Stream.of(code.of(
                        "records",
                        counts.stream().mapToLong(Map.Entry::getValue).sum(),
                        "topics",
                        Texts.named(counts, count -> count.getKey() + " (" + count.getValue() + ")")));
    }

    /** Measures these stopped topics now, and completes with the names of those for which that has succeeded. */
    public CompletableFuture<Set<String>> compare(List<LocalTopic> topics) {
        return tails.measure(topics, false)
                .thenApply(readings -> readings.keySet().stream()
                        .filter(name -> readings.get(name).stream()
                                .allMatch(reading -> reading.unknown() == null
                                        && !tails.comparer().isPending(reading)))
                        .collect(Collectors.toSet()));
    }

    /** A tail that the receipt already counts as lost is only a warning. */
    public List<MirrorFinding> findings(List<LocalTopic> topics, Set<String> compared) {
        Findings errors = new Findings();
        Findings warnings = new Findings();
        for (LocalTopic topic : topics) {
            long unsaved = tails.unsaved(topic);
            String counted = topic.name() + " (" + unsaved + " behind)";
            if (unsaved > knownLoss(topic)) {
                errors.add(StatusCode.STOPPED_SOURCE_GROWS.of(), counted);
            } else if (unsaved > 0) {
                warnings.add(StatusCode.STOPPED_LOSS_ON_SOURCE.of(), counted);
            } else if (compared.contains(topic.name())) {
                warnings.add(StatusCode.TOPICS_STOPPED.of(), topic.name());
            }
            if (!compared.contains(topic.name())) {
                warnings.add(StatusCode.STOPPED_NOT_COMPARED.of(), topic.name());
            }
        }
        List<MirrorFinding> findings = new ArrayList<>(errors.as(Severity.ERROR, FindingKind.STOPPED));
        findings.addAll(warnings.as(Severity.WARNING, FindingKind.STOPPED));
        return findings;
    }

    /** The offsets that the receipt counts as lost, less those that have been saved. */
    private long knownLoss(LocalTopic topic) {
        Map<Integer, Tail> measured = tails.current(topic);
        return Stream.ofNullable(tails.receipt(topic))
                .flatMap(receipt -> receipt.partitions().stream())
                .filter(stop -> measured.containsKey(stop.partition()))
                .mapToLong(stop -> knownLoss(stop, measured.get(stop.partition())))
                .sum();
    }

    private static long knownLoss(PartitionReceipt stop, Tail tail) {
        return tail.pushId() > 0
                ? 0
                : Math.max(0, stop.recordsBehind() - Math.max(0, tail.savedOffset() - stop.lastMirroredOffset()));
    }
}
