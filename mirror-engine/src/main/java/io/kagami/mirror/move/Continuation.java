package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Resumption;
import io.kagami.mirror.move.StoredMove.Retention;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.mirror.source.TargetClient;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Copies a topic to the cluster that its writers have left, from the offsets at which they left it. That is the way back of {@code --roll-back} and
 * {@code --two-way}, and the way forward after a rollback. The target's topic is the original and may have readers, so it gets only markers, and loses only
 * what its own retention would delete.
 */
record Continuation(MoveContext move) {
    private static final List<AclOperation> TOPIC_RIGHTS = List.of(
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS,
            AclOperation.DELETE);

    /** The rest of a tombstone's life is left to the copy. */
    private static final double TOMBSTONE_SHARE = 0.9;

    /**
     * What a cluster lacks before a move can write to its topics. It only reads.
     *
     * @param markers whether it must take them. Otherwise the plan of each topic finds out if that is needed.
     */
    static List<String> needs(Side side, List<String> topics, boolean markers) {
        if (!side.supports(ApiKeys.DESCRIBE_PRODUCERS) || !side.supports(ApiKeys.DESCRIBE_CLUSTER)) {
            return List.of("Apache Kafka 2.8 or later");
        }
        List<String> needs = new ArrayList<>();
        List<MetadataResponseTopic> described = topics.isEmpty()
                ? List.of()
                : List.copyOf(side.wire()
                        .call(side.anyBroker(), MetadataCalls.withOperations(topics))
                        .topics());
        for (AclOperation right : TOPIC_RIGHTS) {
            List<String> denied = described.stream()
                    .filter(topic -> !TargetClient.allows(topic.topicAuthorizedOperations(), right))
                    .map(MetadataResponseTopic::name)
                    .toList();
            if (!denied.isEmpty()) {
                needs.add(right + " on "
                        + (denied.size() == topics.size() ? "the topics" : Printable.list(denied, Printable::of, 5)));
            }
        }
        int onCluster = side.wire().call(side.anyBroker(), MetadataCalls.clusterOperations());
        if (markers
                && (!side.supports(ApiKeys.WRITE_TXN_MARKERS)
                        || Stream.of(AclOperation.ALTER, AclOperation.CLUSTER_ACTION)
                                .noneMatch(right -> TargetClient.allows(onCluster, right)))) {
            needs.add("for markers, ALTER on the cluster, or CLUSTER_ACTION before Kafka 3.8");
        }
        return List.copyOf(needs);
    }

    /** The topics of the command whose writers have come to the source, and that nothing copies. */
    List<String> candidates() {
        StoredMove stored = move.stored();
        return stored.opposite().topicsIn(Stage.FINISHED).stream()
                .filter(name -> move.isInScope(name)
                        && (!stored.topics().containsKey(name) || stored.isIn(name, Stage.RETURNED)))
                .toList();
    }

    /**
     * Why the target could not take the topics, once their writers have left it.
     *
     * @param lasting whether groups will depend on the copy, which must then not stop at the first marker
     */
    List<Finding> denials(List<String> names, boolean lasting) {
        if (names.isEmpty()) {
            return List.of();
        }
        Side target = move.target();
        List<Finding> refusals = new ArrayList<>();
        List<String> needs = needs(target, names, lasting);
        if (!needs.isEmpty()) {
            refusals.add(Code.TARGET_DENIES.of(
                    null,
                    "the copy to " + target.cluster().servers() + " needs " + String.join("; ", needs)
                            + ". Rights are those of the move's principal there"));
        }
        if (!move.request().has(Option.NO_ACLS) && new AclCopy(move.source(), target).leaks(names)) {
            refusals.add(Code.ACLS_MISSING.of(
                    null,
                    "clients that " + move.source().cluster().servers()
                            + " keeps from the topics could read their new records on "
                            + target.cluster().servers()
                            + ". Give that cluster the same ACLs, or accept it with --no-acls"));
        }
        return List.copyOf(refusals);
    }

    /** Why the logs do not continue each other. Kafka cannot truncate the target's. */
    List<Finding> differences(List<String> names) {
        if (names.isEmpty()) {
            return List.of();
        }
        MoveContext before = move.reversed();
        List<Finding> refusals = new ArrayList<>(Leftovers.lostOnTarget(before, names).stream()
                .map(lost -> Code.NO_TOPIC.of(
                        lost.topic(),
                        "the topic has been deleted, or has lost records, on "
                                + move.source().cluster().servers()))
                .toList());
        ClusterMetadata metadata = move.target().existing(names);
        Map<String, List<Long>> ends = move.target().offsets(metadata, OffsetQuery.HIGH_WATERMARK);
        for (String name : names) {
            StoredMove.Topic finished = before.stored().topics().get(name);
            String where = move.target().cluster().servers();
            if (!ends.containsKey(name)
                    || Written.differ(
                            finished.written().sourceId(),
                            metadata.topics().get(name).topicId())
                    || Leftovers.excess(ends.get(name), finished.finishedEnds()) > 0) {
                refusals.add(Code.NO_TOPIC.of(
                        name, "the topic that was left on " + where + " has been deleted, or has lost records"));
            } else if (Leftovers.excess(finished.finishedEnds(), ends.get(name)) > 0) {
                refusals.add(Code.SOURCE_CHANGED.of(
                        name,
                        "a producer has written to " + where
                                + " after the topic had left it, so the offsets of the two clusters differ, and Kafka"
                                + " cannot remove those records. If nobody has used the other cluster yet, "
                                + before.finishOption() + " copies them"));
            }
        }
        return List.copyOf(refusals);
    }

