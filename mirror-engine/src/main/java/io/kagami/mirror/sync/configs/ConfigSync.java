package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.configs.ConfigDifference;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.ConfigRules.Action;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.SubstituteConfigs;
import io.kagami.mirror.core.configs.UnsyncedConfigs;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.source.SourceConfigs.Problem;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.mirror.sync.timer.SyncTimer;
import io.kagami.mirror.sync.timer.SyncTimer.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the effective configs of mirror topics key by key, and names what still differs. Changes that would remove present records are held
 * until an operator accepts them. Used on the mirror's loop only.
 */
public final class ConfigSync {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigSync.class);
    private static final int NOTES_MAX = 50;
    private static final int PROBLEMS_MAX = 5;
    private static final int CHANGES_IN_FLIGHT = 128;

    /** Up to this many topics, an early round reads them all. */
    private static final int FEW_TOPICS = 20;

    private static final String HELD = "CONFIG_HELD";
    private static final List<StatusCode> HELD_CODES =
            List.of(StatusCode.CONFIG_HELD, StatusCode.HELD_AFTER_STOP, StatusCode.POLICY_SUSPENDED);

    private final MirrorContext mirror;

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
            HeldRecords marked) {}

    private record Comparison(
            Map<String, String> overrides, EffectiveConfigs source, boolean restoring, boolean accept) {}

    /** @param cleaning the values by which the topic may be cleaned, if it may */
    private record Assessment(Optional<Map<String, String>> cleaning, int held, HeldRecords reverted) {}
    /** The topics whose holds the next round ends, with the source's configs that the operator has accepted. */
    private final Map<String, Optional<EffectiveConfigs>> accepted = new HashMap<>();
    /** The topics whose restore is ready for its configs; taken by the next round. */
    private final Set<String> restored = new HashSet<>();
    /** Topics whose log start is held; a round stores that as a marker. */
    private final Set<String> heldStarts = new HashSet<>();
    /** By topic, the retention and compaction configs that were last compared with the source's. */
    private final Map<String, Map<String, String>> cleaningValues = new HashMap<>();

    /** Only the coordinator changes configs. The other nodes read the source's to decide what they may delete from their own logs. */
    private boolean coordinating;

    private final Supplier<List<TopicDelta>> deltas;
    private final HoldReview review;
    private final HarmlessChanges harmless;
    private final ForeignTopics foreign;

    public ConfigSync(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
        this.review = new HoldReview(mirror, source, leaders);
        this.harmless = new HarmlessChanges(mirror, source, leaders);
        this.foreign = new ForeignTopics(mirror);
        this.mirror = mirror;
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
        this.configs = new SourceConfigs(mirror, source);
        this.timer = new SyncTimer(
                mirror, MirrorMeters.CONFIGS, () -> mirror.options().refreshIntervalMs(), this::round);
    }

    public void coordinate(boolean wanted) {
        coordinating = wanted;
        rereadAll();
        cleaningValues.clear();
        accepted.clear();
        restored.clear();
        review.clear();
    }

    /** The next round covers all topics, even if it is an early one. */
    public void rereadAll() {
        seen = Set.of();
    }

    /** Schedules an early round, which starts the periodic ones. */
    public void soon() {
        timer.soon();
    }

    public void close() {
        timer.close();
    }

    public SyncTimer timer() {
        return timer;
    }

    public SourceConfigs sourceConfigs() {
        return configs;
    }

    /** The next round applies what is held for these topics, unless the source's configs have changed again by then. */
    public void accept(Collection<String> topics) {
        topics.forEach(topic -> accepted.put(topic, configs.last(topic)));
    }

    /** As {@link #accept}, for a round that starts now. If that fails, no later round applies the change. */
    public CompletableFuture<Void> acceptNow(String topic) {
        accept(List.of(topic));
        return timer.now().thenRun(() -> accepted.remove(topic));
    }

    /** Describes the topic's held changes, by the last read of the source's configs. */
    public List<String> heldChanges(String topic) {
        Inputs inputs = inputs(topic);
        return inputs.source().stream()
                .flatMap(last -> baseline(inputs).changes(last, acceptsAll()).stream())
                .filter(change -> change.action() == Action.HELD)
                .map(ConfigRules.Change::why)
                .toList();
    }

    /** The next round undoes what clients have changed in these topics since their failover. It ends no hold. */
    public void restore(Collection<String> topics) {
        restored.addAll(topics);
    }

    /** The topic's configs after a restore, by the last read of the source's. */
    public DestinationConfigs afterRestore(String topic) {
        DestinationConfigs destination = destination(topic);
        return configs.last(topic)
                .filter(last -> !configs.isDenied(topic))
                .map(last -> destination.baseline(true).synced(last, acceptsAll()))
                .orElse(destination);
    }

    /** What the topic's markers and held changes protect, by the last read of the source's configs. */
    public HeldRecords held(String topic, boolean restoring) {
        return marked(topic).plus(heldByChanges(destination(topic).baseline(restoring), configs.last(topic)));
    }

    private HeldRecords heldByChanges(DestinationConfigs baseline, Optional<EffectiveConfigs> read) {
        return read.filter(any -> !acceptsAll()).map(baseline::heldBy).orElse(HeldRecords.NONE);
    }

    private HeldRecords marked(String topic) {
        return acceptsAll()
                ? HeldRecords.NONE
                : HeldRecords.marked(destination(topic)).plus(new HeldRecords(heldStarts.contains(topic), false));
    }

    /** The holds that have outlasted the change that began them. */
    private HeldRecords reverted(Inputs inputs) {
        return inputs.marked().any()
                ? inputs.marked().minus(heldByChanges(baseline(inputs), inputs.source()))
                : HeldRecords.NONE;
    }

    private DestinationConfigs baseline(Inputs inputs) {
        return mirror.destinationConfigs(inputs.overrides()).baseline(inputs.restoring());
    }

    /** What the last round could not do for these topics. */
    public List<Problem> problems(Collection<String> topics) {
        return Stream.concat(topics.stream().distinct().map(Optional::of), Stream.of(Optional.<String>empty()))
                .flatMap(topic -> problems.getOrDefault(topic, List.of()).stream())
                .toList();
    }

    /** The configs of the topic that are not known to equal the source's. Also valid after the topic has stopped. */
    public List<Notice> differences(String topic) {
        return differences(topic, inputs(topic), any -> true);
    }

    private List<Notice> differences(String topic, Inputs inputs, Predicate<ConfigDifference> which) {
        DestinationConfigs destination = mirror.destinationConfigs(inputs.overrides());
        List<ConfigDifference> differences = new ArrayList<>();
        Consumer<Notice> add = notice -> differences.add(ConfigDifference.of(notice));
        boolean active = inputs.active();
        if (inputs.denied()) {
            add.accept((active ? StatusCode.CONFIGS_DENIED : StatusCode.CONFIGS_WERE_DENIED).of());
        } else if (inputs.source().isEmpty()) {
            add.accept(StatusCode.CONFIGS_NOT_READ.of());
        }
        List<String> placeholders = RetentionRules.placeholderKeys(destination).stream()
                .map(key -> key + "=" + destination.value(key))
                .toList();
        if (!placeholders.isEmpty()) {
            StatusCode code = active ? StatusCode.PLACEHOLDERS : StatusCode.PLACEHOLDERS_REMAIN;
            add.accept(code.of("configs", String.join(", ", placeholders)));
        }
        Function<String, Notice> held = change -> active
                ? mirror.config()
                        .prefix()
                        .adapt(StatusCode.CONFIG_HELD.of("mirror", mirror.name(), "topic", topic, "change", change))
                : StatusCode.CONFIG_NOT_APPLIED.of("change", change);
        inputs.source().ifPresent(last -> differences.addAll(baseline(inputs).differences(last, acceptsAll(), held)));
        HeldRecords reverted = reverted(inputs);
        if (reverted.any()) {
            add.accept(held.apply(
                            "the removal of records that the source may have " + reverted.participle() + " by mistake")
                    .with("records", reverted.participle()));
        }
        if (!active && inputs.marked().any()) {
            add.accept(inputs.marked().afterStop());
        }
        if (!active) {
            SourcePolicy.suspension(destination).ifPresent(add);
        }
        return differences.stream()
                .filter(which)
                .map(each -> each.notice().map(Printable::text))
                .toList();
    }

    /** Topics with the same difference share a notice. */
    public List<Notice> differences(Collection<String> topics, Predicate<ConfigDifference> which) {
        Findings shared = new Findings();
        Map<Inputs, List<Notice>> known = new HashMap<>();
        for (String topic : topics) {
            List<Notice> alike = known.computeIfAbsent(inputs(topic), inputs -> differences(topic, inputs, which));
            boolean namesTopic = alike.stream().anyMatch(notice -> notice.is(StatusCode.CONFIG_HELD));
            (namesTopic ? differences(topic, inputs(topic), which) : alike)
                    .forEach(notice -> shared.add(notice, topic));
        }
        return shared.notices("topics");
    }

    private List<Notice> firstDifferences(Collection<String> topics) {
        List<Notice> all = differences(topics, any -> true);
        return all.size() <= NOTES_MAX
                ? all
                : Stream.concat(
                                all.stream().limit(NOTES_MAX),
                                Stream.of(StatusCode.SYNC_NOTE.of(
                                        "reason",
                                        (all.size() - NOTES_MAX)
                                                + " more configs; a failover with --dry-run lists them by topic")))
                        .toList();
    }

    /** Whether the source's configs of the topic have been read, and still may be. */
    public boolean isKnown(String topic) {
        return configs.last(topic).isPresent() && !configs.isDenied(topic);
    }

    private Inputs inputs(String topic) {
        return new Inputs(
                mirror.cluster().configs().overrides(topic),
                configs.last(topic),
                configs.isDenied(topic),
                isActive(topic),
                mirror.isRestoring(topic),
                marked(topic));
    }

    /** How many changes of the topic wait for the operator. Held records count as one if no config is held. */
    private int heldCount(Inputs inputs) {
        long held = inputs.source().stream()
                .flatMap(last -> baseline(inputs).changes(last, acceptsAll()).stream())
                .filter(change -> change.action() == Action.HELD)
                .count();
        return Math.max((int) held, inputs.marked().any() ? 1 : 0);
    }

    /** A stopped topic grows until its hold has ended and it has a policy. */
    private boolean growsAfterStop(Map<String, String> overrides) {
        DestinationConfigs destination = mirror.destinationConfigs(overrides);
        return HeldRecords.marked(destination).any()
                || SourcePolicy.suspension(destination).isPresent();
    }

    boolean isStartHeld(String topic) {
        return marked(topic).deleted();
    }

    /** The topic keeps what the source deletes until an operator accepts, even if the source reverts its change. */
    public void holdStart(String topic) {
        forgetReplaced();
        if (!isStartHeld(topic)) {
            heldStarts.add(topic);
            timer.now();
        }
    }

    /** Whether a changed broker default has altered the retention or compaction of a mirror topic since its last sync. */
    public boolean defaultsChanged() {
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

    /** A name can pass to another topic between two rounds, which must inherit no hold and no config. */
    private void forgetReplaced() {
        for (TopicDelta delta : deltas.get()) {
            if (delta.before() != null
                    && (delta.after() == null
                            || !delta.after().topicId().equals(delta.before().topicId()))) {
                heldStarts.remove(delta.name());
                accepted.remove(delta.name());
                restored.remove(delta.name());
                cleaningValues.remove(delta.name());
                configs.forget(delta.name());
            }
        }
    }

    private CompletableFuture<Outcome> round() {
        forgetReplaced();
        Set<LocalTopic> all = new HashSet<>(mirror.cluster().topicsOf(mirror.name()));
        Set<String> names = new TreeSet<>();
        all.forEach(topic -> names.add(topic.name()));
        configs.retain(names);
        // A hold is stored even if its topic has just stopped. From then on, an operator may end it.
        heldStarts.removeIf(topic -> !names.contains(topic)
                || (!isActive(topic) && destination(topic).overrides().containsKey(RetentionRules.START_HELD)));
        names.removeIf(topic -> !isActive(topic));
        accepted.keySet().retainAll(names);
        restored.retainAll(names);
        cleaningValues.keySet().retainAll(names);
        List<String> active = List.copyOf(names);
        if (names.size() > FEW_TOPICS && !seen.isEmpty() && timer.tryPartial()) {
            all.stream().filter(seen::contains).forEach(topic -> names.remove(topic.name()));
        }
        if (!coordinating) {
            names.removeAll(foreign.skipped());
        }
        seen = all;
        return new Round(active, List.copyOf(names)).run();
    }

    private final class Round {
        private final List<String> topics;
        private final List<String> toRead;

        private final List<Problem> troubles = new ArrayList<>();
        private final Set<String> released = new HashSet<>();

        /** Most topics of a large mirror have the same inputs, and so the same results. */
        private final Map<List<Map<String, String>>, Map<String, String>> pinsByInputs = new HashMap<>();

        private final Map<Comparison, Map<String, String>> changesByInputs = new HashMap<>();

        Round(List<String> topics, List<String> toRead) {
            this.toRead = toRead;
            this.topics = topics;
        }

        /** Protections are stored first, because they must not wait for a source that is down. */
        CompletableFuture<Outcome> run() {
            return alterEach(
                            Stream.concat(topics.stream(), heldStarts.stream())
                                    .distinct()
                                    .toList(),
                            this::protections)
                    .thenCompose(stored -> {
                        // From now on the marker holds the log start, so that the coordinator can release it.
                        heldStarts.removeIf(topic -> !coordinating && RetentionRules.isStartHeld(destination(topic)));
                        return configs.read(toRead);
                    })
                    .thenCompose(found -> {
                        troubles.addAll(found.problems());
                        foreign.onRead(coordinating ? Set.of() : found.configs().keySet());
                        return alterEach(
                                        toRead,
                                        topic -> decide(topic, found.configs().get(topic)))
                                .thenCompose(altered -> acceptHarmless(found))
                                .thenCompose(altered -> endEmptyHolds(found));
                    })
                    .thenApply(altered -> end());
        }

        /** The changes are held and marked by now, so a slow or failed review loses nothing. */
        private CompletableFuture<List<Void>> acceptHarmless(SourceConfigs.Found found) {
            Map<String, EffectiveConfigs> held = new TreeMap<>();
            Map<Inputs, Boolean> known = new HashMap<>();
            found.configs().forEach((topic, read) -> {
                if (mayAccept(topic) && known.computeIfAbsent(inputs(topic), this::holdsChange)) {
                    held.put(topic, read);
                }
            });
            return harmless.find(held)
                    .thenCompose(names -> alterEach(
                            names, topic -> mayAccept(topic) ? acceptance(topic, held.get(topic)) : Map.of()));
        }

        private boolean mayAccept(String topic) {
            return coordinating && isActive(topic) && !mirror.isRestoring(topic);
        }

        private boolean holdsChange(Inputs inputs) {
            return heldByChanges(baseline(inputs), inputs.source()).any();
        }

        private Map<String, String> acceptance(String topic, EffectiveConfigs read) {
            Map<String, String> changes =
                    new HashMap<>(changes(new Comparison(destination(topic).overrides(), read, false, true)));
            changes.putAll(release(topic, new HeldRecords(true, true)));
            return changes;
        }

        private CompletableFuture<List<Void>> endEmptyHolds(SourceConfigs.Found found) {
            heldStarts.removeAll(released);
            released.clear();
            Map<String, HeldRecords> reverted = new TreeMap<>();
            if (coordinating) {
                toRead.stream()
                        .filter(topic -> found.configs().containsKey(topic) || configs.isDenied(topic))
                        .forEach(topic -> reverted.put(topic, reverted(inputs(topic))));
            }
            return review.findEmpty(reverted)
                    .thenCompose(empty -> alterEach(
                            empty.keySet(),
                            topic -> coordinating && isActive(topic) ? release(topic, empty.get(topic)) : Map.of()));
        }

        private Map<String, String> release(String topic, HeldRecords records) {
            Map<String, String> changes = new HashMap<>();
            if (records.deleted()) {
                released.add(topic);
                changes.put(RetentionRules.START_HELD, null);
            }
            if (records.compacted()) {
                changes.put(RetentionRules.COMPACTION_HELD, null);
            }
            changes.keySet().retainAll(destination(topic).overrides().keySet());
            return changes;
        }

        private CompletableFuture<List<Void>> alterEach(
                Collection<String> names, Function<String, Map<String, String>> plan) {
            return mirror.flow().each(names, CHANGES_IN_FLIGHT, topic -> alter(topic, plan.apply(topic)));
        }

        private Map<String, String> protections(String topic) {
            DestinationConfigs destination = destination(topic);
            Map<String, String> changes = new HashMap<>(
                    !isActive(topic)
                            ? Map.of()
                            : pinsByInputs.computeIfAbsent(
                                    List.of(destination.overrides(), cleaningValues.getOrDefault(topic, Map.of())),
                                    inputs -> pins(topic)));
            if (coordinating && isActive(topic)) {
                changes.putAll(mirror.offloadOverrides(topic, destination.overrides(), Optional.empty()));
                if (mirror.cluster().supports(Feature.FORMAT_11)) {
                    changes.putAll(SourceReplicas.change(destination.overrides(), configs.replicas(topic)));
                }
            }
            if (heldStarts.contains(topic) && !RetentionRules.isStartHeld(destination)) {
                changes.put(RetentionRules.START_HELD, "true");
            }
            return changes;
        }

        /** @param read null if this round could not read the topic */
        private Map<String, String> decide(String topic, EffectiveConfigs read) {
            if (!coordinating || !isActive(topic) || (read == null && !configs.isDenied(topic))) {
                return Map.of();
            }
            DestinationConfigs destination = destination(topic);
            boolean byOperator = configs.last(topic).equals(accepted.remove(topic));
            boolean accept = byOperator || acceptsAll();
            boolean restoring = mirror.isRestoring(topic);
            Map<String, String> changes =
                    new HashMap<>(mirror.offloadOverrides(topic, destination.overrides(), Optional.ofNullable(read)));
            if (read == null) {
                changes.putAll(configs.last(topic).isEmpty() ? placeholders(destination) : Map.of());
                changes.putAll(accept ? SourcePolicy.onRelease(destination) : Map.of());
            } else if (!restoring || restored.remove(topic) || byOperator) {
                changes.putAll(changesByInputs.computeIfAbsent(
                        new Comparison(destination.overrides(), read, restoring, accept), this::changes));
            } else if (!accept) {
                // Until its logs are aligned, a restore needs the cleanup policy under which they were written.
                Map<String, String> wanted = new HashMap<>(destination.overrides());
                wanted.putAll(markers(destination.baseline(true), read));
                changes.putAll(destination.changesTo(withSourcePolicy(wanted, read)));
            }
            if (accept) {
                changes.putAll(release(topic, new HeldRecords(true, true)));
            }
            return Collections.unmodifiableMap(changes);
        }

        private Map<String, String> placeholders(DestinationConfigs destination) {
            Map<String, String> changes = new HashMap<>(RetentionRules.placeholders(destination));
            if (!changes.isEmpty() && !destination.overrides().containsKey(RetentionRules.ACCEPTED)) {
                changes.put(RetentionRules.ACCEPTED, RetentionRules.encodeAccepted(destination::value));
            }
            return changes;
        }

        private Map<String, String> changes(Comparison inputs) {
            DestinationConfigs destination = mirror.destinationConfigs(inputs.overrides());
            DestinationConfigs baseline = destination.baseline(inputs.restoring());
            DestinationConfigs synced = baseline.synced(inputs.source(), inputs.accept());
            Map<String, String> wanted = new HashMap<>(SubstituteConfigs.synced(synced, inputs.source()));
            wanted.remove(RetentionRules.PLACEHOLDERS);
            // An operator has ended these holds while the topic was stopped.
            wanted.remove(RetentionRules.START_HELD, "false");
            wanted.remove(RetentionRules.COMPACTION_HELD, "false");
            if (inputs.accept() || !baseline.heldBy(inputs.source()).any()) {
                wanted.remove(RetentionRules.ACCEPTED);
            } else {
                wanted.putAll(markers(destination.baseline(true), inputs.source()));
            }
            if (mirror.cluster().supports(Feature.FORMAT_11)) {
                UnsyncedConfigs.mark(wanted, destination, inputs.source());
            }
            wanted.remove(RetentionRules.SOURCE_POLICY);
            return destination.changesTo(inputs.accept() ? wanted : withSourcePolicy(wanted, inputs.source()));
        }

        /** The source may be gone when the hold ends. */
        private Map<String, String> withSourcePolicy(Map<String, String> overrides, EffectiveConfigs read) {
            String policy = SourcePolicy.toStore(mirror.destinationConfigs(overrides), read);
            Map<String, String> all = new HashMap<>(overrides);
            all.compute(RetentionRules.SOURCE_POLICY, (key, before) -> policy);
            return all;
        }

        /** The source can remove records and revert its change before the next read, so a held change is marked at once. */
        private Map<String, String> markers(DestinationConfigs baseline, EffectiveConfigs read) {
            HeldRecords unmarked = baseline.heldBy(read).minus(HeldRecords.marked(baseline));
            Map<String, String> markers = new HashMap<>();
            if (unmarked.deleted()) {
                markers.put(RetentionRules.START_HELD, "true");
            }
            if (unmarked.compacted()) {
                markers.put(RetentionRules.COMPACTION_HELD, "true");
            }
            return markers;
        }

        private CompletableFuture<Void> alter(String topic, Map<String, String> changes) {
            if (changes.isEmpty()) {
                return completedFuture(null);
            }
            return mirror.flow()
                    .on(mirror.cluster().configs().alter(topic, changes))
                    .thenRun(() -> LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", topic)
                            .addKeyValue("changes", changes)
                            .log("Changed the configs of a mirror topic"))
                    .exceptionallyCompose(failure -> {
                        if (changes.size() > 1) {
                            return oneByOne(topic, changes);
                        }
                        troubles.add(new Problem(
                                topic, changes.keySet() + " could not be changed: " + Texts.reason(failure)));
                        return completedFuture(null);
                    });
        }

        /** Applies the changes singly after they were refused together, so that the valid ones take effect. */
        private CompletableFuture<Void> oneByOne(String topic, Map<String, String> changes) {
            return mirror.flow()
                    .each(changes.keySet(), 1, key -> alter(topic, Collections.singletonMap(key, changes.get(key))))
                    .thenApply(all -> null);
        }

        private Assessment assess(Inputs inputs) {
            DestinationConfigs destination = mirror.destinationConfigs(inputs.overrides());
            boolean allowed = inputs.source()
                    .filter(last -> !inputs.denied())
                    .map(last -> RetentionRules.mayClean(destination, last)
                            && !RetentionRules.defaultRemovesMore(destination, last))
                    .orElseGet(() -> RetentionRules.hasOwnRetention(destination)
                            && (inputs.denied()
                                    || RetentionRules.placeholders(destination).isEmpty()));
            return new Assessment(
                    allowed && !inputs.restoring()
                            ? Optional.of(RetentionRules.cleaningValues(destination))
                            : Optional.empty(),
                    heldCount(inputs),
                    reverted(inputs));
        }

        /** @param compared false if this round has left the topic out, which must not count as a comparison */
        private void gateCleaning(String topic, Assessment assessment, boolean compared) {
            if (assessment.cleaning().isPresent()) {
                Map<String, String> values = assessment.cleaning().get();
                if (coordinating) {
                    cleaningValues.put(topic, values);
                }
                if (compared) {
                    mirror.cluster().configs().allowCleaning(topic, values);
                }
            } else {
                mirror.cluster().configs().suspendCleaning(topic);
            }
        }

        private Outcome end() {
            heldStarts.removeAll(released);
            int held = 0;
            int reverted = 0;
            Map<Inputs, Assessment> known = new HashMap<>();
            Set<String> compared = new HashSet<>(toRead);
            List<String> heldFirst = new ArrayList<>();
            List<String> others = new ArrayList<>();
            for (String topic : topics) {
                if (isActive(topic)) {
                    Assessment assessment = known.computeIfAbsent(inputs(topic), this::assess);
                    gateCleaning(topic, assessment, compared.contains(topic));
                    int count = assessment.held();
                    held += count;
                    reverted += assessment.reverted().any() ? 1 : 0;
                    (count > 0 ? heldFirst : others).add(topic);
                }
            }
            // The alert of a stopped topic must not end while it grows.
            Map<Map<String, String>, Boolean> grows = new HashMap<>();
            for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
                if (topic.role().isStopped()
                        && grows.computeIfAbsent(
                                mirror.cluster().configs().overrides(topic.name()), ConfigSync.this::growsAfterStop)) {
                    held++;
                    reverted += HeldRecords.marked(destination(topic.name())).any() ? 1 : 0;
                    heldFirst.add(topic.name());
                }
            }
            heldFirst.addAll(others);
            List<Notice> notes = firstDifferences(heldFirst);
            mirror.meters().configsHeld(held, reverted);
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
            return error == null && held > 0 ? new Outcome(HELD, null, notes) : Outcome.of(error, notes);
        }
    }

    /** What a round would report about these topics. */
    public List<Notice> notes(List<LocalTopic> topics) {
        return firstDifferences(topics.stream()
                .map(LocalTopic::name)
                .filter(topic -> isActive(topic)
                        || growsAfterStop(mirror.cluster().configs().overrides(topic)))
                .toList());
    }

    /** A topic that stays on the disks against the mirror's filter is no difference for applications, but can fill them. */
    public List<Notice> warnings(Collection<LocalTopic> topics) {
        Optional<String> refusal =
                Optional.ofNullable(mirror.cluster().configs().problem(Offloading.ENABLE, "true"));
        List<String> local = topics.stream()
                .map(LocalTopic::name)
                .filter(topic ->
                        mirror.config().offload().includes(topic) && isActive(topic) && !mirror.compacted(topic))
                .filter(topic -> destination(topic).overrides().containsKey(Offloading.ENABLE)
                        ? !Offloading.of(destination(topic)::value).enabled()
                        : refusal.isPresent())
                .toList();
        return local.isEmpty()
                ? List.of()
                : List.of(StatusCode.NOT_OFFLOADING.of(
                        "topics",
                        Texts.some(local),
                        "reason",
                        refusal.orElse("remote.storage.enable is false, or remote.log.copy.disable is true")));
    }

    /** The config differences while anything is held, also if the round has failed. */
    public List<Notice> heldNotices() {
        List<Notice> notes = timer.last().notes();
        return notes.stream().anyMatch(note -> HELD_CODES.stream().anyMatch(note::is)) ? notes : List.of();
    }
}
