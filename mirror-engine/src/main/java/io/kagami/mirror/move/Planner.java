package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.admin.TopicCalls.NewTopic;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Makes one {@link Plan}. It writes to neither cluster. */
final class Planner {
    private static final long FETCH_WAIT_MS = 30_000;
    private static final long SMALL_TOPIC_BYTES = 8 << 20;
    private static final long SMALL_TOPICS_MS = 10_000;
    private static final long STALL_MS = 2_000;
    private static final int VALIDATE_MS = 30_000;
    private static final long POLL_MS = 100;
    private static final long SHORT_LINK_MS = 10;
    private static final String MIN_ISR = "min.insync.replicas";
    private static final String UNCLEAN = "unclean.leader.election.enable";

    private final Side source;
    private final Side target;
    private final Supplier<Relay> relay;
    private final Function<String, Written> written;
    private final boolean acceptsMarkers;
    private final long bytesPerSecond;
    private final List<Finding> refusals = new ArrayList<>();
    private final List<Finding> warnings = new ArrayList<>();
    private final List<NewTopic> creations = new ArrayList<>();
    private final Map<String, Notice> noFillers = new HashMap<>();

    /** By topic, why its samples have offsets that would become markers. */
    private final Map<String, MarkerNeed> markerNeeds = new HashMap<>();

    /** The topics whose copy has begun, so that the samples say little about what is left. */
    private final Set<String> continued = new HashSet<>();

    /** @param relay waits for the node, which starts while the clusters are read */
    Planner(
            Side source,
            Side target,
            Supplier<Relay> relay,
            Function<String, Written> written,
            boolean acceptsMarkers,
            long bytesPerSecond) {
        this.bytesPerSecond = Math.min(bytesPerSecond, PlanSummary.BYTES_PER_SECOND);
        this.acceptsMarkers = acceptsMarkers;
        this.written = written;
        this.source = source;
        this.target = target;
        this.relay = relay;
    }

    /**
     * @param metadata of the topics to plan
     * @param starts see {@link CopyStarts}
     * @param aclTopics those whose ACLs are compared
     * @param whole whether one refusal ends the plan for all topics
     */
    Plan plan(
            ClusterMetadata metadata,
            Map<String, List<Long>> starts,
            GroupReader.Listing listing,
            Collection<String> aclTopics,
            AclCopy.Mode aclMode,
            boolean whole) {
        List<SourceTopic> topics = new TopicSurvey(source, refusals::add).read(metadata, starts, whole);
        Set<String> names = metadata.topics().keySet();
        Set<String> groups = listing.within(names).keySet();
        checkSourceGroups(listing);
        onShareGroups(topics, listing);
        Map<String, Integer> existing = Map.of();
        List<Acl> acls = List.of();
        if (!target.supports(ApiKeys.DESCRIBE_PRODUCERS)) {
            refusals.add(Code.TARGET_UNSUPPORTED.of(
                    null, "the target must be Apache Kafka 2.8 or later, and serve DescribeProducers"));
        } else {
            existing = checkTargetTopics(names);
            checkTargetGroups(groups);
            AclCopy access = new AclCopy(source, target);
            acls = access.plan(aclTopics, aclMode, refusals::add, warnings::add);
            access.missingUsers().ifPresent(warnings::add);
        }
        if (refusals.isEmpty() || !whole) {
            fetch(Plan.admitted(topics, refusals), starts);
            Set<String> buffered = awaitSmallTopics(topics);
            tryPush(topics, existing);
            Set<String> admitted = Set.copyOf(Plan.admitted(topics, refusals));
            List<SourceTopic> unseen = topics.stream()
                    .filter(topic -> admitted.contains(topic.name())
                            && !buffered.contains(topic.name())
                            && !continued.contains(topic.name()))
                    .toList();
            boolean toKagami = !unseen.isEmpty() && target.isKagami();
            unseen.forEach(topic -> judgeSamples(topic, toKagami));
            refusals.addAll(new TargetMarkers(source, target)
                    .refusals(
                            admitted.stream()
                                    .filter(name -> !continued.contains(name))
                                    .sorted()
                                    .toList(),
                            markerNeeds));
        }
        Forecast forecast = new Forecast(topics, noFillers, Pauses.wallMs(), roundTripMs(), bytesPerSecond);
        warnings.addAll(forecast.warnings());
        return new Plan(forecast, starts, creations, existing.keySet(), groups, acls, refusals, warnings);
    }

