package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.config.ConfigRules.Action;
import io.kagami.mirror.core.config.ConfigRules.Change;
import io.kagami.mirror.core.config.DestinationConfigs;
import io.kagami.mirror.core.config.EffectiveConfigs;
import io.kagami.mirror.core.config.RetentionRules;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.source.SourceConfigs.Problem;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.sync.SyncTimer.Done;
import io.kagami.mirror.sync.SyncTimer.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the effective configs of mirror topics key by key, and names what still differs. Changes that may remove records are held until an
 * operator accepts them. Used on the mirror's loop only.
 */
public final class ConfigSync {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigSync.class);
    private static final int NOTES_MAX = 50;
    private static final int PROBLEMS_MAX = 5;
    private static final int CHANGES_IN_FLIGHT = 128;

    /** Up to this many topics, an early round reads them all. */
    private static final int FEW_TOPICS = 20;

    static final String HELD = "CONFIG_HELD";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SourceConfigs configs;
    private final SyncTimer timer;
    /** Of the last round, by topic; the key is empty for those that concern all. */
    private Map<Optional<String>, List<Problem>> problems = Map.of();

    /** The topics as the last round saw them. A command or a recreation makes a topic new again. */
    private Set<LocalTopic> seen = Set.of();

    /** What, apart from its name, decides how a topic compares with the source's. Most topics of a large mirror agree in it. */
    private record Inputs(
            Map<String, String> overrides,
            Optional<EffectiveConfigs> source,
            boolean denied,
            boolean active,
            boolean restoring,
            boolean startHeld) {}

    private record Comparison(Map<String, String> overrides, EffectiveConfigs source, boolean accept) {}

    /** @param cleaning the values by which the topic may be cleaned, if it may */
    private record Assessment(Optional<Map<String, String>> cleaning, int held) {}
    /** Topics whose held changes an operator has accepted; taken by the next round. */
    private final Set<String> accepted = new HashSet<>();
    /** Topics whose log start is held; a round stores that as a marker. */
    private final Set<String> heldStarts = new HashSet<>();
    /** By topic, the retention and compaction configs that were last compared with the source's. */
    private final Map<String, Map<String, String>> cleaningValues = new HashMap<>();

    /** Only the coordinator changes configs. The other nodes read the source's to decide what they may delete from their own logs. */
    private boolean coordinating;

    public ConfigSync(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.configs = new SourceConfigs(mirror, source);
        this.timer = new SyncTimer(
                mirror, MirrorMeters.CONFIGS, () -> mirror.options().refreshIntervalMs(), this::round);
    }

    void coordinate(boolean wanted) {
        coordinating = wanted;
        rereadAll();
        cleaningValues.clear();
    }

    /** The next round covers all topics, even if it is an early one. */
    void rereadAll() {
        seen = Set.of();
    }

    /** Schedules an early round, which starts the periodic ones. */
    public void soon() {
        timer.soon();
    }

    public void close() {
        timer.close();
    }

    SyncTimer timer() {
        return timer;
    }

    public SourceConfigs sourceConfigs() {
        return configs;
    }

    /** The next round applies what is held for these topics. */
    void accept(Collection<String> topics) {
        accepted.addAll(topics);
    }

    /** What the last round could not do for these topics. */
    List<Problem> problems(Collection<String> topics) {
        return Stream.concat(topics.stream().distinct().map(Optional::of), Stream.of(Optional.<String>empty()))
                .flatMap(topic -> problems.getOrDefault(topic, List.of()).stream())
                .toList();
    }

    /** The configs of the topic that are not known to equal the source's. Also valid after the topic has stopped. */
    public List<Notice> differences(String topic) {
        return differences(topic, inputs(topic));
    }

    private List<Notice> differences(String topic, Inputs inputs) {
        DestinationConfigs destination = mirror.destinationConfigs(inputs.overrides());
        List<Notice> differences = new ArrayList<>();
        boolean active = inputs.active();
        if (inputs.denied()) {
            differences.add((active ? StatusCode.CONFIGS_DENIED : StatusCode.CONFIGS_WERE_DENIED).of());
        } else if (inputs.source().isEmpty()) {
            differences.add(StatusCode.CONFIGS_NOT_READ.of());
        }
        List<String> placeholders = RetentionRules.placeholderKeys(destination).stream()
                .map(key -> key + "=" + destination.value(key))
                .toList();
        if (!placeholders.isEmpty()) {
            StatusCode code = active ? StatusCode.PLACEHOLDERS : StatusCode.PLACEHOLDERS_REMAIN;
            differences.add(code.of(String.join(", ", placeholders)));
        }
        Function<String, Notice> held = change -> active
                ? StatusCode.CONFIG_HELD.of(mirror.name(), topic, change)
                : StatusCode.CONFIG_NOT_APPLIED.of(change);
        inputs.source()
                .ifPresent(last ->
                        differences.addAll(destination.differences(last, inputs.restoring() || acceptsAll(), held)));
        if (inputs.startHeld()) {
            differences.add(held.apply("the deletion of records that the source removed after a retention change"));
        }
        return differences.stream().map(notice -> notice.map(Printable::text)).toList();
    }

    /** Topics with the same difference share a notice. */
    List<Notice> differences(Collection<String> topics, int limit) {
        Findings shared = new Findings();
        Map<Inputs, List<Notice>> known = new HashMap<>();
        for (String topic : topics) {
            List<Notice> alike = known.computeIfAbsent(inputs(topic), inputs -> differences(topic, inputs));
            boolean namesTopic = alike.stream().anyMatch(notice -> notice.is(StatusCode.CONFIG_HELD));
            (namesTopic ? differences(topic) : alike).forEach(notice -> shared.add(notice, topic));
        }
        List<Notice> all = shared.notices("topics");
        return all.size() <= limit
                ? all
                : Stream.concat(all.stream().limit(limit), Stream.of(StatusCode.MORE_CONFIGS.of(all.size() - limit)))
                        .toList();
    }

    /** Whether the source's configs of the topic have been read, and still may be. */
    boolean isKnown(String topic) {
        return configs.last(topic).isPresent() && !configs.isDenied(topic);
    }

    private Inputs inputs(String topic) {
        return new Inputs(
                mirror.cluster().configs().overrides(topic),
                configs.last(topic),
                configs.isDenied(topic),
                isActive(topic),
                mirror.isRestoring(topic),
                isStartHeld(topic));
    }

    /** How many changes of the topic wait for the operator. A held log start counts if no config is held. */
    int heldCount(String topic) {
        return heldCount(inputs(topic));
    }

    private int heldCount(Inputs inputs) {
        long held = inputs.source().stream()
                .flatMap(
                        last -> mirror
                                .destinationConfigs(inputs.overrides())
                                .changes(last, inputs.restoring() || acceptsAll())
                                .stream())
                .filter(change -> change.action() == Action.HELD)
                .count();
        return Math.max((int) held, inputs.startHeld() ? 1 : 0);
    }

    boolean isStartHeld(String topic) {
        return !acceptsAll() && (heldStarts.contains(topic) || RetentionRules.isStartHeld(destination(topic)));
    }

    /** The topic keeps what the source deletes until an operator accepts, even if the source reverts its change. */
    public void holdStart(String topic) {
        if (!isStartHeld(topic)) {
            heldStarts.add(topic);
            timer.now(() -> {});
        }
    }

    /** Whether a changed broker default has altered the retention or compaction of a mirror topic since its last sync. */
    boolean defaultsChanged() {
        return cleaningValues.keySet().stream().anyMatch(topic -> !pins(topic).isEmpty());
    }

    private Map<String, String> pins(String topic) {
        return RetentionRules.pins(destination(topic), cleaningValues.getOrDefault(topic, Map.of()));
    }

    private boolean acceptsAll() {
        return mirror.config().syncs().destructiveConfigs();
    }

    private DestinationConfigs destination(String topic) {
        return mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
    }

    private boolean isActive(String topic) {
        return mirror.cluster()
                .topic(topic)
                .filter(local -> local.role().isMirroredBy(mirror.name()))
                .isPresent();
    }

    /** DescribeConfigs goes by name, so its result may belong to a newer topic, whose cleanup policy must not apply to this copy. */
    private boolean isRecreated(String topic) {
        return mirror.cluster()
                .topic(topic)
                .filter(local -> !source.same(new SourceKey(topic, local.sourceTopicId(), 0)))
                .isPresent();
    }

    private void round(Done done) {
        Set<LocalTopic> all = new HashSet<>(mirror.cluster().topicsOf(mirror.name()));
        Set<String> names = new TreeSet<>();
        all.forEach(topic -> names.add(topic.name()));
        configs.retain(names);
        names.removeIf(topic -> !isActive(topic));
        accepted.retainAll(names);
        heldStarts.retainAll(names);
        cleaningValues.keySet().retainAll(names);
        List<String> active = List.copyOf(names);
        if (names.size() > FEW_TOPICS && !seen.isEmpty() && timer.tryPartial()) {
            all.stream().filter(seen::contains).forEach(topic -> names.remove(topic.name()));
        }
        seen = all;
        new Round(active, List.copyOf(names), done).begin();
    }

    private final class Round {
        private final List<String> topics;
        private final List<String> toRead;
        private final Done done;
        private final List<Problem> troubles = new ArrayList<>();
        private final Set<String> released = new HashSet<>();

        /** Most topics of a large mirror have the same inputs, and so the same results. */
        private final Map<List<Map<String, String>>, Map<String, String>> pinsByInputs = new HashMap<>();

        private final Map<Comparison, List<Change>> changesByInputs = new HashMap<>();

        Round(List<String> topics, List<String> toRead, Done done) {
            this.toRead = toRead;
            this.topics = topics;
            this.done = done;
        }

        /** Protections are stored first, because they must not wait for a source that is down. */
        void begin() {
            alterEach(topics, this::protections, () -> {
                // From now on the marker holds the log start, so that the coordinator can release it.
                heldStarts.removeIf(topic -> !coordinating && RetentionRules.isStartHeld(destination(topic)));
                configs.read(toRead, this::onRead);
            });
        }

        private void onRead(SourceConfigs.Found found) {
            troubles.addAll(found.problems());
            alterEach(toRead, topic -> decide(topic, found.configs().get(topic)), this::end);
        }

        private void alterEach(List<String> names, Function<String, Map<String, String>> plan, Runnable then) {
            Windows.run(
                    names,
                    CHANGES_IN_FLIGHT,
                    (topic, next) -> {
                        Map<String, String> changes = isActive(topic) ? plan.apply(topic) : Map.of();
                        if (changes.isEmpty()) {
                            next.run();
                        } else {
                            alter(topic, changes, next);
                        }
                    },
                    then);
        }

        private Map<String, String> protections(String topic) {
            DestinationConfigs destination = destination(topic);
            Map<String, String> changes = new HashMap<>(pinsByInputs.computeIfAbsent(
                    List.of(destination.overrides(), cleaningValues.getOrDefault(topic, Map.of())),
                    inputs -> pins(topic)));
            if (heldStarts.contains(topic) && !RetentionRules.isStartHeld(destination)) {
                changes.put(RetentionRules.START_HELD, "true");
            }
            return changes;
        }

        /** @param read null if this round could not read the topic */
        private Map<String, String> decide(String topic, EffectiveConfigs read) {
            if (!coordinating) {
                return Map.of();
            }
            DestinationConfigs destination = destination(topic);
            if (read == null) {
                boolean unknown = configs.isDenied(topic) && configs.last(topic).isEmpty();
                return unknown ? RetentionRules.placeholders(destination) : Map.of();
            }
            // Until its logs are aligned, a restore needs the cleanup policy under which they were written.
            if (isRecreated(topic) || (mirror.isRestoring(topic) && !accepted.contains(topic))) {
                return Map.of();
            }
            boolean accept = accepted.remove(topic) || acceptsAll();
            Map<String, String> changes = new HashMap<>();
            Comparison inputs = new Comparison(destination.overrides(), read, accept);
            for (Change change : changesByInputs.computeIfAbsent(inputs, key -> destination.changes(read, accept))) {
                String key = change.key();
                if (change.action() == Action.APPLY) {
                    changes.put(key, change.value());
                } else if (change.action() == Action.HELD
                        && !destination.overrides().containsKey(key)) {
                    // A held value must not depend on a broker default, which a restart can change.
                    changes.put(key, destination.value(key));
                }
            }
            changes.put(RetentionRules.PLACEHOLDERS, null);
            if (accept) {
                released.add(topic);
                changes.put(RetentionRules.START_HELD, null);
            }
            changes.entrySet()
                    .removeIf(each ->
                            each.getValue() == null && !destination.overrides().containsKey(each.getKey()));
            return changes;
        }

        private void alter(String topic, Map<String, String> changes, Runnable then) {
            mirror.onLoop(
                    mirror.cluster().configs().alter(topic, changes),
                    altered -> {
                        LOG.atInfo()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("topic", topic)
                                .addKeyValue("changes", changes)
                                .log("Changed the configs of a mirror topic");
                        then.run();
                    },
                    failure -> {
                        if (changes.size() == 1) {
                            troubles.add(new Problem(
                                    topic, changes.keySet() + " could not be changed: " + Texts.reason(failure)));
                            then.run();
                        } else {
                            oneByOne(topic, new ArrayDeque<>(changes.entrySet()), then);
                        }
                    });
        }

        /** Applies the changes singly after they were refused together, so that the valid ones take effect. */
        private void oneByOne(String topic, Deque<Map.Entry<String, String>> changes, Runnable then) {
            Map.Entry<String, String> first = changes.poll();
            if (first == null) {
                then.run();
                return;
            }
            Map<String, String> one = new HashMap<>();
            one.put(first.getKey(), first.getValue());
            alter(topic, one, () -> oneByOne(topic, changes, then));
        }

        private Assessment assess(Inputs inputs) {
            DestinationConfigs destination = mirror.destinationConfigs(inputs.overrides());
            boolean allowed = inputs.source()
                    .filter(last -> !inputs.denied())
                    .map(last -> RetentionRules.mayClean(destination.changes(last, false))
                            && !RetentionRules.defaultRemovesMore(destination, last))
                    .orElseGet(() -> RetentionRules.hasOwnRetention(destination)
                            && (inputs.denied()
                                    || RetentionRules.placeholders(destination).isEmpty()));
            return new Assessment(
                    allowed && !inputs.restoring()
                            ? Optional.of(RetentionRules.cleaningValues(destination))
                            : Optional.empty(),
                    heldCount(inputs));
        }

        private void gateCleaning(String topic, Assessment assessment) {
            if (assessment.cleaning().isPresent()) {
                Map<String, String> values = assessment.cleaning().get();
                if (coordinating) {
                    cleaningValues.put(topic, values);
                }
                mirror.cluster().configs().allowCleaning(topic, values);
            } else {
                mirror.cluster().configs().suspendCleaning(topic);
            }
        }

        private void end() {
            heldStarts.removeAll(released);
            int held = 0;
            Map<Inputs, Assessment> known = new HashMap<>();
            List<String> heldFirst = new ArrayList<>();
            List<String> others = new ArrayList<>();
            for (String topic : topics) {
                if (isActive(topic)) {
                    Assessment assessment = known.computeIfAbsent(inputs(topic), this::assess);
                    gateCleaning(topic, assessment);
                    int count = assessment.held();
                    held += count;
                    (count > 0 ? heldFirst : others).add(topic);
                }
            }
            heldFirst.addAll(others);
            List<Notice> notes = differences(heldFirst, NOTES_MAX);
            mirror.meters().configsHeld(held);
            problems = troubles.stream().collect(Collectors.groupingBy(each -> Optional.ofNullable(each.topic())));
            // A deleted topic does not fail the sync of the others.
            troubles.removeIf(Problem::absent);
            String error = troubles.isEmpty()
                    ? null
                    : String.join(
                                    "; ",
                                    troubles.stream()
                                            .limit(PROBLEMS_MAX)
                                            .map(Problem::toString)
                                            .toList())
                            + (troubles.size() > PROBLEMS_MAX
                                    ? "; and " + (troubles.size() - PROBLEMS_MAX) + " more"
                                    : "");
            done.with(error == null && held > 0 ? new Outcome(HELD, null, notes) : Outcome.of(error, notes));
        }
    }
}
