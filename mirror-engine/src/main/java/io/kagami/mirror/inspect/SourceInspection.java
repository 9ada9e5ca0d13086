package io.kagami.mirror.inspect;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.PatternAdvice;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.source.SourceAbilities;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceGroupConfigs;
import io.kagami.mirror.source.SourceGroups;
import io.kagami.mirror.sync.offsets.UnsupportedGroups;
import io.kagami.protocol.MirrorMessages.PatternMatch;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.PatternList;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.config.MirrorMakerFile;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** One check of a mirror against its source: connects to every broker, matches each filter pattern and looks for missing ACLs. Runs on the mirror's loop. */
public final class SourceInspection {
    /** Above the connection timeout, and below the request timeout of the CLI. */
    private static final long TIMEOUT_MS = 14_000;

    private static final int EXAMPLES_MAX = 10;
    /** The first Metadata version that reports authorized operations. */
    private static final int OPERATIONS_VERSION = 8;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Predicate<String> needed;

    private final Map<Integer, String> unreachable = new TreeMap<>();
    private final Map<AclOperation, List<String>> denied = new EnumMap<>(AclOperation.class);
    private final SortedSet<String> groups = new TreeSet<>();
    private final Set<String> shareGroups = new TreeSet<>();
    private final Set<String> deadLettering = new TreeSet<>();
    private final List<PatternMatch> matches = new ArrayList<>();
    private final List<Notice> warnings = new ArrayList<>();
    private final List<Notice> cutProblems = new ArrayList<>();
    /** Null until the source has listed them. */
    private SortedSet<String> topics;

    private int unlistedBrokers;
    private boolean aclsRequested;
    private boolean aclsKnown;

    /**
     * @param unreachable by id, why an advertised broker cannot be used
     * @param denied the needed topics on which the mirror's principal lacks an operation
     * @param aclsKnown false if the source did not report the principal's operations
     * @param cutProblems the internal topics that a consistent cut needs and cannot read
     */
    public record Result(
            SourceCheck check,
            List<Notice> warnings,
            Map<Integer, String> unreachable,
            Map<AclOperation, List<String>> denied,
            boolean aclsKnown,
            List<Notice> unsupportedGroups,
            List<Notice> cutProblems,
            List<String> groups) {}

    /** @param needed the topics whose ACLs are checked */
    public SourceInspection(MirrorContext mirror, SourceCluster source, Predicate<String> needed) {
        this.needed = needed;
        this.mirror = mirror;
        this.source = source;
    }

    /** Completes within a bounded time, and never fails. */
    public CompletableFuture<Result> run() {
        // The source's status reports the cause of a failure.
        CompletableFuture<Void> inspected = Stages.branch(
                source.allTopics(mirror.config().includedNames()), this::onTopics, failure -> completedFuture(null));
        return mirror.flow().within(TIMEOUT_MS, inspected, null).thenApply(done -> result());
    }

    private CompletableFuture<Void> onTopics(ClusterMetadata metadata) {
        topics = metadata.topics().values().stream()
                .filter(topic -> topic.errorCode() == 0 && !topic.internal())
                .map(ClusterMetadata.Topic::name)
                .collect(Collectors.toCollection(TreeSet::new));
        unlistedBrokers = Math.max(1, metadata.nodes().size());
        return mirror.flow()
                .each(metadata.nodes().values(), unlistedBrokers, this::inspect)
                .thenCompose(all -> findDeadLetterQueues());
    }

    private CompletableFuture<Void> inspect(Node node) {
        unreachable.put(
                node.id(), node.host() + ":" + node.port() + " did not respond within " + TIMEOUT_MS / 1000 + " s");
        return Stages.accept(
                source.connect(node.id())
                        .thenCompose(
                                connection -> checkAcls(connection).thenCompose(checked -> listGroups(connection))),
                listing -> {
                    unreachable.remove(node.id());
                    onGroups(listing);
                },
                failure -> unreachable.put(node.id(), Texts.reason(failure)));
    }

    /** After a failure, the ACLs stay unknown. */
    private CompletableFuture<Void> checkAcls(Connection connection) {
        if (aclsRequested || connection.version(ApiKeys.METADATA.id).orElse(0) < OPERATIONS_VERSION) {
            return completedFuture(null);
        }
        aclsRequested = true;
        List<String> forCut = mirror.keepsCut() ? SourceAbilities.CUT_TOPICS : List.of();
        return Stages.accept(
                mirror.flow()
                        .on(MetadataCalls.withOperations(
                                        Stream.concat(topics.stream().filter(needed), forCut.stream())
                                                .distinct()
                                                .toList())
                                .sendTo(connection::send)),
                response -> {
                    for (MetadataResponseTopic topic : response.topics()) {
                        if (forCut.contains(topic.name())) {
                            onCutTopic(topic);
                        } else {
                            onOperations(topic.name(), topic.topicAuthorizedOperations());
                        }
                    }
                    aclsKnown = true;
                },
                failure -> {});
    }

    private void onCutTopic(MetadataResponseTopic topic) {
        int operations = topic.topicAuthorizedOperations();
        if (topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()
                || (has(operations, AclOperation.DESCRIBE) && !has(operations, AclOperation.READ))) {
            cutProblems.add(StatusCode.CUT_DENIED.of("name", topic.name()));
        }
    }