    private static void onShareGroups(List<SourceTopic> topics, GroupReader.Listing listing) {
        Map<String, List<LogSample>> logs =
                topics.stream().collect(Collectors.toMap(SourceTopic::name, SourceTopic::partitions));
        listing.within(logs.keySet()).values().stream()
                .filter(GroupReader.Group::share)
                .forEach(group -> group.offsets().forEach((at, offset) -> {
                    if (at.partition() < logs.get(at.topic()).size()) {
                        logs.get(at.topic()).get(at.partition()).onShareGroup(offset);
                    }
                }));
    }

    private long roundTripMs() {
        long shortest = Long.MAX_VALUE;
        // The first calls of a new JVM take longer than a short link.
        for (int i = 0; i < (shortest < SHORT_LINK_MS ? 20 : 3); i++) {
            long beganMs = Pauses.nowMs();
            target.metadata(List.of());
            shortest = Math.min(shortest, Pauses.nowMs() - beganMs);
        }
        // The forecast has the time of the broker itself.
        return Math.max(0, shortest - 1);
    }

    private void checkSourceGroups(GroupReader.Listing listing) {
        String remedy = "Allow DESCRIBE on the source's groups to the move's principal";
        if (!listing.denied().isEmpty()) {
            refusals.add(deniedGroups(listing));
        } else if (!AclCopy.mayDescribeCluster(source) && !mayDescribeAnyGroup()) {
            (listing.groups().isEmpty() ? refusals : warnings)
                    .add(Code.GROUPS_MAY_BE_HIDDEN.of(
                            null,
                            "the source hides the groups that the move may not describe, and their offsets do not move. "
                                    + remedy));
        }
    }

    static Finding deniedGroups(GroupReader.Listing listing) {
        return Code.SOURCE_DENIES.of(
                null,
                "the source denies DESCRIBE on the groups " + Printable.list(listing.denied(), Printable::of, 10)
                        + ". Allow that to the move's principal there");
    }

    /** Only an ACL for all groups covers this name. */
    private boolean mayDescribeAnyGroup() {
        String name = Platform.current().randomUuid().toString();
        return source.wire()
                        .call(source.anyBroker(), GroupCalls.describeClassic(List.of(name)))
                        .get(name)
                        .error()
                != Errors.GROUP_AUTHORIZATION_FAILED;
    }

    /** Returns the replication factor of each topic that the target has. */
    private Map<String, Integer> checkTargetTopics(Set<String> names) {
        ClusterMetadata metadata = target.existing(names);
        refusals.addAll(used(metadata));
        return metadata.topics().isEmpty()
                ? Map.of()
                : TopicSurvey.replicas(target, List.copyOf(metadata.topics().keySet()));
    }

    /** The refusals for those of the target's topics that have other records than this move has left there. */
    List<Finding> used(ClusterMetadata metadata) {
        Map<String, List<Long>> ends = Side.byTopic(new Offsets(target.wire()).ends(metadata));
        ends.keySet().stream()
                .filter(name -> ends.get(name).stream().anyMatch(end -> end > 0))
                .forEach(continued::add);
        return ends.keySet().stream()
                .filter(name -> {
                    Uuid id = metadata.topics().get(name).topicId();
                    return !written.apply(name).isAll(id, ends.get(name))
                            && !written.apply(name).isCutOff(id);
                })
                .sorted()
                .map(
                        name -> Code.TARGET_TOPIC_USED.of(
                                name,
                                "the target's topic has been written to. Check that --from and --to are not swapped. To continue an earlier move, specify its --dir."
                                        + " Otherwise leave the topic out with --exclude, or save its records and delete it on the target"))
                .toList();
    }

