package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceSizes;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/** Finds the records that the target would delete under the configs of a handover. Used on the mirror's loop only. */
record HandoverRetention(PushPeers peers, Operation operation, PushedTopic topic) {
    private boolean isAccepted() {
        return operation.request().selection().permits().contains(Permit.ACCEPT_CONFIG);
    }

    Optional<Notice> obstacle() {
        List<String> shorter = peers.configs(topic).last().shorterRetention();
        boolean undo = operation.request().selection().permits().contains(Mark.UNDO);
        return acceptable()
                .filter(cause -> !isAccepted())
                .or(() -> PushResults.naming(
                                StatusCode.HANDOVER_DELETES, undo ? UndoTarget.conflicts(shorter) : shorter)
                        .findAny());
    }

    /** The obstacle that {@code --accept-config} overrides. */
    private Optional<Notice> acceptable() {

        DestinationConfigs local = peers.localConfigs(topic.name());
        if (local.value(TopicConfig.CLEANUP_POLICY_CONFIG).isEmpty()) {
            // The target would be left without a policy too.
            Optional<Notice> suspension = SourcePolicy.suspension(local);
            if (suspension.isPresent()) {
                return suspension;
            }
        }
        Map<String, String> destructive = peers.configs(topic).last().destructiveChanges();
        boolean hasHistory = topic.push().partitions().stream()
                .anyMatch(partition -> partition.origin().startOffset() > 0);
        // A hold has kept the replaced policy from running here, and nothing would keep it from running there.
        boolean revivesPolicy =
                SourcePolicy.isReplaced(local) && destructive.containsKey(TopicConfig.CLEANUP_POLICY_CONFIG);
        return (hasHistory || revivesPolicy) && !destructive.isEmpty()
                ? Optional.of(StatusCode.HANDOVER_SHORTENS_RETENTION.of("configs", TargetConfigs.describe(destructive)))
                : Optional.empty();
    }

    /** Counts what {@code --accept-config} lets the target remove. All of its offsets below this cluster's log count, because they are not read. */
    CompletableFuture<Optional<Notice>> removals(List<PushStatus> statuses) {
        if (!isAccepted() || acceptable().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        Map<MirrorPartition, Long> starts = new LinkedHashMap<>();
        statuses.forEach(status -> starts.put(status.id(), 0L));
        long older = statuses.stream()
                .map(PushStatus::description)
                .mapToLong(part -> Math.max(0, part.destinationStartOffset() - Math.max(0, part.sourceStartOffset())))
                .sum();
        return Stages.map(
                new PartitionLeaders(peers.mirror(), peers.nodes())
                        .countRemovals(starts, RetentionRules.cleaningValues(peers.localConfigs(topic.name()))),
                count -> Optional.of(StatusCode.ACCEPT_REMOVES_AT_MOST.of("records", older + count.records())),
                failure -> Optional.of(StatusCode.ACCEPT_NOT_COUNTED.of("reason", Texts.reason(failure))));
    }

    /** Fails if its markers take a partition above its size limit on the target, or overfill a segment. */
    CompletableFuture<Void> checkSizes() {
        FinalConfigs last = peers.configs(topic).last();
        OptionalLong limit = last.sizeLimit();
        List<MirrorPartition> inflated = limit.isEmpty() || isAccepted()
                ? List.of()
                : topic.partitions().stream()
                        .filter(id -> traces(id).inflate(limit.getAsLong()) || hasUncountedMarkers(id))
                        .toList();
        // The plan has seen only the start of a bounded log.
        List<MirrorPartition> crowded = topic.partitions().stream()
                .filter(id -> peers.mirror().policy().copy().boundsLogs()
                        && topic.push().target().sealBytes() > 0
                        && last.isCompacted()
                        && traces(id).inflate(last.segmentBytes()))
                .toList();
        if (inflated.isEmpty() && crowded.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return SourceSizes.ofPartitions(peers.client().cluster(), topic.name()).thenAccept(sizes -> {
            for (MirrorPartition id : topic.partitions()) {
                long bytes = sizes.getOrDefault(new TopicPartition(id.topic(), id.partition()), 0L);
                if (inflated.contains(id) && bytes > limit.getAsLong()) {
                    throw new Halt(StatusCode.PUSH_EXCEEDS_RETENTION.of(
                            "partition", id.partition(), "bytes", bytes, "limit", limit.getAsLong()));
                } else if (crowded.contains(id)) {
                    traces(id)
                            .overflow(id.partition(), bytes, last.segmentBytes())
                            .ifPresent(cause -> {
                                throw new Halt(cause);
                            });
                }
            }
        });
    }

    private Traces traces(MirrorPartition id) {
        return topic.push().partitions().get(id.partition()).traces();
    }

    /** A push without fillers writes a marker for each compacted record, and has not counted those from before format 11. */
    private boolean hasUncountedMarkers(MirrorPartition id) {
        return !traces(id).continued()
                && topic.push().target().sealBytes() == 0
                && peers.mirror().compacted(topic.name());
    }
}
