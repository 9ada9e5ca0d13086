package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** What an undo needs to know of the source before it stops a topic, including all that its push and handover would refuse. Used on the mirror's loop only. */
public final class UndoTarget {
    private static final Set<String> RETENTION = Set.of("retention.ms", "retention.bytes");
    /** @param configs the target's defaults if the topic does not exist */
    public record State(Topic topic, List<TargetLog> logs, TargetConfigs configs) {}

    private final PushPeers peers;

    UndoTarget(PushPeers peers) {
        this.peers = peers;
    }

    private DestinationConfigs configsOf(TopicCopy copy) {
        return peers.mirror().destinationConfigs(copy.overrides());
    }

    /** @param credentials the undo's own, or none */
    public UndoTarget with(Map<String, String> credentials) {
        return new UndoTarget(peers.with(peers.client().with(credentials)));
    }

    /** The configs of a pushed topic by which the source removes records that the undo returns. Only somebody else can have set them. */
    public CompletableFuture<Map<String, String>> harmfulConfigs(PushedTopic topic) {
        return peers.topics()
                .describe(topic.name())
                .thenCompose(found -> found.id().equals(topic.push().target().topicId())
                        ? peers.topics()
                                .configs(topic.name(), found.controller())
                                .thenApply(peers.configs(topic).last()::removingMore)
                        : completedFuture(Map.<String, String>of()));
    }

    /** Fails with a {@link Halt} if a right is missing. */
    public CompletableFuture<State> read(TopicCopy copy) {
        return peers.topics()
                .describe(copy.name())
                .thenCompose(topic -> {
                    UndoRights rights = new UndoRights(peers, copy, topic);
                    return rights.seemComplete()
                            ? completedFuture(topic)
                            : rights.require().thenApply(allowed -> topic);
                })
                .thenCompose(topic -> {
                    return topic.exists()
                            ? peers.logsOf(topic)
                                    .thenCombine(
                                            peers.topics().configs(copy.name(), topic.controller()),
                                            (logs, configs) -> new State(topic, logs, configs))
                            : peers.topics()
                                    .template(topic, copy.topic().partitions())
                                    .thenApply(template -> new State(
                                            topic,
                                            List.of(),
                                            template.orElseThrow(() -> new Refused(
                                                            Errors.TOPIC_ALREADY_EXISTS.code(),
                                                            "the topic is being created or deleted on the source"))
                                                    .configs()));
                });
    }

    /** Completes with the cost of the push, or fails with a {@link Halt}. */
    public CompletableFuture<PushCost> check(TopicCopy copy, State state, boolean acceptsMarkers) {
        DestinationConfigs own = configsOf(copy);
        TargetConfigs configs = template(copy, state).configs();
        List<String> conflicts = conflicts(new FinalConfigs(configs, own, false).shorterRetention());
        if (state.topic().exists() && state.topic().id().equals(Uuid.ZERO_UUID)) {
            throw new Halt(StatusCode.PUSH_UNSUPPORTED.of(
                    "reason", "the topic has no ID; raise inter.broker.protocol.version"));
        }
        if (configs.hasOldFormat()) {
            throw new Halt(StatusCode.PUSH_UNSUPPORTED.of("reason", "raise the topic's message.format.version"));
        }
        if (!conflicts.isEmpty()) {
            throw new Halt(StatusCode.HANDOVER_DELETES.of("configs", Texts.some(conflicts)));
        }
        if (template(copy, state).replicas() > state.topic().brokers().size()) {
            throw new Halt(StatusCode.UNDO_NOT_BEGUN.of(
                    "reason",
                    "the topic has " + state.topic().replicas()
                            + " replicas, and fewer brokers of the source are running"));
        }
        return new UndoRights(peers, copy, state.topic())
                .require()
                .thenCompose(allowed -> new HandoverGroups(peers, List.of(copy.name())).otherTypes())
                .thenAccept(UndoTarget::refuse)
                .thenCompose(accepted -> checkPush(copy, state, acceptsMarkers));
    }

    private CompletableFuture<PushCost> checkPush(TopicCopy copy, State state, boolean acceptsMarkers) {
        DestinationConfigs own = configsOf(copy);
        Topic topic = state.topic();
        Template template = template(copy, state);
        FinalConfigs last = new FinalConfigs(template.configs(), own, false);
        ConfigTrial trial = new ConfigTrial(peers.topics(), topic, copy.topic().partitions(), template);
        Map<String, String> retention = retention(template.configs(), own);
        PushConfigs sweeping = new PushConfigs(last, PushConfigs.sealBytes(last));
        return new TargetCleaner(peers, false)
                .obstacle(trial, sweeping, true)
                .thenCompose(noFillers -> peers.outlook(
                                copy, id -> 0, retention, noFillers.isEmpty() ? last.compactionLagMs() : -1)
                        .thenCompose(outlook -> {
                            refuse(outlook.unfilledGaps(last, noFillers.orElse(null))
                                    .filter(cause -> !acceptsMarkers)
                                    .or(() -> outlook.excess(last))
                                    .or(() -> outlook.oversize(last))
                                    .or(() -> outlook.overflow(last)));
                            return trial.run((noFillers.isEmpty() ? sweeping : new PushConfigs(last, 0))
                                    .after(outlook.traces()));
                        })
                        .thenCompose(fits -> peers.flow()
                                .each(
                                        new TreeMap<>(copy.logs()).values(),
                                        PushPeers.PARTITIONS_AT_ONCE,
                                        id -> peers.atLeader(
                                                id, leader -> leader.estimate(id, retention, noFillers.isEmpty()))))
                        .thenApply(costs -> costs.stream().reduce(PushCost.NONE, PushCost::plus)));
    }

