package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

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
            migrate(mirror, twins.recipes().stream().filter(TwinFailbackIT::keepsAll).toList());
            twins.generate(kagami, 0);

            twins.admit(topics -> mirror.run("push", topics));
            twins.complete(topics -> mirror.run("handover", topics, Twins.TIMEOUT));

            twins.judge();
        }
    }

    /** Where both clusters have removed records by their own segments, neither is the original. */
    private static boolean keepsAll(Recipe recipe) {
        return !recipe.isCompacted()
                && recipe.sizeLimit() == SizeLimit.NONE
                && (recipe.clock().step().isZero() || "-1".equals(recipe.configs().get("retention.ms")));
    }

    /** The topics begin on Kafka, and will get their records a second time on Kagami. */
    private static void migrate(Mirror mirror, List<Recipe> recipes) {
        if (!recipes.isEmpty()) {
            new Author(mirror.kafka(), recipes).write();
            List<String> topics = Recipe.names(recipes);
            assertThat(mirror.run("start", topics)).isEmpty();
            mirror.awaitCopy(topics);
            assertThat(mirror.run("drain", topics, Twins.TIMEOUT)).isEmpty();
        }
    }
}
