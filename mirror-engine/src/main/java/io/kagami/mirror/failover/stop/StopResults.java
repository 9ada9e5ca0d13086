package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.forward.coordinator.ForwardReport;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Adds the outcome of a drain or a recorded stop to the command's response. Used on the mirror's loop only. */
record StopResults(MirrorContext mirror, Receipts receipts, PendingStop stop) {
    void addDrain(DrainRun.Result result) {
        long seconds = stop.request().timeoutMs() / 1000;
        result.refused().keySet().forEach(topic -> stop.add(notDrained(topic, seconds, result)));
        stop.warnOfUnmirrored(result.sourceTopics());
        ForwardReport.unconfirmed(result.forwards(), result.drained()).forEach(stop.operation()::warn);
        if (mirror.policy().drain().stopsTopics()) {
            result.drained()
                    .forEach(topic -> deletedEarlier(topic, result.statuses()).ifPresent(stop::warn));
        }
        String losses = mirror.ledger().countAll(mirror.name()).entrySet().stream()
                .map(kind -> kind.getValue() + " " + kind.getKey())
                .collect(Collectors.joining(", "));
        if (!result.drained().isEmpty() && !losses.isEmpty()) {
            stop.warn("a drain does not undo earlier losses; across all topics of this mirror, the ledger has entries ("
                    + losses + "); see " + CommandText.of("kagami ledger --mirror {mirror}", mirror.name()));
        }
    }

    private TopicResult notDrained(String topic, long seconds, DrainRun.Result result) {
        List<Notice> obstacles = result.refused().get(topic);
        Notice reason = StatusCode.NOT_DRAINED.of(
                "seconds",
                seconds,
                "reason",
                Reason.of(
                        context -> DrainRounds.describe(obstacles).in(context) + fullDisks(topic, result.statuses())));
        // The other causes name the applications. The message keeps them for clients that read no causes.
        List<Notice> causes =
                new ArrayList<>(List.of(result.isInUse(topic) ? reason.with("reason", DrainRounds.IN_USE) : reason));
        causes.addAll(result.unmoved(topic));
        for (Notice obstacle : result.isInUse(topic) ? List.<Notice>of() : obstacles) {
            if (causes.stream().noneMatch(cause -> cause.code().equals(obstacle.code()))) {
                causes.add(obstacle);
            }
        }
        return new TopicResult(topic, Errors.REQUEST_TIMED_OUT.code(), reason.text(), causes);
    }

    private String fullDisks(String topic, StatusSnapshot statuses) {
        return mirror.cluster()
                .fullDisks()
                .filter(disks -> statuses.of(topic).stream()
                        .anyMatch(part -> mirror.cluster().lacksSpace(part.id())))
                .map(disks -> "; " + disks + ". Unlike a drain, a failover needs no space")
                .orElse("");
    }

    /** A warning if the destination's retention has deleted records that the source still had at the last fetch. */
    private static Optional<String> deletedEarlier(String topic, StatusSnapshot statuses) {
        List<String> ranges = new ArrayList<>();
        for (PartitionStatus part : statuses.of(topic)) {
            part.log()
                    .filter(at -> part.fetch().sourceStart() >= 0
                            && at.startOffset() > part.fetch().sourceStart())
                    .ifPresent(at -> ranges.add("[" + part.fetch().sourceStart() + ", " + at.startOffset()
                            + ") of partition " + part.id().partition()));
        }
        return ranges.isEmpty()
                ? Optional.empty()
                : Optional.of("topic " + topic + " starts later than on the source; it lacks the offsets "
                        + Texts.some(ranges));
    }

    /** @param statuses of the topics that have no receipt */
    void addStop(Set<String> topics, StatusSnapshot statuses) {
        if (stop.options().isConsistent()) {
            reportCut(stop.operation(), topics);
        }
        topics.forEach(topic -> stop.add(result(topic, stop.operation(), statuses)));
    }

    /** A receipt is written only after all partitions are writable. */
    boolean isFinished(String name) {
        return mirror.cluster()
                .topic(name)
                .map(topic -> receipts.of(topic) != null)
                .orElse(true);
    }

    /** Only the receipts show whether a consistent failover has reached its cut. */
    private void reportCut(Operation operation, Set<String> topics) {
        List<Receipt> written = topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .map(receipts::of)
                .filter(Objects::nonNull)
                .toList();
        List<Receipt.Cut> reached =
                written.stream().map(Receipt::cut).filter(Objects::nonNull).toList();
        if (written.stream().anyMatch(Receipt::cutMissed)) {
            operation.warn(StatusCode.CUT_MISSED.of());
        } else if (topics.stream().allMatch(this::isFinished) && !reached.isEmpty()) {
            long ageMs = reached.stream().mapToLong(Receipt.Cut::ageMs).max().orElseThrow();
            operation.inform(StatusCode.CUT_REACHED
                    .of("age", LossText.durationRoundedUp(ageMs))
                    .with("ageMs", ageMs));
            if (reached.stream().anyMatch(Receipt.Cut::counted)) {
                operation.warn(StatusCode.CUT_COUNTED.of());
            }
        }
    }

    private TopicResult result(String name, Operation operation, StatusSnapshot statuses) {
        Optional<LocalTopic> topic = mirror.cluster().topic(name);
        Receipt receipt = topic.map(receipts::of).orElse(null);
        if (receipt != null) {
            if (stop.expectsGap(topic.get())
                    && receipt.partitions().stream().anyMatch(row -> row.offsetGap() == null)) {
                return TopicResults.invalidState(name, StatusCode.OFFSET_GAP_MISSED.of());
            }
            RegistryNotices.in(receipt).ifPresent(operation::warn);
            String line = ReceiptText.line(receipt);
            if (operation.precedes(topic.get())) {
                return new TopicResult(name, (short) 0, line, List.of(), FailoverLosses.of(receipt));
            }
            Notice earlier = StatusCode.ALREADY_STOPPED.of(
                    "time",
                    Instant.ofEpochMilli(receipt.stoppedAtMs()).truncatedTo(ChronoUnit.SECONDS),
                    "receipt",
                    line);
            return new TopicResult(name, (short) 0, earlier.text(), List.of(earlier), FailoverLosses.of(receipt));
        }
        if (topic.isEmpty()) {
            return TopicResults.ok(name);
        }
        return TopicResult.of(name, Errors.REQUEST_TIMED_OUT, waitingFor(statuses.of(name).stream()));
    }

    /** Why the topics of these partitions have no receipt yet. */
    Notice waitingFor(Stream<PartitionStatus> parts) {
        return StopRules.waitingFor(parts)
                .orElseGet(StatusCode.RECEIPT_PENDING::of)
                .with("disks", mirror.cluster().fullDisks().orElse(null))
                .with("quorum", mirror.cluster().quorumProblem().orElse(null));
    }
}
