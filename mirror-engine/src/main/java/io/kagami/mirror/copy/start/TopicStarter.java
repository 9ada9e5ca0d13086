package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.copy.start.core.DiscoveredTopics;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.RejoinGate;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.sync.acls.AclGate;
import io.kagami.mirror.sync.acls.AclRounds;
import io.kagami.mirror.sync.acls.SourceProtection;
import io.kagami.mirror.sync.configs.TopicOverrides;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Resolves the names and patterns of a start, and creates each topic or checks the existing one. Used on the mirror's loop only. */
public final class TopicStarter {
    /** Enough to amortize the rounds of state writes and fetches. Later metadata waits while a node creates their logs. */
    private static final int PARTITIONS_AT_ONCE = 2_000;

    /** An existing topic counts as at least this many partitions, because its check sends requests of its own to the source and the leaders. */
    private static final int EXISTING_TOPIC_WEIGHT = 4;

    private static final int LARGE_START_TOPICS = 128;

    /** The first batch of a large start is small, so that mirroring begins while the configs of the other topics are read. */
    private static final int TOPICS_FIRST = 16;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final ExistingTopicCheck.Previewer previewer;
    private final TopicOverrides overrides;
    private final StartResolver starts;
    private final AclGate acls;
    private final RejoinGate rejoin;

    /** @param acls the gate for the topics that this start creates */
    private record Start(ClusterMetadata metadata, Set<Flag> permits, AclRounds acls, Observer observer) {}

    /** Follows the progress of a start. */
    public interface Observer {
        default void onOwnCopies(List<String> skipped) {}

        default void onSelected(int topics) {}

        /** The result of a topic that must be left as it is. */
        default Optional<TopicResult> skip(String topic) {
            return Optional.empty();
        }

        default void onTopicDone(TopicResult result) {}
    }

    public TopicStarter(
            MirrorContext mirror,
            SourceCluster source,
            ExistingTopicCheck.Previewer previewer,
            SourceConfigs configs,
            AclGate acls,
            RejoinGate rejoin) {
        this.acls = acls;
        this.rejoin = rejoin;
        this.mirror = mirror;
        this.source = source;
        this.previewer = previewer;
        this.overrides = new TopicOverrides(mirror, configs);
        this.starts = new StartResolver(mirror, source);
    }

    DiscoveredTopics discovered() {
        return starts.discovered();
    }

    /** Names the topic configs that could not be applied, newest last. The list is bounded. */
    public List<Notice> notes() {
        return overrides.notes();
    }

    /** The start command. */
    CompletableFuture<List<TopicResult>> start(TopicRequest request, Observer observer) {
        return source.topicsFor(request.topics())
                .thenCompose(metadata -> source.mirrors().refresh().thenCompose(refreshed -> {
                    List<TopicResult> refused = new ArrayList<>();
                    List<String> names =
                            new ArrayList<>(resolve(request.topics(), request.exclude(), metadata, refused));
                    List<String> copies = ownCopies(names, request.topics());
                    names.removeAll(Set.copyOf(copies));
                    observer.onOwnCopies(copies);
                    refuseUnsureCopies(names, request.topics(), refused);
                    observer.onSelected(names.size());
                    return acls.admit()
                            .thenCompose(admitted -> startAdmitted(names, metadata, request.permits(), observer))
                            .thenApply(results -> concat(results, refused));
                }));
    }

