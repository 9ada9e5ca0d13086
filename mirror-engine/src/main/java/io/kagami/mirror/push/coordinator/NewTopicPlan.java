package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.FinalConfigs;
import io.kagami.mirror.push.core.TargetConfigs;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.mirror.sync.configs.core.MinIsr;
import io.kagami.mirror.sync.configs.core.RetentionRules;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Decides the replicas and overrides of a topic that a push creates in place of none, or of one that a client has created. Kafka's defaults are one
 * replica and no minimum ISR, so a topic that returns to its source gets what it had there. Used on the mirror's loop only.
 */
record NewTopicPlan(PushPeers peers, LocalTopic local, DestinationConfigs own, Topic target, boolean undo) {

    /** Whether the topic was mirrored from the target. */
    private boolean returns() {
        return undo
                || (local.mirror() != null
                        && !local.role().isMirrored()
                        && !new TopicOrigins(
                                        peers.mirror().cluster(),
                                        peers.client().cluster().pinned())
                                .isOtherSource(local.mirror()));
    }

    /** Whether the target has another topic in place of the mirrored one. */
    boolean isReplaced() {
        return returns() && target.exists() && !target.id().equals(local.sourceTopicId());
    }

    /**
     * @param given the target's defaults, or what its present topic has
     * @throws Halt if the source has too few brokers
     */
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
        if (returns() && former.orElse(0) > brokers) {
            throw new Halt(StatusCode.PUSH_TOO_FEW_BROKERS.of("replicas", former.getAsInt(), "brokers", brokers));
        } else if (undo && former.isPresent()) {
            return former.getAsInt();
        }
        int wanted = Math.max(peers.mirror().cluster().replicationFactor(), former.orElse(1));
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
