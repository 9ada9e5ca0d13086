package io.kagami.it.twin;

import io.kagami.it.support.FullTier;
import io.kagami.it.twin.Recipe.Trait;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** {@code kagami move --roll-back}, after the topics have aged and changed on the new cluster. */
@FullTier
class TwinRollbackIT {
    private static final Set<Ability> ACLS = Set.of(Ability.ACLS);

    @Test
    void fromThreeBrokersBackToKafka2() throws IOException {
        try (Site old = new KafkaSite("back-2-source", "2.8.2", 1, ACLS, Map.of());
                Site target = new KafkaSite(
                        "back-2-target",
                        "4.4.0",
                        3,
                        ACLS,
                        Map.of("min.insync.replicas", "2", "log.retention.ms", "1209600000"))) {
            moveAndRollBack("back-2", old, target);
        }
    }

    private static void moveAndRollBack(String name, Site old, Site target) throws IOException {
        Moves moves = new Moves(name, old, target);
        // Each cluster's segments would decide when its cleaner removes the records that these updates replace.
        List<Recipe> recipes = Twins.draw(name, Moves.abilities(old, target)).stream()
                .map(recipe -> recipe.without(Trait.UPDATES))
                .toList();
        Twins forward = new Twins(name + "-forward", recipes, target);
        Survey left = forward.generate(old, 0);
        moves.finish(forward);
        forward.ageOnly();

        Twins back = new Twins(
                name,
                forward.recipes().stream()
                        .map(recipe -> Generator.sequel(recipe, target.abilities()))
                        .toList(),
                old);
        Survey onTarget = withMarkers(back.write(target), left);
        back.ask(onTarget, 0);
        ShorterRetention shorter = new ShorterRetention(old, target, back.names());
        moves.rollBack(back, shorter);
        shorter.resume();

        Canaries.awaitCleaning(old);
        HistoryProbe history = new HistoryProbe(left, onTarget, Survey.of(old, back.recipes()));
        history.repeatDeletions();
        back.add(history);
        back.judge();
    }

    /** The old cluster keeps its markers. It may have readers, so it gets a marker for each offset since the finish that has no record. */
    private static Survey withMarkers(Survey onTarget, Survey left) {
        Map<TopicPartition, Log> logs = new HashMap<>();
        Log none = new Log(0, 0, new TreeMap<>(), List.of(), 0);
        onTarget.logs()
                .forEach((partition, log) ->
                        logs.put(partition, log.continuing(left.logs().getOrDefault(partition, none))));
        return new Survey(onTarget.site(), onTarget.recipes(), logs);
    }
}