    private static List<TopicResult> concat(List<TopicResult> first, List<TopicResult> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** The topics that a pattern skips. A start that selects nothing else is a premature failback, and is left to be refused. */
    public List<String> ownCopies(Collection<String> selected, List<String> words) {
        List<String> copies = selected.stream()
                .filter(name -> source.mirrors().isOwnCopy(name) && !words.contains(name))
                .sorted()
                .toList();
        return copies.size() == selected.size() && !words.isEmpty() ? List.of() : copies;
    }

    /** The selected topics that only their own name starts, because they may be copies of this cluster's topics. */
    List<String> unsureCopies(Collection<String> selected, List<String> words) {
        return selected.stream()
                .filter(name -> source.mirrors().mayBeMirrorMakerCopy(name)
                        && !words.contains(name)
                        && !words.contains(CommandText.onlyMatching(name)))
                .toList();
    }

    /** Moves the {@link #unsureCopies} from the selected topics to the refused ones. */
    public void refuseUnsureCopies(Collection<String> selected, List<String> words, List<TopicResult> refused) {
        for (String name : unsureCopies(selected, words)) {
            selected.remove(name);
            refused.add(TopicResult.of(name, Errors.INVALID_REQUEST, StatusCode.MIRRORMAKER_COPY_UNSURE.of()));
        }
    }

    /** Starts the topic that the source has created in place of a mirrored one, whose copy has been deleted. */
    public CompletableFuture<List<TopicResult>> startRecreated(String topic) {
        discovered().onRecreated(topic);
        return startNamed(List.of(topic), Set.of(), new Observer() {});
    }

    /** As {@link #start}, but no name is taken for a pattern. */
    public CompletableFuture<List<TopicResult>> startNamed(List<String> topics, Set<Flag> permits, Observer observer) {
        if (topics.isEmpty()) {
            return completedFuture(List.of());
        }
        return source.metadata(topics).thenCompose(metadata -> {
            List<TopicResult> refused = new ArrayList<>();
            Set<String> names = new LinkedHashSet<>();
            TopicSelector any = TopicSelector.of(List.of(), List.of());
            topics.forEach(topic -> startByName(topic, any, metadata, names, refused));
            return startAll(List.copyOf(names), metadata, permits, observer)
                    .thenApply(results -> concat(results, refused));
        });
    }

    /** The source topics that the words select. Words that select nothing are added to {@code refused}. */
    public List<String> resolve(
            List<String> words, List<String> exclude, ClusterMetadata metadata, List<TopicResult> refused) {
        Set<String> names = new LinkedHashSet<>();
        TopicSelector taken = TopicSelection.selector(List.of(), exclude);
        Map<String, Boolean> excluded = new HashMap<>();
        for (String word : words) {
            boolean name = !word.equals(TopicSelector.ALL)
                    && (metadata.topics().containsKey(word) || TopicSelector.plainName(word));
            if (name) {
                startByName(word, taken, metadata, names, refused);
                continue;
            }
            TopicSelector pattern = TopicSelection.selector(List.of(word), List.of());
            boolean any = false;
            for (ClusterMetadata.Topic topic : metadata.topics().values()) {
                if (topic.errorCode() == 0
                        && !topic.internal()
                        && pattern.matches(topic.name())
                        && !excluded.computeIfAbsent(topic.name(), each -> taken.excludedBy(each) != null)
                        && byPattern(topic.name())) {
                    names.add(topic.name());
                    any = true;
                }
            }
            if (!any && !word.equals(TopicSelector.ALL)) {
                refused.add(new TopicResult(
                        word,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        "no source topic matches this pattern. Excluded and stopped topics are "
                                + "skipped; to start a stopped topic, give its full name"
                                + TopicSelection.prefixHint(mirror)));
            }
        }
        return List.copyOf(names);
    }

    private void startByName(
            String name, TopicSelector taken, ClusterMetadata metadata, Set<String> names, List<TopicResult> refused) {
        String rule = mirror.config().exclude().excludedBy(name);
        ClusterMetadata.Topic topic = metadata.topics().get(name);
        Optional<TopicResult> unprefixed = TopicSelection.withoutPrefix(mirror, name);
        if (unprefixed.isPresent()) {
            refused.add(unprefixed.get());
        } else if (rule != null) {
            refused.add(TopicResult.of(name, Errors.INVALID_REQUEST, StatusCode.EXCLUDED_BY_RULE.of("rule", rule)));
        } else if ((topic == null || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                && mirror.cluster()
                        .topic(name)
                        .filter(local -> mirror.name().equals(local.mirror()))
                        .isPresent()) {
            refused.add(TopicResult.of(
                    name,
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    mirror.cluster().topic(name).orElseThrow().role().isStopped()
                            ? StatusCode.RESTORE_OF_DELETED.of()
                            : mirror.config().prefix().adapt(StatusCode.TOPIC_DELETED.of())));
        } else if (topic == null || topic.errorCode() != 0) {
            Errors error = topic == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(topic.errorCode());
            refused.add(new TopicResult(
                    name,
                    error.code(),
                    "the source returned an error: " + error.message()
                            + (error == Errors.TOPIC_AUTHORIZATION_FAILED
                                    ? " Add ACLs that allow the mirror's principal READ and DESCRIBE_CONFIGS on it."
                                    : "")));
        } else if (taken.excludedBy(name) == null) {
            names.add(name);
        }
    }

    /** Patterns skip excluded topics, and stopped topics of any mirror, which clients may be writing to. */
    private boolean byPattern(String topic) {
        if (mirror.config().exclude().excludedBy(topic) != null
                || mirror.pushed(topic).isPresent()) {
            return false;
        }
        Optional<LocalTopic> local = mirror.cluster().topic(topic);
        return local.isEmpty() || !local.get().role().isStopped();
    }

    /** Starts the topics, a few at a time, and completes with one result each. */
    public CompletableFuture<List<TopicResult>> startAll(
            List<String> names, ClusterMetadata metadata, Set<Flag> permits) {
        return startAll(names, metadata, permits, new Observer() {});
    }

    /** The copy of a topic that the mirror has already, such as one that is restored, becomes no more open than it is. */
    private CompletableFuture<List<TopicResult>> startAll(
            List<String> names, ClusterMetadata metadata, Set<Flag> permits, Observer observer) {
        Map<Boolean, List<String>> own = names.stream()
                .collect(Collectors.partitioningBy(name -> mirror.cluster()
                        .topic(name)
                        .filter(local -> mirror.name().equals(local.mirror()))
                        .isPresent()));
        if (own.get(false).isEmpty()) {
            return startAdmitted(names, metadata, permits, observer);
        }
        return acls.refusal().thenCompose(refusal -> {
            List<TopicResult> refused = refusal.stream()
                    .flatMap(cause -> own.get(false).stream()
                            .map(name -> TopicResult.of(name, SourceProtection.errorOf(cause), cause)))
                    .toList();
            return startAdmitted(refused.isEmpty() ? names : own.get(true), metadata, permits, observer)
                    .thenApply(results -> concat(refused, results));
        });
    }

    private CompletableFuture<List<TopicResult>> startAdmitted(
            List<String> names, ClusterMetadata metadata, Set<Flag> permits, Observer observer) {
        if (names.isEmpty()) {
            return completedFuture(List.of());
        }
        return source.mirrors().paths().thenCompose(reported -> {
            List<TopicResult> refused = new ArrayList<>();
            List<String> clear = new ArrayList<>();
            for (String name : names) {
                Optional<Failure> loop = source.mirrors().loop(name);
                if (!reported.ok()) {
                    refused.add(new TopicResult(
                            name,
                            Errors.NETWORK_EXCEPTION.code(),
                            "the check for a mirroring loop could not be completed: " + reported.failure()));
                } else if (loop.isPresent()) {
                    refused.add(TopicResult.of(
                            name, Errors.INVALID_REQUEST, loop.get().cause()));
                } else {
                    clear.add(name);
                }
            }
            refuseWithoutHeap(clear, metadata, refused);
            return syncAcls(clear, permits.contains(Permit.DRY_RUN) ? AclRounds.NONE : acls)
                    .thenCompose(gate -> startClear(clear, new Start(metadata, permits, gate, observer)))
                    .thenApply(results -> concat(refused, results));
        });
    }

    /** Moves the new topics that would not fit to the refused ones. That comes first, because reading their ACLs and configs takes heap too. */
    private void refuseWithoutHeap(List<String> names, ClusterMetadata metadata, List<TopicResult> refused) {
        SequencedMap<String, Integer> partitions = new LinkedHashMap<>();
        names.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty())
                .forEach(name -> partitions.put(
                        name, metadata.topics().get(name).partitions().size()));
        mirror.cluster().heapShortage(partitions).ifPresent(shortage -> {
            String text = shortage.cause().text();
            List<Notice> causes = List.of(shortage.cause());
            names.stream()
                    .filter(shortage.topics()::contains)
                    .forEach(name -> refused.add(new TopicResult(name, Errors.POLICY_VIOLATION.code(), text, causes)));
            names.removeAll(shortage.topics());
        });
    }

    /**
     * One round serves all new topics. An existing topic has its own after its check, because a refused start must leave its ACLs alone. So does
     * one that is deleted in the meantime, and then created.
     *
     * @return a gate that runs no second round for the new topics
     */
    private CompletableFuture<AclRounds> syncAcls(List<String> names, AclRounds gate) {
        Set<String> absent = names.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty())
                .collect(Collectors.toSet());
        return absent.isEmpty()
                ? completedFuture(gate)
                : gate.afterRound(absent)
                        .thenApply(synced -> topics ->
                                absent.containsAll(topics) ? completedFuture(synced) : gate.afterRound(topics));
    }

