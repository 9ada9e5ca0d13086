package io.kagami.sim.cut;

import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.Source;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Creates, grows, deletes, recreates and excludes topics while the {@link Pipelines} write to them. Nothing changes between its steps. */
public final class Churn {
    static final String EXCLUDE = "topics.exclude";
    private static final int NAMES_MAX = 7;
    private static final int PARTITIONS_MAX = 3;

    /** How the applications write to a topic. */
    enum Kind {
        PLAIN,
        TRANSACTIONAL,
        UNUSED
    }

    public enum Change {
        CREATE,
        GROW,
        DELETE,
        RECREATE,
        EXCLUDE
    }

    private final MirrorWorld world;
    private final Source source;
    private final Random random;
    private final Map<String, Kind> kinds = new LinkedHashMap<>();
    private final Set<String> excluded = new TreeSet<>();
    private final Set<Change> changes = EnumSet.noneOf(Change.class);

    Churn(MirrorWorld world, Random random) {
        this.world = world;
        this.source = world.source;
        this.random = random;
    }

    void begin() {
        List.of(Kind.PLAIN, Kind.TRANSACTIONAL).forEach(this::create);
    }

    /** Includes the deleted topics. */
    public List<String> names() {
        return List.copyOf(kinds.keySet());
    }

    /** The kinds of change that have happened. */
    public Set<Change> changes() {
        return changes;
    }

    boolean exists(Source.Topic topic) {
        return source.topics.get(topic.name) == topic;
    }

    Optional<String> any(Kind kind) {
        return any(existing().filter(name -> kinds.get(name) == kind));
    }

    private Optional<String> any(Stream<String> names) {
        return Optional.of(names.toList()).filter(all -> !all.isEmpty()).map(all -> PipelineMix.pick(random, all));
    }

    private Stream<String> existing() {
        return kinds.keySet().stream().filter(source.topics::containsKey);
    }

    /** Makes at most one change. An exclusion is a request to Kagami, which may fail. */
    public void step() {
        Change change = PipelineMix.pick(
                random, random.nextInt(3) == 0 ? List.of(Change.CREATE, Change.GROW) : List.of(Change.values()));
        any(candidates(change)).ifPresent(name -> {
            world.world.note("CHURN", change + " " + name);
            changes.add(change);
            apply(change, name);
        });
    }

    private Stream<String> candidates(Change change) {
        return switch (change) {
            case CREATE -> kinds.size() < NAMES_MAX ? Stream.of(nextName()) : Stream.empty();
            case GROW ->
                Stream.concat(existing(), Stream.of(Pipelines.OUTPUT, Pipelines.COPIES))
                        .filter(name -> source.logs(name).size() < PARTITIONS_MAX);
            case DELETE, EXCLUDE -> existing();
            case RECREATE -> kinds.keySet().stream();
        };
    }

    private void apply(Change change, String name) {
        switch (change) {
            case CREATE -> create(PipelineMix.pick(random, List.of(Kind.values())));
            case GROW -> source.addPartition(name, source.topics.get(name));
            case DELETE -> source.delete(name);
            case RECREATE -> {
                source.delete(name);
                source.create(name, 1 + random.nextInt(2));
            }
            case EXCLUDE -> {
                excluded.add(name);
                world.operator.alter(EXCLUDE, String.join(",", excluded));
            }
        }
    }

    /** Creates a topic for transactions, unless all names are in use. */
    public void createTransactional() {
        if (kinds.size() < NAMES_MAX) {
            create(Kind.TRANSACTIONAL);
        }
    }

    private String nextName() {
        return "temp" + kinds.size();
    }

    private void create(Kind kind) {
        String name = nextName();
        world.world.note("CHURN", name + " is " + kind);
        kinds.put(name, kind);
        source.create(name, 1);
    }
}
