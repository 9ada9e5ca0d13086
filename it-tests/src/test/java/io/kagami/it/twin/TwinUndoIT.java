package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Sources;
import io.kagami.it.twin.Recipe.Clock;
import io.kagami.it.twin.Twins.Problem;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Topics on three brokers of Kafka are deleted or emptied by a wrong retention, and a standby undoes that. */
@FullTier
class TwinUndoIT {
    @Test
    void undoneTopicsBehaveAsBeforeTheMistake() throws IOException {
        try (Site kafka = new KafkaSite("undo-source", Sources.NEWEST, 3, Set.of(), Map.of())) {
            Twins twins = new Twins("undo", kafka.abilities(), kafka);
            undo(twins, twins.generate(kafka, Twins.STOP_MARKER), "--consumers-stopped");
            twins.judge();
        }
    }

    @Test
    void aConsumerWithoutAGroupGetsNoRecordThatNobodyWrote() throws IOException {
        try (Site kafka = new KafkaSite("undo-bystander", Sources.NEWEST, 1, Set.of(), Map.of())) {
            Twins twins = new Twins("bystander", Set.of(Ability.TWO_TIMESTAMP_LIMITS), kafka);
            Survey original = twins.generate(kafka, Twins.STOP_MARKER);
            try (Bystander bystander = new Bystander(original)) {
                undo(twins, original);
                twins.add(bystander);
            }
            twins.compare();
        }
    }

    private static void undo(Twins twins, Survey original, String... options) {
        try (Site kagami = new KagamiSite("undo", 1)) {
            Mirror mirror = Mirror.create(kagami, original.site());
            twins.fail(mirror.run("start", twins.names()));
            mirror.awaitCopy(twins.names());
            // This also syncs the groups.
            mirror.cli("verify", twins.names()).ok();

            makeMistakes(original, twins.recipes());
            awaitKept(kagami, twins.names());
            String[] all =
                    Stream.concat(Stream.of("--timeout=2m"), Stream.of(options)).toArray(String[]::new);
            // An undo goes on with the topics that are not tied to a refused one, and a second one would find nothing.
            Set<String> open = new HashSet<>(twins.names());
            twins.admit(topics -> {
                List<String> left = topics.stream().filter(open::contains).toList();
                List<Problem> problems = left.isEmpty() ? List.of() : mirror.run("undo", left, all);
                open.removeIf(topic -> problems.stream()
                        .noneMatch(problem -> problem.topic() == null || topic.equals(problem.topic())));
                return causes(problems);
            });
        }
    }

    /** A refusal also stops the topics that are tied to it. */
    private static List<Problem> causes(List<Problem> problems) {
        List<Problem> own = problems.stream()
                .filter(problem -> !problem.code().equals("UNDO_NOT_BEGUN"))
                .toList();
        return own.isEmpty() ? problems : own;
    }

    private static void makeMistakes(Survey original, List<Recipe> recipes) {
        Map<Boolean, List<Recipe>> expiring = recipes.stream()
                .collect(Collectors.partitioningBy(recipe -> recipe.number() % 2 == 0
                        && !recipe.isCompacted()
                        && recipe.clock() != Clock.FUTURE
                        && !original.logs()
                                .get(recipe.topicPartitions().get(0))
                                .records()
                                .isEmpty()));
        Map<String, Map<String, String>> wrong = new HashMap<>();
        original.site().configs(Recipe.names(expiring.get(true))).forEach((topic, config) -> {
            wrong.put(topic, new HashMap<>(Site.overrides(config)));
            wrong.get(topic).put("retention.ms", "1");
        });
        original.site().configure(wrong);
        original.site().delete(Recipe.names(expiring.get(false)));
        Canaries.awaitCleaning(original.site());
    }

    private static void awaitKept(Site kagami, List<String> topics) {
        try (Operator operator = new Operator(kagami.bootstrap())) {
            MirrorTopicsRequest request = new MirrorTopicsRequest(Mirror.NAME, topics, List.of(), List.of());
            Eventually.within(Site.PATIENCE)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(
                                    operator.ask(PrivateApi.LIST_KEPT_RECORDS, request, ListKeptRecordsResponse.class)
                                            .items())
                            .filteredOn(KeptItem::undoable)
                            .extracting(KeptItem::topic)
                            .containsAll(topics));
        }
    }
}