    /** What the source's topic has before the push changes its configs. Throws a {@link Halt} if the source has too few brokers. */
    private Template template(TopicCopy copy, State state) {
        NewTopicPlan plan = NewTopicPlan.of(peers, copy.topic(), configsOf(copy), state.topic(), true);
        Template present = new Template(state.topic().replicas(), state.configs());
        if (state.topic().exists() && !plan.isReplaced()) {
            return present;
        }
        refuse(plan.refusal());
        return plan.from(present);
    }

    /** Says with which replicas and overrides a deleted or recreated topic returns. */
    public Notice creation(TopicCopy copy, State state) {
        if (SourceReplicas.of(configsOf(copy)).isEmpty()) {
            return StatusCode.COMMAND_NOTE.of(
                    "reason",
                    "the topic was lost before the upgrade of Kagami, which therefore does not know its replication factor or excluded configs; check them on the source afterwards");
        }
        Template template = template(copy, state);
        Map<String, String> lasting = new TreeMap<>(template.configs().overrides());
        lasting.keySet().removeAll(changes(copy, state).keySet());
        return NewTopicPlan.of(peers, copy.topic(), configsOf(copy), state.topic(), true)
                .notice(template, lasting);
    }

    private static void refuse(Optional<Notice> cause) {
        cause.ifPresent(found -> {
            throw new Halt(found);
        });
    }

    /** The configs that the handover would change on the source. A null value removes an override. */
    public Map<String, String> changes(TopicCopy copy, State state) {
        TargetConfigs configs = state.topic().exists() ? template(copy, state).configs() : state.configs();
        FinalConfigs last = new FinalConfigs(configs.original(), configsOf(copy), false);
        return new ConfigChanges(new PushConfigs(last, 0), List.of()).afterHandover(configs);
    }

    /** Whether this cluster retains more than the source will. */
    public boolean keepsHistory(TopicCopy copy, State state) {
        return !retention(template(copy, state).configs(), configsOf(copy)).isEmpty();
    }

    /** The limits of the source's own retention, if this cluster keeps a longer history. See {@link PushCalls.Target#retention}. */
    static Map<String, String> retention(TargetConfigs target, DestinationConfigs own) {
        List<String> shorter = new FinalConfigs(target, own, false).shorterRetention();
        if (!RetentionRules.hasOwnRetention(own) || Collections.disjoint(shorter, RETENTION)) {
            return Map.of();
        }
        Map<String, String> limits = new TreeMap<>(Map.of("cleanup.policy", own.value("cleanup.policy")));
        RETENTION.forEach(
                key -> limits.put(key, shorter.contains(key) ? target.values().get(key) : "-1"));
        return Collections.unmodifiableMap(limits);
    }

    /** Of the configs by which the source removes more, those that an undo cannot tolerate. The copy-back restores what retention removes. */
    static List<String> conflicts(List<String> keys) {
        return keys.stream().filter(key -> !RETENTION.contains(key)).toList();
    }

    /** The groups that have members on either cluster, of those that read the topic or whose offsets the handover must set. */
    public CompletableFuture<Set<String>> activeGroups(TopicCopy copy, State state) {
        Set<String> active = new TreeSet<>();
        return (state.topic().exists()
                        ? peers.readers().of(state.topic()).thenAccept(readers -> active.addAll(readers.active()))
                        : completedFuture(null))
                .thenCompose(listed -> groups(copy))
                .thenCompose(groups -> peers.flow()
                        .each(
                                groups.keySet(),
                                PushPeers.GROUPS_AT_ONCE,
                                group -> peers.groups()
                                        .hasMembers(group)
                                        .thenApply(members -> (members
                                                        || !groups.get(group)
                                                                .subscribed()
                                                                .isEmpty())
                                                && active.add(group))))
                .thenApply(all -> active);
    }

    /** The groups of the topic on this cluster that the mirror selects. */
    public CompletableFuture<Map<String, LocalGroups.Standing>> groups(TopicCopy copy) {
        return peers.flow()
                .on(peers.mirror().groups().standings(Set.of(copy.name())))
                .thenApply(all -> {
                    Map<String, LocalGroups.Standing> selected = new TreeMap<>(all);
                    copy.keptGroups().forEach(group -> selected.putIfAbsent(group, LocalGroups.Standing.NONE));
                    selected.keySet()
                            .removeIf(group ->
                                    !peers.mirror().config().syncs().groups().matches(group));
                    return selected;
                });
    }
}
