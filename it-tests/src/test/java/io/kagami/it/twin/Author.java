package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.SizeLimit;
import io.kagami.it.twin.Recipe.Start;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Recipe.Transactions;
import io.kagami.it.twin.Script.Write;
import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * Makes the topics of recipes. Nothing is removed until all records are written, so retention and the cleaner each do their whole work in one pass,
 * and the topics then stay as they are.
 */
final class Author {
    /** These shape the log while it is written. */
    private static final Set<String> WRITING_KEYS =
            Set.of("segment.bytes", "segment.ms", "compression.type", "message.timestamp.type");

    private final Site site;
    private final List<Recipe> recipes;
    private final Map<TopicPartition, Script> scripts = new HashMap<>();

    Author(Site site, List<Recipe> recipes) {
        this.site = site;
        this.recipes = recipes;
        recipes.forEach(recipe ->
                recipe.topicPartitions().forEach(partition -> scripts.put(partition, new Script(recipe, partition))));
    }

    /** Continues the topics that the site has already. */
    void write() {
        create();
        grow();
        configure(recipes, this::whileWriting);
        fill();
        settle();
    }

    private void create() {
        Set<String> existing = site.topics();
        Fill.create(
                site.bootstrap(),
                recipes.stream()
                        .filter(recipe -> !existing.contains(recipe.name()))
                        .map(recipe -> new NewTopic(recipe.name(), recipe.partitions(), (short) site.brokers())
                                .configs(whileWriting(recipe)))
                        .toList());
    }

    private void grow() {
        Map<String, TopicDescription> described = site.describe(Recipe.names(recipes));
        List<Recipe> grown = recipes.stream()
                .filter(recipe -> described.get(recipe.name()).partitions().size() < recipe.partitions())
                .toList();
        if (!grown.isEmpty()) {
            Fill.get(site.admin()
                    .createPartitions(grown.stream()
                            .collect(Collectors.toMap(
                                    Recipe::name, recipe -> NewPartitions.increaseTo(recipe.partitions()))))
                    .all());
            Eventually.succeeds(Site.PATIENCE, () -> site.ends(Recipe.partitionsOf(grown)));
        }
    }

    private void fill() {
        send(recipes, Script::history);
        List<Recipe> compacted = recipes.stream().filter(Recipe::isCompacted).toList();
        configure(compacted, recipe -> plus(whileWriting(recipe), "segment.ms", "1"));
        send(compacted, Script::roll);
        configure(compacted, this::whileWriting);
        send(recipes, Script::rest);
    }

    /** Gives the topics their start offsets and configs, and lets the site remove what those allow. */
    private void settle() {
        deleteRecords();
        configure(recipes, recipe -> {
            Map<String, String> configs = new HashMap<>(recipe.configs());
            configs.remove("min.compaction.lag.ms");
            if (recipe.isCompacted()) {
                // The segment with the log start offset counts as clean too, so the topic's own ratio may never be
                // reached.
                configs.put("min.cleanable.dirty.ratio", "0.01");
            }
            return configs;
        });
        Canaries.awaitCleaning(site);
        configure(
                recipes,
                recipe -> recipe.sizeLimit() == SizeLimit.NONE
                        ? recipe.configs()
                        : plus(recipe.configs(), "retention.bytes", Long.toString(sizeLimit(recipe))));
        Canaries.awaitCleaning(site);
    }

    private Map<String, String> whileWriting(Recipe recipe) {
        Map<String, String> configs = new HashMap<>(recipe.configs());
        configs.keySet().retainAll(WRITING_KEYS);
        // A segment that begins with a marker has the present time, and no batch of the past could roll it.
        if (recipe.has(Trait.LATE_ROLL_TIME) || (recipe.isCompacted() && recipe.transactions() != Transactions.NONE)) {
            configs.put("segment.ms", "31536000000");
        }
        configs.putAll(Map.of("cleanup.policy", "delete", "retention.ms", "-1", "max.message.bytes", "2097152"));
        if (site.abilities().contains(Ability.TWO_TIMESTAMP_LIMITS)) {
            configs.put("message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));
        }
        return configs;
    }

    private static Map<String, String> plus(Map<String, String> configs, String key, String value) {
        Map<String, String> all = new HashMap<>(configs);
        all.put(key, value);
        return all;
    }

    private void configure(List<Recipe> topics, Function<Recipe, Map<String, String>> configs) {
        site.configure(topics.stream().collect(Collectors.toMap(Recipe::name, configs)));
    }

    private void send(List<Recipe> topics, Function<Script, List<Write>> part) {
        Parallel.each(topics, recipe -> {
            try (Sender sender = new Sender(site, recipe.codec())) {
                recipe.topicPartitions()
                        .forEach(partition -> part.apply(scripts.get(partition)).forEach(sender::send));
            }
        });
    }

    private void deleteRecords() {
        Map<TopicPartition, Long> ends = site.ends(Recipe.partitionsOf(recipes));
        Map<TopicPartition, RecordsToDelete> deletions = new HashMap<>();
        for (Recipe recipe : recipes) {
            Random random = new Random(recipe.seed());
            for (TopicPartition partition :
                    recipe.start() == Start.ZERO ? List.<TopicPartition>of() : recipe.topicPartitions()) {
                long start =
                        recipe.start() == Start.FAR ? Script.FAR_START : 1 + random.nextInt(1 + recipe.batches() / 2);
                deletions.put(partition, RecordsToDelete.beforeOffset(Math.min(start, ends.get(partition))));
            }
        }
        Fill.get(site.admin().deleteRecords(deletions).all());
    }

    private long sizeLimit(Recipe recipe) {
        long largest =
                recipe.topicPartitions().stream().mapToLong(this::bytes).max().orElseThrow();
        return switch (recipe.sizeLimit()) {
            case ROOMY -> 4 * largest + 1_000;
            case TIGHT -> largest + largest / 10 + 1_000;
            // One full segment goes, and half of the next is the margin.
            case REACHED ->
                Math.max(
                        largest - 14L * Integer.parseInt(recipe.configs().get("segment.bytes")) / 10,
                        recipe.topicPartitions().stream()
                                .skip(1)
                                .mapToLong(this::bytes)
                                .sum());
            case NONE -> -1;
        };
    }

    private long bytes(TopicPartition partition) {
        return Stream.of(site.data(1).resolve(partition.toString()).toFile().listFiles())
                .filter(file -> file.getName().endsWith(".log"))
                .mapToLong(File::length)
                .sum();
    }
}
