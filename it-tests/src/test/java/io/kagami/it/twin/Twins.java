package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.twin.Verdict.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * One run of the twin test.
 *
 * <ol>
 *   <li>The topics are written to the origin, whose retention and cleaner finish their work.
 *   <li>The probes ask the origin.
 *   <li>The test's commands bring the topics to the destination. A topic that they refuse or fail drops out.
 *   <li>The destination ages, and the probes ask it the same.
 * </ol>
 */
final class Twins {
    /**
     * Why a command has refused or failed.
     *
     * @param topic null if the command names none
     */
    record Problem(String topic, String code, String text) {}

    /** Lets a command that is stuck name its topics before the test gives up. */
    static final String TIMEOUT = "--timeout=60s";

    /** A drain and an undo stop the mirror, which appends one control record to each partition. */
    static final int STOP_MARKER = 1;

    private static final long SEED = Long.getLong("seed", 1);
    private static final int TOPICS = Integer.getInteger("twin.topics", 50);

    private final String name;
    private final Site destination;
    private final List<Recipe> recipes;
    private final List<Recipe> remaining;
    private final Verdict verdict = new Verdict();
    private final long beganNanos = System.nanoTime();
    private final List<Probe> probes = new ArrayList<>();
    private Refusals refusals;

    /**
     * @param name gives each run of a seed its own topics
     * @param abilities those that the topics may use
     */
    Twins(String name, Set<Ability> abilities, Site destination) {
        this(name, draw(name, abilities), destination);
    }

    Twins(String name, List<Recipe> recipes, Site destination) {
        this.name = name;
        this.destination = destination;
        this.recipes = recipes;
        remaining = new ArrayList<>(recipes);
    }

    static List<Recipe> draw(String name, Set<Ability> abilities) {
        String only = System.getProperty("twin.only");
        return (only == null
                        ? IntStream.range(0, TOPICS)
                        : Stream.of(only.split(",")).mapToInt(Integer::parseInt))
                .mapToObj(number -> Generator.recipe(31 * SEED + name.hashCode(), number, abilities))
                .filter(recipe -> !recipe.name().matches(System.getProperty("twin.skip", "")))
                .toList();
    }

    /** Those that no command has refused or failed. */
    List<Recipe> recipes() {
        return List.copyOf(remaining);
    }

    List<String> names() {
        return Recipe.names(remaining);
    }

    /**
     * The first two steps.
     *
     * @param closingMarkers see {@link RecordsProbe}
     */
    Survey generate(Site origin, int closingMarkers) {
        Survey original = write(origin);
        ask(original, closingMarkers);
        return original;
    }

    /** The first step. */
    Survey write(Site origin) {
        new Author(origin, recipes()).write();
        Users.addToOrigin(origin, recipes());
        say("generated");
        return Survey.of(origin, recipes());
    }

    /** The second step. */
    void ask(Survey original, int closingMarkers) {
        probes.addAll(List.of(
                new RecordsProbe(original.logs(), closingMarkers),
                new SearchProbe(original),
                new GroupsProbe(original),
                new ShareProbe(original),
                new ConfigsProbe(original),
                new ReplicasProbe(original),
                new RightsProbe(original)));
        refusals = new Refusals(original);
        say("asked the origin");
    }

    void add(Probe probe) {
        probes.add(probe);
    }

    /** Repeats a command without the topics that it refuses, until it refuses none. */
    void admit(Function<List<String>, List<Problem>> command) {
        Map<String, String> before = state(names());
        while (!remaining.isEmpty()) {
            List<Problem> problems =
                    command.apply(names()).stream().flatMap(this::byTopic).toList();
            if (problems.isEmpty()) {
                return;
            }
            Map<String, String> after =
                    state(problems.stream().map(Problem::topic).toList());
            for (Problem problem : problems) {
                verdict.refused(problem.topic(), problem.code());
                if (!refusals.isTrue(problem.code(), drop(problem), destination)) {
                    verdict.differs(Kind.FALSE_REFUSAL, problem.topic(), problem.code() + ": " + problem.text());
                }
                if (!after.get(problem.topic()).equals(before.get(problem.topic()))) {
                    verdict.differs(
                            Kind.LATE_REFUSAL,
                            problem.topic(),
                            after.get(problem.topic()) + " instead of " + before.get(problem.topic()));
                }
            }
        }
    }

