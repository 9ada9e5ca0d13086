package io.kagami.it.twin;

import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import io.kagami.it.twin.Recipe.SizeLimit;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A push and a handover from Kagami to three brokers of Kafka. Some topics continue there, and the others were created on Kagami. */
@FullTier
class TwinFailbackIT {
    @Test
    void handedOverTopicsBehaveLikeTheOriginals() throws IOException {
        try (Site kafka = new KafkaSite("failback-target", Sources.NEWEST, 3, Set.of(), Map.of());
                Site kagami = new KagamiSite("failback", 1)) {
            Twins twins = new Twins("failback", kafka.abilities(), kafka);
            Mirror mirror = Mirror.create(kagami, kafka);
            if (!continued(twins).isEmpty()) {
                new Author(kafka, continued(twins)).write();
                twins.fail(mirror.run("start", Recipe.names(continued(twins))));
                mirror.awaitCopy(Recipe.names(continued(twins)));
                twins.fail(mirror.run("drain", Recipe.names(continued(twins)), Twins.TIMEOUT));
            }
            twins.generate(kagami, 0);

            twins.admit(topics -> mirror.run("push", topics));
            twins.complete(topics -> mirror.run("handover", topics, Twins.TIMEOUT));

            twins.judge();
        }
    }

    /** The topics that begin on Kafka. Where both clusters had removed records by their own segments, neither would be the original. */
    private static List<Recipe> continued(Twins twins) {
        return twins.recipes().stream()
                .filter(recipe -> !recipe.isCompacted()
                        && recipe.sizeLimit() == SizeLimit.NONE
                        && (recipe.clock().step().isZero()
                                || "-1".equals(recipe.configs().get("retention.ms"))))
                .toList();
    }
}
