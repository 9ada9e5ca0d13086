package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.Findings;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.OffsetFacts;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The screen of {@code describe} for one mirror, which must have its {@link MirrorDescription#health}. */
public final class MirrorScreen {
    private final MirrorDescription mirror;
    private final MirrorHealth health;
    private final MirrorSummary summary;
    private final List<TopicSummary> topics;
    private final boolean outage;

    public MirrorScreen(MirrorDescription mirror) {
        this.mirror = mirror;
        this.health = mirror.health();
        this.summary = new MirrorSummary(mirror);
        this.topics = TopicSummary.all(mirror);
        this.outage = health.source().is(StatusCode.SOURCE_UNREACHABLE) || health.isFrozen();
    }

    public boolean hasFailures() {
        return topics.stream().anyMatch(topic -> topic.partitionsIn(CopyState.FAILED) > 0);
    }

    public boolean hasFailedOver() {
        return summary.hasFailedOver();
    }

    /** Whether a failover would apply to a topic. */
    public boolean isMirroring() {
        return topics.stream().anyMatch(topic -> topic.role() != TopicSummary.Role.PUSHED && !topic.hasFailedOver());
    }

    /** Whether the source is gone, and a consistent failover is possible. */
    public boolean offersCut() {
        return outage && health.cut() != null && health.cut().isProven() && !Outage.lacksQuorum(health.notes());
    }

    /** @param ledgerCommand lists the mirror's entries of the loss ledger */
    public Answer answer(Screen screen, String ledgerCommand) {
        Answer answer = summary.answer(screen, !outage);
        LastCopies lastCopies = new LastCopies(mirror, topics);
        addRisk(answer, lastCopies.tailRecords());
        if (isMirroring()) {
            OffsetFacts.addAge(answer, health.offsetsAgeMs());
            // Group offsets do not wait for the output in a partition that is not copied.
            if (TopicSummary.mirrored(mirror).stream()
                    .anyMatch(
                            topic -> topic.partitionsIn(CopyState.FAILED) + topic.partitionsIn(CopyState.PAUSED) > 0)) {
                answer.findings().setMaySkip();
            }
            CutFacts.addStatus(answer, health.cut(), health.failover());
        }
        Map<String, FailoverLoss> lost = new LinkedHashMap<>();
        topics.stream()
                .filter(topic -> topic.role() == TopicSummary.Role.STOPPED && topic.hasFailedOver())
                .forEach(topic -> lost.put(topic.name(), topic.loss()));
        if (!lost.isEmpty() && isMirroring()) {
            // Beside the records at risk, the loss must not read as that of the whole mirror.
            answer.fact(
                    "Failed over",
                    TopicNotes.names(List.copyOf(lost.keySet())) + "; records lost then: "
                            + LossFacts.records(LossFacts.total(lost.values())));
        } else if (!lost.isEmpty()) {
            LossFacts.addLoss(answer, lost);
        }
        if (outage && !mirror.forwards().isEmpty()) {
            List<String> names =
                    mirror.forwards().stream().map(ForwardedTopic::topic).toList();
            answer.fact("Forwarding", "writes fail for " + TopicNotes.names(names));
        }
        // After a failover of all topics, the connection to the source is no concern.
        if (health.isFrozen() || (!health.isConnected() && !hasFailedOver())) {
            if (outage && !health.isFrozen()) {
                answer.verdict(Outage.verdict(health.source()));
            }
            answer.fact(
                    "Source",
                    Outage.cause(health.source(), screen.context().get().withMirror(mirror.mirror())));
        }
        if (Outage.lacksQuorum(health.notes())) {
            answer.verdict(Outage.NO_QUORUM);
        }
        addFindings(answer.findings());
        lastCopies.rank(answer.findings(), screen.context().get().withMirror(mirror.mirror()));
        MirrorRows.ledgerEntries(mirror)
                .ifPresent(text -> answer.findings().add("ledger", null, text + "; run `" + ledgerCommand + "`"));
        return answer;
    }

    private void addRisk(Answer answer, long tailRecords) {
        String tail = "those in " + Numbers.count(tailRecords) + (tailRecords == 1 ? " offset" : " offsets")
                + " of stopped topics";
        if (isMirroring()) {
            String mirrored =
                    LossFacts.atRisk(Outage.loss(mirror, !health.isConnected()), health.cut(), health.failover());
            answer.fact("Records at risk", tailRecords == 0 ? mirrored : tail + "; of mirrored topics: " + mirrored);
        } else if (tailRecords > 0) {
            answer.fact("Records at risk", tail + ", which only the source has");
        }
    }

    private boolean hasOwnCause(Notice notice) {
        return !outage || !Outage.explains(notice);
    }

    private void addFindings(Findings findings) {
        findings.setMirror(mirror.mirror());
        health.notes().stream()
                .filter(note -> note.is(StatusCode.STOP_PENDING))
                .forEach(note -> findings.add(null, note));
        for (TopicSummary topic : topics) {
            topic.failures().stream()
                    .filter(partition -> partition.error() != null)
                    .forEach(partition -> findings.addAbout(
                            topic.name() + "-" + partition.partition(), topic.name(), partition.error()));
            if (topic.role() == TopicSummary.Role.PUSHED) {
                topic.notices()
                        .forEach(note ->
                                findings.addAbout(topic.name() + "-" + note.partition(), topic.name(), note.notice()));
            }
        }
        findings.markAsReasons();
        Stream.concat(health.notes().stream(), health.held().stream())
                .filter(this::hasOwnCause)
                .forEach(notice -> findings.add(null, notice));
        if (health.cut() != null && isMirroring()) {
            health.cut().remarks().forEach(notice -> findings.add(null, notice));
        }
        if (!outage) {
            MirrorRows.oldEnds(mirror).ifPresent(text -> findings.add("lag", null, text));
            findings.setMinor("lag");
        }
        MirrorRows.leftOut(mirror).forEach(text -> findings.add(text, null, text));
        MirrorRows.drains(mirror).forEach(text -> findings.add(MirrorSync.DRAIN, null, text));
        mirror.syncs().forEach(sync -> addFindings(findings, sync));
        mirror.forwards().stream().sorted(ForwardedTopic.worstFirst()).forEach(topic -> topic.notes().stream()
                .filter(this::hasOwnCause)
                .forEach(notice -> Outage.addFinding(findings, topic.topic(), notice, outage)));
    }

    private void addFindings(Findings findings, MirrorSync sync) {
        String subject = "sync of " + sync.name();
        if (sync.name().equals(MirrorSync.HUNG_DISKS)) {
            findings.add(sync.name(), null, sync.errorMessage());
        } else if (sync.errorMessage() != null && !outage) {
            findings.add(subject, subject, MirrorRows.oneLine(sync.errorMessage()));
        }
        if (sync.details() != null) {
            Stream.concat(sync.details().differences().stream(), sync.details().warnings().stream())
                    .filter(notice -> hasOwnCause(notice) && !health.held().contains(notice))
                    .forEach(notice -> findings.addAbout(subject, null, notice));
        }
    }
}
