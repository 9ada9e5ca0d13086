package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the ledger's defects of a mirror's topics, and withdraws the findings that retention has removed. Used on the mirror's loop only. */
public final class Defects {
    private static final Logger LOG = LoggerFactory.getLogger(Defects.class);
    private static final long REVIEW_MS = 60_000;
    private static final int DAMAGED_RANGES_MAX = 20;

    /** By topic. */
    private final Map<String, List<LedgerEntry>> entries;

    /** See {@link LossLedger#damage}. */
    private final Map<String, List<Notice>> damage;

    public static final Defects NONE = new Defects(List.of());

    private Defects(List<LedgerEntry> entries) {
        this(entries.stream().collect(Collectors.groupingBy(LedgerEntry::topic)), Map.of());
    }

    private Defects(Map<String, List<LedgerEntry>> entries, Map<String, List<Notice>> damage) {
        this.entries = entries;
        this.damage = damage;
    }

    /** For a failover, which also names damaged replicas. */
    static CompletionStage<Defects> readWithDamage(MirrorContext mirror, Collection<LocalTopic> topics, Wait wait) {
        return read(mirror, topics, wait)
                .thenCombine(mirror.ledger().damage(wait), (defects, damage) -> new Defects(defects.entries, damage));
    }

    public static CompletionStage<Defects> read(MirrorContext mirror, Collection<LocalTopic> topics, Wait wait) {
        return mirror.ledger()
                .defects(topics.stream().map(LocalTopic::topicId).toList(), wait)
                .thenApply(Defects::new);
    }

    /** What fails the topic's check. A quarantine does not, because the operator has asked for it. */
    public List<Notice> findings(String topic, StatusSnapshot statuses) {
        return notices(topic, statuses, entry -> entry.isFinding() || entry.kind() == LedgerEntry.Kind.COMPACTION_GAP);
    }

    /** What a failover of the topic names. */
    List<Notice> differences(String topic, StatusSnapshot statuses) {
        Stream<Notice> damaged = Stream.of(topic, "")
                .flatMap(name -> damage.getOrDefault(name, List.of()).stream().limit(DAMAGED_RANGES_MAX));
        return Stream.concat(notices(topic, statuses, entry -> true).stream(), damaged)
                .toList();
    }

    private List<Notice> notices(String topic, StatusSnapshot statuses, Predicate<LedgerEntry> which) {
        Findings merged = new Findings();
        entries.getOrDefault(topic, List.of()).stream()
                .filter(entry -> which.test(entry) && !isGone(entry, statuses))
                .forEach(entry -> merged.add(
                        StatusCode.COPY_DEFECT.of(
                                "kind", entry.kind(), "partitions", "", "mirror", entry.mirror(), "topic", topic),
                        entry.partition() + " (offsets " + entry.firstOffset() + " to " + entry.lastOffset() + ")"));
        return merged.notices("partitions");
    }

    private static boolean isGone(LedgerEntry entry, StatusSnapshot statuses) {
        List<PartitionStatus> parts = statuses.of(entry.topic());
        if (entry.partition() >= parts.size()
                || parts.get(entry.partition()).log().isEmpty()) {
            return false;
        }
        PartitionStatus part = parts.get(entry.partition());
        if (entry.kind() == LedgerEntry.Kind.COMPACTION_GAP) {
            return part.details().stream().noneMatch(notice -> notice.is(StatusCode.COMPACTION_GAP));
        }
        // Records that a drill has deleted are missing for as long as the source has them.
        return part.log().get().startOffset() > entry.lastOffset()
                && (entry.kind() != LedgerEntry.Kind.COPY_SUSPECT
                        || (!entry.isIrreparable() && part.fetch().sourceStart() > entry.lastOffset()));
    }

    /** Repeats until the coordinator's term ends. */
    public static void review(MirrorContext mirror, PartitionLeaders leaders) {

        mirror.executor().after(REVIEW_MS, () -> {
            review(mirror, leaders);
            mirror.whenDone(
                    mirror.flow()
                            .on(read(mirror, mirror.cluster().topicsOf(mirror.name()), Wait.PATIENTLY))
                            .thenCompose(defects -> leaders.statuses(defects.entries.keySet())
                                    .thenCompose(statuses -> defects.withdrawExpired(mirror.ledger(), statuses))),
                    done -> {},
                    failure -> LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot review the findings in the ledger; retrying"));
        });
    }

    private CompletionStage<Void> withdrawExpired(LossLedger ledger, StatusSnapshot statuses) {
        return CompletableFuture.allOf(entries.values().stream()
                .flatMap(List::stream)
                .filter(entry -> entry.isFinding() && isGone(entry, statuses))
                .map(entry -> ledger.repaired(
                                entry.topicId(), entry.partition(), entry::equals, "retention has deleted them")
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }
}
