package io.kagami.broker.mirror.ledger;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.DamagedRange;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Joins the two places that know damage: a broker reports a range until it is repaired or in the ledger, and the ledger until it is
 * acknowledged. The brokers are asked first, so that a range which moves meanwhile is not missed. Thread-safe; nothing blocks.
 */
public final class KnownDamage {
    private static final int LISTED_MAX = 20;

    private final Cluster cluster;
    private final NodeCheck nodes;
    private final LedgerStore ledger;
    private final InstantSource clock;

    KnownDamage(Cluster cluster, NodeCheck nodes, LedgerStore ledger, InstantSource clock) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.ledger = ledger;
        this.clock = clock;
    }

    public CompletionStage<Void> record(Repairs.Damage lost) {
        return ledger.addLoss(
                entry(
                        lost,
                        null,
                        "the stored batches were damaged and no intact copy was found; "
                                + (OwnTopics.holdsState(lost.topic())
                                        ? "the state that they held, such as group offsets, may have an earlier value again"
                                        : "consumers and pushes stop there, and skip them once this entry is acknowledged")),
                lost.range().state() == DamagedRange.State.COPIED);
    }

    /** The topics with unacknowledged losses on a disk. An operator acknowledges whole topics, and one entry can stand for others. */
    public CompletionStage<Set<Uuid>> unacknowledged() {
        return ledger.openLosses(Wait.PATIENTLY)
                .thenApply(open -> open.stream()
                        .filter(entry -> entry.object() == null)
                        .map(LedgerEntry::topicId)
                        .collect(Collectors.toSet()));
    }

    /** Records the loss of offloaded batches once for each object, and completes with whether it is acknowledged. */
    public CompletionStage<Boolean> propose(Repairs.Damage lost, ObjectKey object) {
        return ledger.proposeLoss(
                entry(
                        lost,
                        object.path(),
                        "the bucket has lost the object " + object.path()
                                + " and no verifiable copy was found; consumers wait until it is restored, and skip these offsets if this entry is acknowledged first"));
    }

    private LedgerEntry entry(Repairs.Damage lost, String object, String summary) {
        ClusterImage image = cluster.image();
        DamagedRange range = lost.range();
        String action = summary
                + (range.affectedOffset() < range.startOffset()
                        ? "; the damage begins at offset " + range.startOffset()
                                + ", and transactions that may have ended in it count as aborted"
                        : "");
        return new LedgerEntry(
                clock.millis(),
                image.topic(lost.topicId()).map(TopicImage::mirror).orElse(""),
                lost.topic(),
                lost.topicId(),
                lost.partition(),
                LedgerEntry.Kind.DAMAGED,
                range.extent().startOffset(),
                range.extent().lastOffset(),
                0,
                -1,
                action,
                null,
                object);
    }

    /** The unacknowledged losses, or a warning that the ledger cannot be read. */
    public CompletionStage<List<MirrorFinding>> losses(Predicate<LedgerEntry> which) {
        return ledger.openLosses(Wait.BRIEFLY)
                .thenApply(losses -> findings(losses.stream().filter(which).toList()))
                .exceptionally(failure -> List.of(FindingKind.LEDGER.of(
                        Severity.WARNING,
                        StatusCode.LEDGER_UNREADABLE.of("reason", Texts.reason(Causes.of(failure))))));
    }

    /** The unacknowledged losses if this broker leads the ledger, so that one node reports each. */
    public List<LedgerEntry> ledLosses() {
        return ledger.ledLosses();
    }

    public static List<MirrorFinding> findings(List<LedgerEntry> losses) {
        List<MirrorFinding> findings = new ArrayList<>();
        losses.stream().limit(LISTED_MAX).forEach(loss -> findings.add(finding(loss)));
        if (losses.size() > LISTED_MAX) {
            findings.add(FindingKind.DAMAGE.of(
                    Severity.ERROR, StatusCode.FINDINGS_OMITTED.of("count", losses.size() - LISTED_MAX)));
        }
        return findings;
    }

    private static MirrorFinding finding(LedgerEntry loss) {
        return FindingKind.DAMAGE.of(
                Severity.ERROR,
                loss.topic(),
                (loss.object() != null ? StatusCode.OFFLOADED_OBJECT_LOST : StatusCode.DAMAGE_LOST)
                        .of("firstOffset", loss.firstOffset(), "lastOffset", loss.lastOffset())
                        .with("partition", loss.partition())
                        .with(Notice.SUBJECTS, loss.topic() + "-" + loss.partition()));
    }

    public CompletionStage<List<MirrorFinding>> ofInternalTopics() {
        return onBrokers()
                .thenCompose(pending -> losses(loss -> OwnTopics.holdsState(loss.topic()))
                        .thenApply(lost -> Stream.concat(
                                        pending.stream()
                                                .filter(found -> OwnTopics.holdsState(found.topic()))
                                                .limit(LISTED_MAX),
                                        lost.stream())
                                .toList()));
    }

    /** See {@link io.kagami.mirror.ports.LossLedger#damage}. */
    CompletionStage<Map<String, List<Notice>>> byTopic(Wait wait) {
        return onBrokers()
                .thenCompose(pending -> ledger.openLosses(wait)
                        .thenApply(lost -> Stream.concat(
                                        lost.stream()
                                                .filter(loss -> cluster.image()
                                                        .topic(loss.topicId())
                                                        .isPresent())
                                                .map(KnownDamage::finding),
                                        pending.stream())
                                .collect(Collectors.groupingBy(
                                        found -> OwnTopics.holdsState(found.topic()) ? "" : found.topic(),
                                        Collectors.mapping(MirrorFinding::notice, Collectors.toList())))));
    }

    private CompletionStage<List<MirrorFinding>> onBrokers() {
        return nodes.collect()
                .thenApply(responses -> responses.stream()
                        .flatMap(response -> response.report().findings().stream()
                                .filter(found ->
                                        found.kind().equals(FindingKind.DAMAGE.name()) && found.topic() != null)
                                .map(found -> NodeCheck.located(response.node(), found)))
                        .toList());
    }
}