    /** A refusal of the whole command counts for the topics of which it is true. There must be one. */
    private Stream<Problem> byTopic(Problem refusal) {
        if (refusal.topic() != null) {
            return Stream.of(refusal);
        }
        List<Recipe> causes = remaining.stream()
                .filter(recipe -> refusals.isTrue(refusal.code(), recipe, destination))
                .toList();
        assertThat(causes).as("the topics that explain %s", refusal).isNotEmpty();
        return causes.stream().map(recipe -> new Problem(recipe.name(), refusal.code(), refusal.text()));
    }

    /** Repeats a command without the topics that it fails, until it fails none. */
    void complete(Function<List<String>, List<Problem>> command) {
        while (!remaining.isEmpty() && fail(command.apply(names()))) {
            say("repeats a command");
        }
    }

    /** Returns whether there were problems. */
    boolean fail(List<Problem> problems) {
        problems.forEach(
                problem -> verdict.differs(Kind.FAILED, drop(problem).name(), problem.code() + ": " + problem.text()));
        return !problems.isEmpty();
    }

    private Recipe drop(Problem problem) {
        say(problem.topic() + " drops out with " + problem.code());
        Recipe recipe = recipes.stream()
                .filter(each -> each.name().equals(problem.topic()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("No generated topic has the problem " + problem));
        remaining.remove(recipe);
        return recipe;
    }

    /** What a refusal must leave as it is on the destination. */
    private Map<String, String> state(List<String> topics) {
        Set<String> existing = destination.topics();
        List<String> present =
                topics.stream().filter(existing::contains).distinct().toList();
        Map<String, String> state = new HashMap<>();
        topics.forEach(topic -> state.put(topic, "no topic"));
        destination
                .configs(present)
                .forEach((topic, config) ->
                        state.put(topic, Site.overrides(config).toString()));
        destination.describe(present).forEach((topic, described) -> {
            List<TopicPartition> partitions = described.partitions().stream()
                    .map(partition -> new TopicPartition(topic, partition.partition()))
                    .toList();
            state.merge(topic, " up to " + destination.ends(partitions), String::concat);
        });
        return state;
    }

    /** The last step. */
    void judge() throws IOException {
        age();
        compare();
    }

    /** The last step of a run whose topics another one continues. It asks nothing, and fails only with the problems of the commands. */
    void ageOnly() throws IOException {
        age();
        assertNoDifference();
    }

    private void age() throws IOException {
        say("moved");
        dropMissing();
        if (!remaining.isEmpty()) {
            new Aging(destination, names()).run();
            say("aged");
        }
    }

    /** Fails with all differences of the run. */
    void compare() {
        if (!remaining.isEmpty()) {
            Survey twin = Survey.of(destination, recipes());
            probes.forEach(probe -> probe.judge(twin, verdict));
        }
        assertNoDifference();
    }

    private void assertNoDifference() {
        List<String> report = verdict.report(recipes);
        say("brought " + remaining.size() + " of " + recipes.size() + " topics; refused: " + verdict.refusals()
                + "; topics that differ: " + report.size());

        assertThat(report)
                .withFailMessage(
                        "%d topics differ. Replay one with -Dseed=%d -Dtwin.only=NUMBER%n%s",
                        report.size(), SEED, String.join("", report))
                .isEmpty();
    }

    private void dropMissing() {
        Set<String> existing = destination.topics();
        Map<String, TopicDescription> described =
                destination.describe(names().stream().filter(existing::contains).toList());
        for (Recipe recipe : recipes()) {
            int partitions = existing.contains(recipe.name())
                    ? described.get(recipe.name()).partitions().size()
                    : 0;
            if (partitions < recipe.partitions()) {
                verdict.differs(Kind.MISSING, recipe.name(), "the destination has " + partitions + " partitions");
                remaining.remove(recipe);
            }
        }
    }

    private void say(String text) {
        Announce.say("twins " + name + ", seed " + SEED + ", "
                + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos) + " s: " + text);
    }
}
