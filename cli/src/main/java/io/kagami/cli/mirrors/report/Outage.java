package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.Findings;
import io.kagami.cli.view.LossFacts;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What follows from a source that does not respond. A screen names the outage once, and omits these consequences. */
public final class Outage {
    private static final List<StatusCode> CONSEQUENCES = List.of(
            StatusCode.SOURCE_UNREACHABLE,
            StatusCode.CLUSTER_FROZEN,
            StatusCode.SOURCE_TIMED_OUT,
            StatusCode.TOPICS_UNREADABLE,
            StatusCode.BROKER_UNREACHABLE,
            StatusCode.BROKER_NOT_RESPONDING,
            StatusCode.STALL_SOURCE_UNREACHABLE,
            StatusCode.LAG_UNKNOWN,
            StatusCode.CUT_OLD,
            StatusCode.SYNC_FAILED,
            StatusCode.OFFSETS_OUTDATED,
            StatusCode.SOURCE_GROUPS_UNKNOWN,
            StatusCode.FORWARD_UNAVAILABLE,
            StatusCode.DRAIN_BLOCKED);

    /** The verdict if the destination has an outage of its own. */
    public static final String NO_QUORUM = "Kagami's metadata quorum has no leader, so no topic can fail over now.";

    private Outage() {}

    public static boolean lacksQuorum(List<Notice> notices) {
        return notices.stream().anyMatch(notice -> notice.is(StatusCode.QUORUM_UNAVAILABLE));
    }

    public static boolean explains(Notice notice) {
        return CONSEQUENCES.stream().anyMatch(notice::is);
    }

    /** Adds a topic's notice. During an outage no drain can finish, so the advice about one is replaced. */
    public static void addFinding(Findings findings, String topic, Notice notice, boolean outage) {
        if (outage && (notice.is(StatusCode.DIRECT_WRITERS) || notice.is(StatusCode.TRANSACTIONAL_WRITERS))) {
            findings.add(
                    notice.code(),
                    topic,
                    notice.cause() + ". After a failover, restart them with this cluster as bootstrap.servers");
        } else {
            findings.add(topic, notice);
        }
    }

    /** The sentence for a frozen cluster, or for a notice with the optional value {@code since}. */
    public static String verdict(Notice source) {
        if (source.is(StatusCode.CLUSTER_FROZEN) || source.is(StatusCode.FROZEN_FAILOVER)) {
            return "This cluster is frozen at " + source.values().get("point") + ".";
        }
        String since = source.values().get("since");
        return since == null ? "The source cannot be read." : "The source has been unreachable since " + since + ".";
    }

    /** The reason and the remedy, without what {@link #verdict} says. */
    public static String cause(Notice source, CommandContext context) {
        return source.is(StatusCode.SOURCE_UNREACHABLE)
                ? Printable.text(Stream.of("reason", "advice")
                        .map(source.values()::get)
                        .filter(text -> text != null && !text.isEmpty())
                        .collect(Collectors.joining(". ")))
                : Printable.text(source.text(context));
    }

    /** What a failover of the mirrored topics would lose. A recent measurement is not exact once the source is gone. */
    public static FailoverLoss loss(MirrorDescription mirror, boolean outage) {
        FailoverLoss loss = LossFacts.total(TopicSummary.mirrored(mirror).stream()
                .filter(topic -> !topic.hasFailedOver())
                .map(TopicSummary::loss)
                .toList());
        FailoverLoss known = new FailoverLoss(-1, false, loss.records(), loss.exact() && !outage, loss.windowMs(), 0);
        return mirror.health() == null ? known : mirror.health().atRisk(known);
    }
}