    private CompletableFuture<List<TopicResult>> startClear(List<String> names, Start start) {
        if (names.size() <= LARGE_START_TOPICS) {
            return names.isEmpty() ? completedFuture(List.of()) : startBatch(names, start);
        }
        return startBatch(names.subList(0, TOPICS_FIRST), start)
                .thenCompose(first -> startBatch(names.subList(TOPICS_FIRST, names.size()), start)
                        .thenApply(others -> concat(first, others)));
    }

    private CompletableFuture<List<TopicResult>> startBatch(List<String> names, Start start) {
        return overrides.read(names).thenCompose(byTopic -> {
            Batch batch = new Batch(names, start, byTopic);
            batch.more();
            return batch.done;
        });
    }

    /** Starts about {@link #PARTITIONS_AT_ONCE} partitions concurrently. */
    private final class Batch {
        private final Deque<String> left;
        private final Start start;
        private final Map<String, TopicOverrides.Initial> configs;
        private final CompletableFuture<List<TopicResult>> done = new CompletableFuture<>();
        private final List<TopicResult> results = new ArrayList<>();
        private final int all;
        private int runningPartitions;

        Batch(List<String> names, Start start, Map<String, TopicOverrides.Initial> configs) {
            this.left = new ArrayDeque<>(names);
            this.all = names.size();
            this.start = start;
            this.configs = configs;
        }

