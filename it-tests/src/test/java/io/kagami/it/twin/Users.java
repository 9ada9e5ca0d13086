package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.security.TestAcls;
import io.kagami.it.twin.Recipe.Trait;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** What applications and operators have left on a site besides records: groups, ACLs and empty topics. */
final class Users {
    private Users() {}

    static void addToOrigin(Site site, List<Recipe> recipes) {
        Parallel.each(Recipe.with(Trait.CONSUMER_GROUP, recipes), recipe -> {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            positions(site, recipe)
                    .forEach((partition, offset) -> offsets.put(
                            partition, new OffsetAndMetadata(offset, leaderEpoch(site, partition), "at " + offset)));
            Eventually.succeeds(
                    Site.PATIENCE,
                    () -> Fill.get(site.admin()
                            .alterConsumerGroupOffsets(recipe.consumerGroup(), offsets)
                            .all()));
        });
        Parallel.each(
                Recipe.with(Trait.SHARE_GROUP, recipes),
                recipe -> addShareGroup(site, recipe.shareGroup(), positions(site, recipe)));
        deny(site, Recipe.with(Trait.DENY, recipes));
    }

    static void addToDestination(Site site, List<Recipe> recipes) {
        deny(site, Recipe.with(Trait.DENY_PREPARED, recipes));
        Fill.create(
                site.bootstrap(),
                Recipe.with(Trait.PREPARED, recipes).stream()
                        .map(recipe -> new NewTopic(recipe.name(), recipe.partitions(), (short) site.brokers())
                                .configs(Map.of("retention.ms", "31536000000")))
                        .toList());
    }

    static void addShareGroup(Site site, String group, Map<TopicPartition, Long> offsets) {
        Fill.get(site.admin()
                .incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, group),
                        List.of(new AlterConfigOp(
                                new ConfigEntry("share.isolation.level", "read_committed"), AlterConfigOp.OpType.SET))))
                .all());

        Eventually.succeeds(
                Site.PATIENCE,
                () -> Fill.get(
                        site.admin().alterShareGroupOffsets(group, offsets).all()));
    }

    /** A group has read nothing, all, or any part of a partition. */
    static Map<TopicPartition, Long> positions(Site site, Recipe recipe) {
        Map<TopicPartition, Long> starts = site.starts(recipe.topicPartitions());
        Map<TopicPartition, Long> ends = site.ends(recipe.topicPartitions());
        Random random = new Random(recipe.seed());
        Map<TopicPartition, Long> positions = new HashMap<>();
        for (TopicPartition partition : recipe.topicPartitions()) {
            double read = Math.max(0, Math.min(1, 1.4 * random.nextDouble() - 0.25));
            positions.put(
                    partition,
                    starts.get(partition) + Math.round(read * (ends.get(partition) - starts.get(partition))));
        }
        return positions;
    }

    private static Optional<Integer> leaderEpoch(Site site, TopicPartition partition) {
        return Fill.get(site.admin()
                        .listOffsets(Map.of(partition, OffsetSpec.latest()))
                        .partitionResult(partition))
                .leaderEpoch();
    }

    private static void deny(Site site, List<Recipe> recipes) {
        recipes.forEach(recipe -> TestAcls.create(site.admin(), "DENY guest READ TOPIC " + recipe.name()));
    }
}
