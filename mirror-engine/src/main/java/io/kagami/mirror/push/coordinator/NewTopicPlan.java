package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.MinIsr;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides the replicas and overrides of a topic that a push creates in place of none, or of one that a client has created. Kafka's defaults are one
 * replica and no minimum ISR, so a topic that returns to its source gets what it had there. It does no I/O.
 *
 * @param returns whether the topic was mirrored from the target
 * @param localReplicas this cluster's replication factor
 */
record NewTopicPlan(
        LocalTopic local, DestinationConfigs own, Topic target, boolean undo, boolean returns, int localReplicas) {
    static NewTopicPlan of(PushPeers peers, LocalTopic local, DestinationConfigs own, Topic target, boolean undo) {
        boolean returns = undo
                || (local.mirror() != null
                        && !local.role().isMirrored()
                        && !peers.origins().isOtherSource(local.mirror()));
        return new NewTopicPlan(
                local, own, target, undo, returns, peers.mirror().cluster().replicationFactor());
    }

    /** Names a source that has too few brokers for the replicas that the topic had there. */
    Optional<Notice> refusal() {
        int brokers = target.brokers().size();
        int former = SourceReplicas.of(own).orElse(0);
        return returns && former > brokers
                ? Optional.of(StatusCode.PUSH_TOO_FEW_BROKERS.of("replicas", former, "brokers", brokers))
                : Optional.empty();
    }

    /** Whether the target has another topic in place of the mirrored one. */
    boolean isReplaced() {
        return returns() && target.exists() && !target.id().equals(local.sourceTopicId());
    }

    /** @param given the target's defaults, or what its present topic has */
    Template from(Template given) {
        int replicas = replicas(given.replicas());
        FinalConfigs last =
                new FinalConfigs(given.configs(), own(), local.role().isMirrored() && !undo);
        TargetConfigs configs = returns() ? last.asOnSource(undo && knowsSource()) : given.configs();
        if (!target.exists()) {
            configs = new FinalConfigs(configs, own(), last.relayed()).forNewTopic();
        }
        int minIsr = Math.min(wantedMinIsr(), replicas);
        int present = MinIsr.of(configs.values());
        boolean changes =
                minIsr > present || (present > replicas && configs.overridden().contains(MinIsr.KEY));
        return new Template(
                replicas, changes ? configs.with(Map.of(MinIsr.KEY, Integer.toString(minIsr)), configs) : configs);
    }

    /** False if the source's configs could not be read, or if the topic was lost before the upgrade to format version 11. */
    private boolean knowsSource() {
        return SourceReplicas.of(own()).isPresent()
                && RetentionRules.placeholderKeys(own()).isEmpty();
    }

    private int wantedMinIsr() {
        return undo || local.role().isMirrored() ? MinIsr.ofSource(own()) : MinIsr.ofWritable(own());
    }

    /** Applications have used this cluster's replicas before a failback, so only an undo may give the topic fewer. */
    private int replicas(int given) {
        int brokers = target.brokers().size();
        OptionalInt former = SourceReplicas.of(own());
        if (undo && former.isPresent()) {
            return former.getAsInt();
        }
        int wanted = Math.max(localReplicas, former.orElse(1));
        return Math.max(Math.max(given, Math.min(wanted, brokers)), MinIsr.replicasFor(wantedMinIsr(), brokers));
    }

    Notice notice(Template template) {
        return notice(template, template.configs().overrides());
    }

    Notice notice(Template template, Map<String, String> overrides) {

        int former = SourceReplicas.of(own()).orElse(0);
        return StatusCode.PUSH_CREATES
                .of("partitions", local.partitions(), "replicas", template.replicas())
                .with("side", undo ? "source" : "target")
                .with("configs", overrides.isEmpty() ? null : TargetConfigs.describe(overrides))
                .with("former", former > template.replicas() ? former : null);
    }
}
