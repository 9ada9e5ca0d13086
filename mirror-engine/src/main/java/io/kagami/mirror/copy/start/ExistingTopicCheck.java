package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.RejoinGate;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.Identity;
import io.kagami.mirror.status.TruncationPreview.Range;
import io.kagami.mirror.sync.acls.AclRounds;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Starts mirroring into an existing copy of the source's topic, if no record would be truncated or the command permits it. This is a preview:
 * alignment determines the actual truncation. Used on the mirror's loop only.
 */
public final class ExistingTopicCheck {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Previewer previewer;
    private final AclRounds acls;
    private final RejoinGate rejoin;
    private final ClusterMetadata.Topic topic;
    private final LocalTopic destination;
    private final Set<Flag> permits;

    /** See {@link PartitionLeaders#previewTruncation}. */
    public interface Previewer {
        CompletableFuture<TruncationPreview> preview(
                LocalTopic topic, Set<Flag> permits, List<KnownCommon.Memory> sourceMemory);
    }

    ExistingTopicCheck(
            MirrorContext mirror,
            SourceCluster source,
            Previewer previewer,
            AclRounds acls,
            RejoinGate rejoin,
            ClusterMetadata.Topic topic,
            LocalTopic destination,
            Set<Flag> permits) {
        this.mirror = mirror;
        this.source = source;
        this.previewer = previewer;
        this.acls = acls;
        this.rejoin = rejoin;
        this.topic = topic;
        this.destination = destination;
        this.permits = permits;
    }

    CompletableFuture<TopicResult> run() {
        if (!hasKnownId() && !mayHaveGainedId()) {
            return refuseId(null);
        }
        if (topic.partitions().size() < destination.partitions()) {
            Notice counts = StatusCode.PARTITIONS_REMOVED.of(
                    "source", topic.partitions().size(), "destination", destination.partitions());
            return completedFuture(TopicResult.of(topic.name(), Errors.INVALID_REQUEST, counts));
        }
        return source.mirrors().positions(List.of(destination.topicId())).thenCompose(response -> {
            Optional<Failure> loop = source.mirrors().loop(destination.name());
            if (!response.ok()) {
                return completedFuture(
                        new TopicResult(topic.name(), Errors.NETWORK_EXCEPTION.code(), response.failure()));
            } else if (loop.isPresent()) {
                return completedFuture(TopicResult.of(
                        topic.name(), Errors.INVALID_REQUEST, loop.get().cause()));
            } else if (permits.contains(Permit.RECOPY) && hasKnownId()) {
                return adopt(TruncationPreview.NOTHING); // a recopy permits truncating everything
            } else {
                List<KnownCommon.Memory> memory = IntStream.range(0, destination.partitions())
                        .mapToObj(partition -> response.memory(destination.topicId(), partition))
                        .toList();
                return previewer
                        .preview(destination, permits, memory)
                        .thenCompose(hasKnownId() ? this::decide : this::identify);
            }
        });
    }

    private boolean hadNoId() {
        return destination.sourceTopicId() == null
                || destination.sourceTopicId().equals(Uuid.ZERO_UUID);
    }

    private boolean hasKnownId() {
        return topic.topicId().equals(hadNoId() ? destination.topicId() : destination.sourceTopicId())
                || (topic.topicId().equals(Uuid.ZERO_UUID) && mirror.name().equals(destination.mirror()));
    }

    /** An upgrade of the source gives its topics IDs. Only the records tell such a topic from a recreated one. */
    private boolean mayHaveGainedId() {
        return hadNoId() && mirror.name().equals(destination.mirror());
    }

    private CompletableFuture<TopicResult> identify(TruncationPreview preview) {
        if (!preview.problems().isEmpty()) {
            return decide(preview);
        } else if (preview.identity() == Identity.OTHER) {
            return refuseId("it lacks the last mirrored records");
        } else if (preview.identity() == Identity.UNKNOWN) {
            return refuseId("no record shows that they are the same topic");
        } else {
            return decide(permits.contains(Permit.RECOPY) ? TruncationPreview.NOTHING : preview);
        }
    }

    /** @param reason null if the IDs alone decide */
    private CompletableFuture<TopicResult> refuseId(String reason) {
        TopicOrigins origins = new TopicOrigins(mirror.cluster(), source.pinned());
        // The remedy for a different ID deletes the topic, which another source's applications may be using.
        Notice cause = origins.isOtherSource(destination.mirror())
                ? StatusCode.TOPIC_NAME_TAKEN.of().with("origin", origins.describe(destination))
                : StatusCode.TOPIC_ID_DIFFERS
                        .of("id", destination.topicId(), "sourceId", topic.topicId())
                        .with("reason", reason);
        return completedFuture(TopicResult.of(topic.name(), Errors.INCONSISTENT_TOPIC_ID, cause));
    }

    /** Describes the total, then the first few partitions. */
    private static String describe(List<Range> all, String what) {
        long offsets = all.stream().mapToLong(each -> each.end() - each.from()).sum();
        List<String> each = all.stream()
                .sorted(Comparator.comparingInt(Range::partition))
                .map(Range::text)
                .toList();
        return offsets + " destination offsets in " + all.size() + (all.size() == 1 ? " partition " : " partitions ")
                + what + ": " + Texts.some(each);
    }