        void more() {

            // Refilled in large steps, so that the records of many topics are published together.
            if (runningPartitions > PARTITIONS_AT_ONCE / 4) {
                return;
            }
            while (runningPartitions < PARTITIONS_AT_ONCE && !left.isEmpty()) {
                String name = left.poll();
                int weight = weight(name);
                runningPartitions += weight;
                mirror.executor()
                        .post(() -> mirror.whenDone(
                                startOne(
                                        start.metadata().topics().get(name),
                                        configs.get(name).overrides(),
                                        start),
                                result -> finished(result, weight)));
            }
        }

        private int weight(String topic) {
            return Math.max(
                    mirror.cluster().topic(topic).isPresent() ? EXISTING_TOPIC_WEIGHT : 1,
                    start.metadata().topics().get(topic).partitions().size());
        }

        private void finished(TopicResult result, int weight) {
            String notes = Stream.of(
                            result.errorMessage(),
                            configs.get(result.topic()).warning(),
                            VendorTopics.isInternal(mirror.config(), result.topic())
                                    ? VendorTopics.ADVICE.text()
                                    : null)
                    .filter(Objects::nonNull)
                    .collect(Collectors.joining("; "));
            results.add(
                    result.errorCode() != 0 || notes.isEmpty()
                            ? result
                            : new TopicResult(result.topic(), (short) 0, notes, result.causes()));
            runningPartitions -= weight;
            start.observer().onTopicDone(results.get(results.size() - 1));
            if (results.size() == all) {
                done.complete(results);
            } else {
                more();
            }
        }
    }

