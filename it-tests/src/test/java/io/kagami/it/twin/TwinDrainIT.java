package io.kagami.it.twin;

import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A migration from Kafka to three nodes of Kagami. */
@FullTier
class TwinDrainIT {
    @Test
    void drainedTopicsBehaveLikeTheOriginals() throws IOException {
        try (Site kafka = new KafkaSite("drain-source", Sources.NEWEST, 1, Set.of(), Map.of());
                Site kagami = new KagamiSite("drain", 3)) {
            Twins twins = new Twins("drain", kafka.abilities(), kagami);
            twins.generate(kafka, Twins.STOP_MARKER);
            Mirror mirror = Mirror.create(kagami, kafka);

            twins.admit(topics -> mirror.run("start", topics));
            mirror.awaitCopy(twins.names());
            twins.fail(mirror.run("drain", twins.names(), Twins.TIMEOUT));

            twins.judge();
        }
    }
}