    private CompletableFuture<TopicResult> decide(TruncationPreview preview) {
        List<Notice> causes = new ArrayList<>();
        if (!preview.diverged().isEmpty()) {
            causes.add(StatusCode.START_WOULD_TRUNCATE.of(
                    "offsets", describe(preview.diverged(), "may not exist on the source")));
        }
        if (!preview.unrelated().isEmpty()) {
            causes.add(StatusCode.START_UNALIGNED.of(
                    "offsets", describe(preview.unrelated(), "have no alignment position")));
        }
        if (!preview.problems().isEmpty()) {
            causes.add(StatusCode.START_NOT_COMPARED.of("reason", String.join("; ", preview.problems())));
        }
        if (causes.isEmpty()) {
            return adopt(preview);
        } else {
            return completedFuture(TopicResult.of(topic.name(), Errors.INVALID_REQUEST, causes.toArray(Notice[]::new)));
        }
    }

    /** What a restore does to the records, or what a start leaves different. */
    private List<Notice> notices(TruncationPreview preview) {
        boolean restores = permits.contains(Mark.RESTORE);
        List<Notice> notices = new ArrayList<>();
        long offsets = preview.permitted().stream()
                .mapToLong(each -> each.end() - each.from())
                .sum();
        if (restores && offsets > 0) {
            List<String> ranges = preview.permitted().stream()
                    .sorted(Comparator.comparingInt(Range::partition))
                    .map(each -> "[" + each.from() + ", " + each.end() + ") of partition " + each.partition())
                    .toList();
            notices.add(StatusCode.RESTORE_TRUNCATES.of(
                    "offsets",
                    offsets,
                    "action",
                    mirror.config().salvage() ? "salvaged and truncated" : "truncated without salvage",
                    "ranges",
                    Texts.some(ranges)));
        }
        for (TruncationPreview.RecopyReason reason : TruncationPreview.RecopyReason.values()) {
            String partitions = Texts.some(preview.recopies().stream()
                    .filter(each -> each.reason() == reason)
                    .map(TruncationPreview.Recopy::partition)
                    .sorted()
                    .map(Object::toString)
                    .toList());
            if (!partitions.isEmpty() && reason == TruncationPreview.RecopyReason.HELD) {
                notices.add(StatusCode.RESTORE_SKIPS_RECOPY.of("partitions", partitions));
            } else if (!partitions.isEmpty() && reason == TruncationPreview.RecopyReason.REPLACED) {
                notices.add(StatusCode.RESTORE_MISSES_VALUES.of("partitions", partitions));
            } else if (!partitions.isEmpty() && reason == TruncationPreview.RecopyReason.LOST) {
                notices.add(StatusCode.RESTORE_MISSES_RECORDS.of("partitions", partitions));
            } else if (!partitions.isEmpty()) {
                notices.add(
                        restores
                                ? StatusCode.RESTORE_RECOPIES.of("partitions", partitions, "reason", reason.text())
                                : StatusCode.START_KEEPS_GAPS.of(
                                        "partitions",
                                        partitions,
                                        "reason",
                                        reason.text(),
                                        "mirror",
                                        mirror.name(),
                                        "topic",
                                        topic.name()));
            }
        }
        return notices;
    }

    private CompletableFuture<TopicResult> adopt(TruncationPreview preview) {
        List<Range> permitted = preview.permitted();
        Function<TopicResult, TopicResult> report = result -> TopicResults.plus(result, notices(preview));
        if (permits.contains(Permit.DRY_RUN)) {
            String loss = permits.contains(Permit.RECOPY)
                    ? "all its records would be truncated and copied again"
                    : permitted.isEmpty() ? "no record would be truncated" : describe(permitted, "would be truncated");
            return completedFuture(report.apply(
                    new TopicResult(topic.name(), (short) 0, "the existing topic would become read-only; " + loss)));
        }
        return Stages.branch(
                mirror.flow().resume(rejoin.pass(topic.name()).thenCompose(passed -> recordGaps(preview))),
                recorded -> acls.afterRound(List.of(topic.name()))
                        .thenCompose(synced -> TopicLock.startWith(synced, mirror, topic.name(), this::store))
                        .thenApply(report),
                failure -> completedFuture(TopicResults.failed(topic.name(), failure)));
    }

    /** This precedes the start, whose truncation removes the evidence. A restore copies these partitions again instead. */
    private CompletionStage<Void> recordGaps(TruncationPreview preview) {
        List<MirrorPartition> ids = mirror.partitionsOf(destination);
        return CompletableFuture.allOf(preview.recopies().stream()
                .filter(gap -> !permits.contains(Mark.RESTORE) || gap.reason().outlastsRestore())
                .map(gap -> ids.get(gap.partition())
                        .ledgerEntry(
                                mirror.executor().nowMs(),
                                LedgerEntry.Kind.COPY_SUSPECT,
                                gap.from(),
                                gap.end() - 1,
                                destination.desiredIndex(),
                                gap.reason() == TruncationPreview.RecopyReason.LOST ? 0 : -1,
                                (gap.reason().outlastsRestore()
                                                ? ""
                                                : "the topic was started without a recopy, although ")
                                        + gap.reason().text(),
                                null))
                .map(entry -> mirror.ledger().addFinding(entry).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<TopicResult> store() {
        if (mirror.cluster()
                .topic(topic.name())
                .filter(now -> now.desiredIndex() > destination.desiredIndex())
                .isPresent()) {
            return completedFuture(TopicResults.superseded(topic.name()));
        }
        return Stages.map(
                mirror.flow()
                        .on(mirror.cluster().adoptMirrorTopic(mirror.name(), topic.name(), topic.topicId(), permits)),
                adopted -> TopicResults.ok(topic.name()),
                failure -> TopicResults.failed(topic.name(), failure));
    }
}