    private CompletableFuture<TopicResult> startOne(
            ClusterMetadata.Topic topic, Map<String, String> configs, Start start) {
        Optional<TopicResult> skipped = start.observer().skip(topic.name());
        if (skipped.isPresent()) {
            return completedFuture(skipped.get());
        }
        Set<Flag> permits = start.permits();
        Optional<LocalTopic> local = mirror.cluster().topic(topic.name());
        if (local.isEmpty()) {
            return starts.resolve(topic, configs, all -> create(topic, all, start));
        }
        LocalTopic destination = local.get();
        Verdict verdict = mirror.decide(destination, Command.START);
        if (verdict.isRefused()) {
            boolean clashes = verdict.cause().is(StatusCode.TOPIC_IN_OTHER_MIRROR)
                    && new TopicOrigins(mirror.cluster(), source.pinned()).isOtherSource(destination.mirror());
            return completedFuture(TopicResults.refused(
                    topic.name(), verdict.cause().with("prefix", clashes ? mirror.name() + "." : null)));
        }
        if (verdict.isUnchanged()) {
            return completedFuture(
                    permits.contains(Permit.RECOPY)
                            ? TopicResults.invalidState(
                                    topic.name(),
                                    StatusCode.ALREADY_MIRRORED.of("mirror", mirror.name(), "topic", topic.name()))
                            : new TopicResult(
                                    topic.name(),
                                    (short) 0,
                                    permits.contains(Permit.DRY_RUN) ? "the topic is already mirrored" : null));
        }
        Optional<Notice> push = StoredOperation.startingPush(
                mirror.name(), mirror.cluster().operations().of(mirror.name()).stream(), topic.name());
        if (push.isPresent()) {
            return completedFuture(TopicResults.refused(topic.name(), push.get()));
        }
        // A repeated command can race with its first operation, which a new coordinator has resumed.
        return new ExistingTopicCheck(mirror, source, previewer, acls, rejoin, topic, destination, permits)
                .run()
                .thenApply(result -> result.errorCode() != 0 && startedMeanwhile(topic, permits)
                        ? TopicResults.ok(topic.name())
                        : result);
    }

    private CompletableFuture<TopicResult> create(
            ClusterMetadata.Topic topic, Map<String, String> configs, Start start) {
        Map<Integer, Integer> epochs = new HashMap<>();
        for (PartitionInfo info : topic.partitions()) {
            Notice refusal = EpochFence.refusal(info.leaderEpoch());
            if (refusal != null) {
                return completedFuture(TopicResult.of(topic.name(), Errors.INVALID_REQUEST, refusal));
            }
            epochs.put(info.partition(), EpochFence.initial(info.leaderEpoch()));
        }
        Optional<String> holder = mirror.cluster()
                .topicWithId(topic.topicId())
                .map(LocalTopic::name)
                .filter(name -> !name.equals(topic.name()));
        if (holder.isPresent()) {
            return completedFuture(TopicResult.of(
                    topic.name(),
                    Errors.INCONSISTENT_TOPIC_ID,
                    StatusCode.TOPIC_ID_TAKEN
                            .of("name", holder.get())
                            .with("sourceName", source.prefix().strip(topic.name()))));
        }
        Optional<Refused> problem = mirror.cluster().creationProblem(topic.name(), epochs.size());
        if (problem.isPresent() && !startedMeanwhile(topic, Set.of())) {
            return completedFuture(TopicResults.failed(topic.name(), problem.get()));
        }
        if (start.permits().contains(Permit.DRY_RUN)) {
            return completedFuture(new TopicResult(
                    topic.name(),
                    (short) 0,
                    "would be created with " + epochs.size() + (epochs.size() == 1 ? " partition" : " partitions")
                            + (configs.isEmpty() ? "" : " and the configs " + configs)));
        }
        return start.acls()
                .afterRound(List.of(topic.name()))
                .thenCompose(synced ->
                        TopicLock.startWith(synced, mirror, topic.name(), () -> store(topic, epochs, configs)));
    }

    private CompletableFuture<TopicResult> store(
            ClusterMetadata.Topic topic, Map<Integer, Integer> epochs, Map<String, String> configs) {
        return Stages.map(
                mirror.flow()
                        .on(mirror.cluster()
                                .createMirrorTopic(mirror.name(), topic.name(), topic.topicId(), epochs, configs)),
                created -> TopicResults.ok(topic.name()),
                failure -> startedMeanwhile(topic, Set.of())
                        ? TopicResults.ok(topic.name())
                        : TopicResults.failed(topic.name(), failure));
    }

    /** Discovery and a start command may race to create a topic; both then succeed. */
    private boolean startedMeanwhile(ClusterMetadata.Topic topic, Set<Flag> permits) {
        return mirror.cluster()
                .topic(topic.name())
                .filter(destination -> mirror.name().equals(destination.mirror())
                        && destination.role().isFetched())
                .filter(destination -> destination.sourceTopicId().equals(topic.topicId()))
                .filter(destination -> permits.stream()
                        .allMatch(permit -> permit == Mark.RESTORE
                                ? destination.role().isRestoring()
                                : permit instanceof Permit option
                                        && destination.role().permits(option)))
                .isPresent();
    }
}