    private void onOperations(String topic, int operations) {
        // Every visible topic has DESCRIBE; without it, the source does not report operations.
        if (has(operations, AclOperation.DESCRIBE)) {
            for (AclOperation operation : List.of(AclOperation.READ, AclOperation.DESCRIBE_CONFIGS)) {
                boolean allowed = has(operations, operation);
                source.faults()
                        .onResponse(
                                operation, topic, (allowed ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED).code());
                if (!allowed) {
                    denied.computeIfAbsent(operation, key -> new ArrayList<>()).add(topic);
                }
            }
        }
    }

    private static boolean has(int operations, AclOperation operation) {
        return (operations & (1 << operation.code())) != 0;
    }

    private CompletableFuture<GroupCalls.Listing> listGroups(Connection connection) {
        return mirror.flow()
                .on(GroupCalls.list().sendTo(connection::send).whenComplete((listing, failure) -> connection.close()));
    }

    private void onGroups(GroupCalls.Listing listing) {
        listing.groups().forEach(group -> {
            groups.add(group.groupId());
            if (SourceGroups.isShareGroup(group)) {
                shareGroups.add(group.groupId());
            }
        });
        unlistedBrokers -= listing.error() == Errors.NONE ? 1 : 0;
    }

    private CompletableFuture<Void> findDeadLetterQueues() {
        List<String> shares = shareGroups.stream()
                .filter(mirror.config().syncs().groups()::matches)
                .toList();
        return SourceGroupConfigs.read(source, mirror.flow(), shares, Set.of())
                .thenAccept(found -> deadLettering.addAll(found.deadLettering()));
    }

    private Result result() {

        boolean groupsKnown = topics != null && unlistedBrokers == 0;
        mirror.config().filters().forEach((key, patterns) -> {
            switch (key) {
                case GROUPS_INCLUDE, GROUPS_EXCLUDE ->
                    match(key, patterns, groupsKnown ? groups : null, "source group");
                case TOPICS_STARTED -> {} // The start has reported its matches.
                case PROPERTIES_EXCLUDE ->
                    match(
                            key,
                            patterns,
                            new TreeSet<>(mirror.cluster().configs().names()),
                            "topic config");
                default -> match(key, patterns, sourceNames(), "source topic");
            }
        });
        matchExemptions();
        if (mirror.config().isSecured()
                && topics != null
                && topics.isEmpty()
                && mirror.config().discovery() == null) {
            warnings.add(
                    StatusCode.NOTHING_SELECTED.of(
                            "reason",
                            "the source lists no topic; if it has topics, the mirror's principal lacks READ and DESCRIBE_CONFIGS ACLs on them"));
        }
        if (mirror.config().isSecured()
                && groupsKnown
                && groups.isEmpty()
                && !mirror.config().syncs().groups().isEmpty()) {
            warnings.add(StatusCode.NO_GROUP_LISTED.of());
        }
        List<Notice> withoutCut = cutProblems.stream()
                .map(problem -> StatusCode.CUT_ABSENT
                        .of()
                        .with("reason", problem.text())
                        .causedBy(List.of(problem)))
                .toList();
        SourceCheck check = new SourceCheck(
                matches,
                Stream.concat(warnings.stream(), withoutCut.stream())
                        .map(Notice::text)
                        .toList());
        return new Result(
                check,
                warnings,
                new TreeMap<>(unreachable),
                Map.copyOf(denied),
                aclsKnown,
                UnsupportedGroups.deadLetterQueues(deadLettering),
                withoutCut,
                List.copyOf(groups));
    }

    /** An exemption matters most for a topic that only the destination still has. */
    private void matchExemptions() {
        List<String> patterns = mirror.config().kept().exemptPatterns();
        if (patterns.isEmpty()) {
            return;
        }
        SortedSet<String> names = sourceNames();
        if (names != null) {
            mirror.topicNames()
                    .forEach(topic -> names.add(mirror.config().prefix().strip(topic)));
        }
        match(MirrorKey.KEPT_EXEMPT, patterns, names, "topic by its name on the source");
    }

    private SortedSet<String> sourceNames() {
        return topics == null
                ? null
                : topics.stream().map(mirror.config().prefix()::strip).collect(Collectors.toCollection(TreeSet::new));
    }

    /** @param names null if the source has not listed them */
    private void match(MirrorKey key, List<String> patterns, SortedSet<String> names, String subject) {
        if (names == null) {
            warnings.add(StatusCode.NOT_CHECKED.of("reason", key.key() + " could not be checked against the source"));
        }
        List<String> defaults = PatternList.split(key.fallback());
        for (String pattern : patterns) {
            boolean matchesNothing = false;
            if (names != null) {
                List<String> found = names.stream()
                        .filter(TopicSelector.of(List.of(pattern), List.of())::includes)
                        .toList();
                List<String> examples = found.stream().limit(EXAMPLES_MAX).toList();
                matches.add(new PatternMatch(key.key(), pattern, found.size(), examples));
                matchesNothing = found.isEmpty()
                        && !defaults.contains(pattern)
                        && !MirrorMakerFile.isStandardExclusion(key.key(), pattern);
            }
            PatternAdvice.warning(key.key(), pattern, matchesNothing, subject).ifPresent(warnings::add);
        }
    }
}