    private void checkTargetGroups(Set<String> groups) {
        Wire wire = target.wire();
        List<String> denied = new ArrayList<>();
        Endpoint broker = Endpoint.of(wire.client(), target.anyBroker());
        for (List<String> slice : Batches.split(List.copyOf(groups), 200)) {
            List<Boolean> allowed = wire.await(Tasks.all(slice.stream()
                    .map(group -> GroupCalls.mayRead(group).sendTo(broker))
                    .toList()));
            IntStream.range(0, slice.size()).filter(i -> !allowed.get(i)).forEach(i -> denied.add(slice.get(i)));
        }
        if (!denied.isEmpty()) {
            refusals.add(Code.TARGET_DENIES.of(
                    null,
                    "the target denies READ on the groups " + Printable.list(denied, Printable::of, 10)
                            + ". Allow that to the move's principal there"));
        }
    }

    /** The node can plan the push only of a topic that it fetches. */
    private void fetch(List<String> names, Map<String, List<Long>> starts) {
        if (names.isEmpty()) {
            return;
        }
        Relay node = relay.get();
        Map<String, Relay.Topic> before = node.topics();
        // A plan that was not accepted may have left them with other start offsets, and a command that has died, with
        // none.
        for (String name : names) {
            Relay.Topic topic = before.getOrDefault(name, Relay.Topic.ABSENT);
            if (topic.exists()
                    && !topic.isPushed()
                    && (written.apply(name).equals(Written.UNKNOWN)
                            || written.apply(name).ends().equals(starts.get(name)))
                    && (topic.leavesOut() || starts.containsKey(name))) {
                node.forget(name);
                before.remove(name);
            }
        }
        List<String> absent =
                names.stream().filter(name -> !before.containsKey(name)).toList();
        List<String> paused = names.stream()
                .filter(name -> before.containsKey(name) && before.get(name).paused())
                .toList();
        List<Finding> failures = new ArrayList<>(Findings.failures(node.start(absent, starts), absent));
        failures.addAll(Findings.failures(node.resume(paused), paused));
        refusals.addAll(failures);
        Set<String> waiting = new TreeSet<>(names);
        failures.forEach(failure -> waiting.remove(failure.topic()));
        Pauses.until(FETCH_WAIT_MS, () -> {
            node.topics().forEach((name, topic) -> {
                if ((topic.isFetching() || !topic.failures().isEmpty()) && waiting.remove(name)) {
                    topic.failures().stream().limit(1).forEach(failure -> refusals.add(Findings.of(name, failure)));
                }
            });
            return waiting.isEmpty();
        });
        waiting.forEach(name -> refusals.add(Code.NO_PROGRESS.of(
                name, "the source has not served the topic within " + FETCH_WAIT_MS / 1000 + " s")));
    }

    /** The node judges what it has fetched, which is exact. Returns the topics that it has whole. */
    private Set<String> awaitSmallTopics(List<SourceTopic> topics) {
        Set<String> admitted = Set.copyOf(Plan.admitted(topics, refusals));
        List<SourceTopic> small = topics.stream()
                .filter(topic -> admitted.contains(topic.name()) && topic.bytes() <= SMALL_TOPIC_BYTES)
                .toList();
        Set<String> buffered = new HashSet<>();
        long fetchedOffsets = -1;
        long advancedAtMs = Pauses.nowMs();
        long deadlineMs = advancedAtMs + SMALL_TOPICS_MS;
        // Other logs can fill the buffer first.
        while (buffered.size() < small.size() && Pauses.nowMs() < Math.min(deadlineMs, advancedAtMs + STALL_MS)) {
            Pauses.pause(fetchedOffsets < 0 ? 0 : POLL_MS);
            Map<String, Relay.Topic> topicsNow = relay.get().topics();
            long offsets = 0;
            for (SourceTopic topic : small) {
                List<MirrorPartitionDescription> fetched =
                        topicsNow.getOrDefault(topic.name(), Relay.Topic.ABSENT).fetched();
                offsets += fetched.stream()
                        .mapToLong(part -> Math.max(0, part.destinationOffset()))
                        .sum();
                if (topic.isWithin(fetched)) {
                    buffered.add(topic.name());
                }
            }
            advancedAtMs = offsets > fetchedOffsets ? Pauses.nowMs() : advancedAtMs;
            fetchedOffsets = offsets;
        }
        return buffered;
    }

