package io.kagami.broker.monitoring.status;

import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import io.kagami.protocol.status.TopicSummary;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The first lines of a mirror on the page: what a failover would lose, or has lost.
 *
 * @param command shows the details
 */
record LossSummary(String headline, String detail, Severity severity, String command) {
    /** One summary each for the mirrored topics, their consistent cut and the topics that have failed over, if there are any. */
    static List<LossSummary> of(MirrorDescription mirror, List<TopicSummary> topics) {
        Map<Boolean, List<TopicSummary>> stopped =
                topics.stream().collect(Collectors.partitioningBy(TopicSummary::hasFailedOver));
        List<LossSummary> summaries = new ArrayList<>();
        if (!stopped.get(false).isEmpty()) {
            summaries.add(beforeFailover(mirror, stopped.get(false)));
            if (mirror.health().cut() != null) {
                summaries.add(cut(mirror, mirror.health().cut()));
            }
        }
        if (!stopped.get(true).isEmpty()) {
            summaries.add(afterFailover(mirror, stopped.get(true)));
        }
        return summaries;
    }

    private static FailoverLoss total(List<TopicSummary> topics) {
        return topics.stream()
                .map(TopicSummary::loss)
                .reduce(FailoverLoss::plus)
                .orElseThrow();
    }

    private static LossSummary beforeFailover(MirrorDescription mirror, List<TopicSummary> topics) {
        FailoverLoss loss = total(topics);
        StoredFailover stored = mirror.health().failover();
        Long ageMs = mirror.health().offsetsAgeMs();
        String offsets = ageMs == null
                ? ""
                : ageMs < 0
                        ? " The age of the group offsets is unknown."
                        : " Group offsets are up to " + Figures.durationRoundedUp(ageMs) + " old.";
        return new LossSummary(
                "A failover now would lose " + LossText.amount(mirror.health().atRisk(loss)),
                "This covers " + Figures.counted(topics.size(), "mirrored topic") + "." + evidence(loss, "ago")
                        + offsets + (stored == null ? "" : " The stored choice is " + stored.text() + "."),
                loss.exact() ? (loss.records() == 0 ? Severity.OK : Severity.INACTIVE) : Severity.WARNING,
                CommandText.of("kagami mirrors check {mirror}", mirror.mirror()));
    }

    private static LossSummary cut(MirrorDescription mirror, CutStatus cut) {
        boolean chosen = StoredFailover.usesCut(mirror.health().failover());
        String command = CommandText.of(
                chosen
                        ? "kagami mirrors failover {mirror} --topics all --dry-run"
                        : "kagami mirrors failover {mirror} --topics all --consistent --dry-run",
                mirror.mirror());
        if (!cut.isProven()) {
            return new LossSummary(
                    "There is no consistent cut",
                    StoredFailover.isConsistent(mirror.health().failover())
                            ? "The stored failover would be refused. One with --covered-offsets could tear or repeat transactions."
                            : "A failover could tear or repeat transactions.",
                    Severity.WARNING,
                    command);
        }
        return new LossSummary(
                "The consistent cut is " + cut.age() + " old",
                (chosen ? "The" : "A consistent")
                        + " failover goes back to it, and drops later transactions whole."
                        + (cut.counted()
                                ? " Note that " + StatusCode.CUT_COUNTED.of().cause() + "."
                                : ""),
                cut.notes().isEmpty() && mirror.health().isConnected() ? Severity.OK : Severity.WARNING,
                command);
    }

    private static LossSummary afterFailover(MirrorDescription mirror, List<TopicSummary> topics) {
        String command = CommandText.of("kagami mirrors receipt {mirror}", mirror.mirror());
        String count = Figures.counted(topics.size(), "topic");
        long firstMs = topics.stream()
                .mapToLong(topic -> topic.loss().stoppedAtMs())
                .min()
                .orElseThrow();
        if (firstMs < 0) {
            return new LossSummary(
                    "The loss of the failover is not known yet",
                    count + " failed over, and not all receipts are available.",
                    Severity.WARNING,
                    command);
        }
        FailoverLoss loss = total(topics);
        Instant first = Instant.ofEpochSecond(firstMs / 1000);
        Instant last = Instant.ofEpochSecond(loss.stoppedAtMs() / 1000);
        boolean written = mirror.health().notes().stream().anyMatch(note -> note.is(StatusCode.SOURCE_WRITTEN));
        boolean tail = mirror.health().notes().stream().anyMatch(note -> note.is(StatusCode.SOURCE_TAIL));
        return new LossSummary(
                (loss.drained() ? "The drain lost " : "The failover lost ")
                        + LossText.amount(loss)
                        + (written
                                ? ", but the source has received more since"
                                : tail ? "; the source has records to salvage" : ""),
                count + " failed over " + (first.equals(last) ? "at " : "between " + first + " and ") + last + "."
                        + (loss.drained() && loss.exact()
                                ? ""
                                : evidence(
                                                loss,
                                                first.equals(last)
                                                        ? "before the failover"
                                                        : "or less before each topic's failover")
                                        + " Later writes to the source are not counted.")
                        + (loss.aborted() == 0 ? "" : " Open transactions were aborted."),
                loss.exact() && loss.records() == 0 && loss.aborted() == 0 && !written && !tail
                        ? Severity.OK
                        : Severity.WARNING,
                command);
    }

    private static String evidence(FailoverLoss loss, String relativeTo) {
        String caughtUp = loss.windowMs() < 0
                ? " Some partitions have not caught up since their leader started."
                : " The destination last had every record " + Figures.durationRoundedUp(loss.windowMs()) + " "
                        + relativeTo + ".";
        return loss.exact() || loss.records() == 0
                ? caughtUp
                : caughtUp + " It lacks at least " + Figures.counted(loss.records(), "offset") + ".";
    }
}
