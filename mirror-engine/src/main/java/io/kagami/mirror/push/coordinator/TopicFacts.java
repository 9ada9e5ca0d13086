package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.config.Policy;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;

/**
 * What the metadata of both clusters says about a topic to push, and what follows from that alone. It does no I/O.
 *
 * @param own the topic's configs on this cluster
 * @param earlier the topic's last push, if it had this target topic
 * @param interrupted what an interrupted recreation has saved of the topic that it has deleted
 */
record TopicFacts(
        LocalTopic local,
        Topic target,
        Options options,
        Policy policy,
        DestinationConfigs own,
        boolean compacted,
        NewTopicPlan newTopic,
        Optional<Push> earlier,
        Optional<Recreation> interrupted) {
    /** @param undo whether the topic returns to what it was before a mistake, so that its new shape on the target need not stay */
    record Options(boolean mayRecreate, boolean acceptsConfigs, boolean acceptsMarkers, boolean undo) {
        static Options of(TopicRequest request) {
            return new Options(
                    request.permits().contains(Permit.RECREATE),
                    request.permits().contains(Permit.ACCEPT_CONFIG),
                    request.permits().contains(Permit.ACCEPT_MARKERS),
                    request.permits().contains(Mark.UNDO));
        }

        /** For the topic that an accepted plan has prepared. That plan has judged the result. */
        Options afterPreparation() {
            return new Options(false, true, true, undo);
        }
    }

    static TopicFacts of(PushPeers peers, LocalTopic local, Topic target, Options options) {
        DestinationConfigs own = peers.localConfigs(local.name());
        String clusterId = peers.client().cluster().pinned();
        return new TopicFacts(
                local,
                target,
                options,
                peers.mirror().policy(),
                own,
                peers.mirror().compacted(local.name()),
                NewTopicPlan.of(peers, local, own, target, options.undo()),
                peers.mirror()
                        .pushes()
                        .find(local.name())
                        .map(PushedTopic::push)
                        .filter(push -> push.target().topicId().equals(target.id())),
                Optional.ofNullable(peers.memory(local.name()).recreation())
                        .filter(saved -> Objects.equals(saved.clusterId(), clusterId)
                                && !saved.topicId().equals(target.id())));
    }

    /** What no log or config can change. */
    Optional<Notice> refusal() {
        if (target.exists() && target.id().equals(Uuid.ZERO_UUID)) {
            return Optional.of(StatusCode.PUSH_UNSUPPORTED.of(
                    "reason", "the topic has no ID; raise inter.broker.protocol.version"));
        }
        return options.undo() && options.mayRecreate() ? Optional.empty() : morePartitions();
    }

    private Optional<Notice> morePartitions() {
        return target.partitions() > local.partitions()
                ? Optional.of(StatusCode.PUSH_MORE_PARTITIONS.of(
                        "target", target.partitions(), "partitions", local.partitions()))
                : Optional.empty();
    }

    /** What the target's topic has apart from a push. One that has not restored the configs still knows the real ones. */
    Template template(TargetConfigs described) {
        return orSaved(
                target.replicas(),
                earlier.map(push -> withoutPush(described, push)).orElse(described));
    }

    private TargetConfigs withoutPush(TargetConfigs configs, Push push) {
        PushConfigs ofPush = push.configs(own, local.role().isMirrored());
        return push.isActive() || ofPush.mayHaveLeft(configs)
                ? configs.with(
                        new ConfigChanges(ofPush, push.memory().carriedOver()).afterPush(configs),
                        push.target().configs())
                : configs;
    }

    /** The successor of a topic that a push has deleted must have what that one had. */
    Template orSaved(int replicas, TargetConfigs configs) {
        return interrupted
                .map(saved -> new Template(saved.replicas(), configs.withMissing(saved.overrides())))
                .orElse(new Template(replicas, configs));
    }

    /** Why the target's topic cannot be continued, whatever its records are. */
    Optional<Notice> mismatch(Template template) {
        return earlier.flatMap(Push::divergence)
                .or(() -> taken(target, template))
                .or(() -> Optional.of(StatusCode.PUSH_TARGET_REPLACED.of()).filter(any -> hasOtherShape(template)))
                .or(this::morePartitions);
    }

    /** Names a topic that another client has created with fewer replicas than planned. */
    static Optional<Notice> taken(Topic found, Template planned) {
        return found.replicas() < planned.replicas()
                ? Optional.of(StatusCode.PUSH_TOPIC_TAKEN.of(
                        "replicas",
                        planned.replicas(),
                        "configs",
                        TargetConfigs.describe(planned.configs().overrides())))
                : Optional.empty();
    }

    /** Whether the push may replace a topic that a client has created anew, perhaps with the target's defaults. */
    boolean isReplaced() {
        return options.mayRecreate() && earlier.isEmpty() && interrupted.isEmpty() && newTopic.isReplaced();
    }

    /** An undo does not continue such a topic, not even an empty one, unless it is as the old one was. */
    private boolean hasOtherShape(Template template) {
        return options.undo()
                && isReplaced()
                && (target.partitions() != local.partitions()
                        || newTopic.refusal().isPresent()
                        || !newTopic.from(template).equals(template));
    }

    /**
     * A survey compares only the ends of the logs, so it misses what the target has compacted by mistake. Finding that reads the whole topic, which
     * is worthwhile if records are held, or if the operator has asked for a recreate.
     */
    boolean needsWholeComparison() {
        return (options.mayRecreate() || HeldRecords.marked(own).any()) && !compacted;
    }

    FinalConfigs finalConfigs(Template template) {
        return new FinalConfigs(template.configs(), own, local.role().isMirrored());
    }

    /** Of a push that writes fillers. Those of an earlier push are padded for its size. */
    PushConfigs sweepingConfigs(Template template, boolean recreates) {
        FinalConfigs last = finalConfigs(template);
        return new PushConfigs(
                last,
                earlier.filter(push -> push.hasFillers() && !recreates)
                        .map(push -> push.target().sealBytes())
                        .orElse(PushConfigs.sealBytes(last)));
    }

    /** What a leader needs to know of its partition on the target. */
    PushCalls.Target partition(Template template, TargetLog log, boolean sweeps) {
        return new PushCalls.Target(
                target.id(),
                log,
                template.configs().isCompacted(),
                target.allows(AclOperation.DELETE),
                options.undo() ? UndoTarget.retention(template.configs(), own) : Map.of(),
                sweeps);
    }
}