    private void judgeSamples(SourceTopic topic, boolean toKagami) {
        Notice obstacle = noFillers.get(topic.name());
        SampledOutlook outlook = new SampledOutlook(
                topic, obstacle == null ? null : obstacle.values().get("reason"), Pauses.wallMs());
        outlook.markerNeed().ifPresent(need -> markerNeeds.put(topic.name(), need));
        outlook.unfilledGaps()
                .filter(cause -> !acceptsMarkers && !toKagami)
                .or(outlook::excess)
                .or(() -> outlook.overflow().filter(cause -> !toKagami))
                .ifPresent(cause -> refusals.add(Findings.of(topic.name(), cause)));
        for (Notice difference : outlook.differences()) {
            warnings.removeIf(warning ->
                    topic.name().equals(warning.topic()) && warning.code().equals(difference.code()));
            warnings.add(Findings.of(topic.name(), difference));
        }
    }

    private void tryPush(List<SourceTopic> topics, Map<String, Integer> existing) {
        List<String> names = Plan.admitted(topics, refusals);
        if (names.isEmpty()) {
            return;
        }
        MirrorResponse response = relay.get().planPush(names, acceptsMarkers);
        refusals.addAll(Findings.failures(response, names));
        // The groups have been checked above, including those that the node has not synced yet.
        Findings.warnings(response).stream()
                .filter(warning -> !warning.is(StatusCode.PUSH_DENIED))
                .forEach(warnings::add);
        for (TopicResult result : response.topics()) {
            Objects.requireNonNullElse(result.causes(), List.<Notice>of()).stream()
                    .filter(cause -> cause.is(StatusCode.PUSH_NO_FILLERS) && !continued.contains(result.topic()))
                    .forEach(cause -> noFillers.put(result.topic(), cause));
        }
        planReplicas(topics, existing);
    }

    private void planReplicas(List<SourceTopic> topics, Map<String, Integer> existing) {
        Set<String> absent = new TreeSet<>(Plan.admitted(topics, refusals));
        absent.removeAll(existing.keySet());
        ClusterMetadata cluster = target.metadata(List.of());
        // A policy can reject the default, which then does not count.
        Optional<Integer> byDefault = topics.stream()
                .filter(topic -> absent.contains(topic.name()))
                .findFirst()
                .map(topic -> new NewTopic(topic.name(), topic.partitions().size(), -1, Map.of()))
                .map(topic -> target.wire().call(cluster.controllerId(), TopicCalls.create(topic, true, VALIDATE_MS)))
                .filter(Result::ok)
                .map(result -> result.value().replicas());
        for (SourceTopic topic : topics) {
            int replicas = existing.getOrDefault(topic.name(), topic.replicas());
            if (absent.contains(topic.name())) {
                replicas = Math.max(
                        byDefault.orElse(1),
                        Math.min(topic.replicas(), cluster.nodes().size()));
                creation(topic, replicas, byDefault.orElse(1)).ifPresent(creations::add);
            }
            if (replicas < topic.replicas()) {
                warnings.add(Code.FEWER_REPLICAS.of(
                        topic.name(),
                        "the replication factor is " + topic.replicas() + " on the source, but " + replicas
                                + " on the target"));
            }
        }
    }

    /** Empty if the node would create the same topic. */
    static Optional<NewTopic> creation(SourceTopic topic, int replicas, int defaultReplicas) {
        Map<String, String> configs = new TreeMap<>();
        int minIsr = Math.min(replicas, Integer.parseInt(topic.configs().getOrDefault(MIN_ISR, "1")));
        if (minIsr > 1 || topic.overrides().contains(MIN_ISR)) {
            configs.put(MIN_ISR, Integer.toString(minIsr));
        }
        if (topic.overrides().contains(UNCLEAN)) {
            configs.put(UNCLEAN, topic.configs().get(UNCLEAN));
        }
        // The node would leave out those that equal the target's defaults, which can change.
        Stream.of("cleanup.policy", "retention.ms", "retention.bytes")
                .filter(topic.overrides()::contains)
                .forEach(key -> configs.put(key, topic.configs().get(key)));
        if (configs.isEmpty() && replicas == defaultReplicas) {
            return Optional.empty();
        }
        return Optional.of(new NewTopic(topic.name(), topic.partitions().size(), replicas, configs));
    }
}