    /** Before their first push: drops what the node has of an earlier copy, and stores the retention that the push is about to turn off. */
    void prepare() {
        StoredMove stored = move.stored();
        List<String> fresh = stored.topicsIn(Stage.COPYING).stream()
                .filter(stored::awaitsResumption)
                .toList();
        if (fresh.isEmpty()) {
            return;
        }
        Map<String, SourceTopic> onTarget = configs(move.target(), fresh);
        Map<String, SourceTopic> onSource = configs(move.source(), fresh);
        Map<String, ClusterMetadata.Topic> ids = move.target().existing(fresh).topics();
        ClusterMetadata metadata = move.source().existing(fresh);
        Map<String, List<Long>> starts = move.source().offsets(metadata, OffsetQuery.LOG_START);
        Map<String, List<Long>> ends = move.source().offsets(metadata, OffsetQuery.HIGH_WATERMARK);
        for (String name : fresh) {
            move.relay().forget(name);
            losses(onSource.get(name), starts.getOrDefault(name, List.of()), ends.getOrDefault(name, List.of()))
                    .forEach(move::lose);
            // A directory of format 10 has no IDs.
            stored.topics()
                    .compute(
                            name,
                            (same, topic) -> topic.written().targetId().equals(Uuid.ZERO_UUID) && ids.containsKey(name)
                                    ? topic.with(new Written(
                                            Uuid.ZERO_UUID,
                                            ids.get(name).topicId(),
                                            topic.written().ends()))
                                    : topic);
            SourceTopic own = onTarget.get(name);
            stored.resumed()
                    .compute(
                            name,
                            (same, before) -> new Resumption(
                                    before.ends(),
                                    new Retention(
                                            own.limit(TopicConfig.RETENTION_MS_CONFIG),
                                            own.limit(TopicConfig.RETENTION_BYTES_CONFIG))));
        }
        move.store();
    }

    /** The handover would refuse these too, but only once the applications have stopped. */
    List<Finding> shortenedRetention(List<String> topics) {
        Map<String, Resumption> resumed = move.stored().resumed();
        List<String> names = topics.stream()
                .filter(name -> resumed.containsKey(name)
                        && resumed.get(name).retention() != null
                        && resumed.get(name).ends().stream().anyMatch(end -> end > 0))
                .toList();
        return names.isEmpty()
                ? List.of()
                : configs(move.source(), names).values().stream()
                        .flatMap(topic -> shortenedRetention(
                                topic, resumed.get(topic.name()).retention()))
                        .toList();
    }

    private static Stream<Finding> shortenedRetention(SourceTopic topic, Retention own) {
        return Stream.of(
                        Map.entry(TopicConfig.RETENTION_MS_CONFIG, own.ms()),
                        Map.entry(TopicConfig.RETENTION_BYTES_CONFIG, own.bytes()))
                .filter(limit -> topic.limit(limit.getKey()) >= 0
                        && (limit.getValue() < 0 || topic.limit(limit.getKey()) < limit.getValue()))
                .map(limit -> Findings.of(
                        topic.name(),
                        StatusCode.HANDOVER_SHORTENS_RETENTION.of(
                                "configs",
                                limit.getKey() + "=" + topic.limit(limit.getKey()) + " in place of "
                                        + limit.getValue())));
    }

    /** A topic whose configs cannot be read gets none. Its plan refuses it. */
    private static Map<String, SourceTopic> configs(Side side, List<String> names) {
        Map<String, SourceTopic> topics = new HashMap<>();
        side.wire()
                .call(side.anyBroker(), ConfigCalls.describe(ConfigCalls.TOPIC, names, null))
                .forEach((name, configs) -> topics.put(
                        name,
                        new SourceTopic(
                                name,
                                0,
                                configs.ok() ? ConfigEntry.values(configs.value()) : Map.of(),
                                Set.of(),
                                List.of())));
        return topics;
    }

    /** What the source has removed while nothing copied the topic. Expired records matter only to a group that has stayed on the target. */
    private List<Finding> losses(SourceTopic topic, List<Long> starts, List<Long> ends) {
        StoredMove before = move.stored().opposite();
        StoredMove.Common common = before.topics().get(topic.name()).common();
        List<Finding> losses = new ArrayList<>();
        if (topic.hasPolicy("compact")
                && Leftovers.excess(common.ends(), ends) > 0
                && Pauses.wallMs() - common.atMs()
                        > TOMBSTONE_SHARE * topic.number(TopicConfig.DELETE_RETENTION_MS_CONFIG)) {
            losses.add(new Finding(
                    StatusCode.COMPACTION_GAP.name(),
                    topic.name(),
                    "nothing has copied the topic for about its delete.retention.ms or longer, so the source may have lost tombstones,"
                            + " and the target may keep keys that the source has deleted",
                    Fix.NONE));
        }
        if (Leftovers.excess(common.ends(), starts) > 0
                && before.groups().values().stream()
                        .anyMatch(group -> !group.switched() && group.joined().contains(topic.name()))) {
            losses.add(new Finding(
                    StatusCode.RETENTION_GAP.name(),
                    topic.name(),
                    "the source has deleted records that the groups on the target have not read",
                    Fix.NONE));
        }
        return losses;
    }
}
