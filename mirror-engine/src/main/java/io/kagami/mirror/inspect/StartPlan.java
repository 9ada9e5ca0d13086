package io.kagami.mirror.inspect;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.LogOptions.Tiering;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.copy.start.ExistingTopicCheck;
import io.kagami.mirror.copy.start.TopicStarter;
import io.kagami.mirror.copy.start.VendorTopics;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.RejoinGate;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.LocalSizes;
import io.kagami.mirror.source.RemoteSizes;
import io.kagami.mirror.source.SourceAbilities;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.source.SourceSizes;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.sync.acls.AclGate;
import io.kagami.mirror.sync.acls.AclPreview;
import io.kagami.mirror.sync.quotas.QuotaSync;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PlannedTopic;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** One plan: runs a start as a dry run, inspects the source, and reports what would be mirrored and what would fail. It changes nothing. Used on the mirror's loop only. */
public final class StartPlan {
    private static final String CREATE = "CREATE";
    private static final String ADOPT = "ADOPT";
    private static final String MIRRORED = "MIRRORED";
    private static final String EXCLUDED = "EXCLUDED";
    private static final String REFUSED = "REFUSED";
    private static final int ESTIMATES_IN_FLIGHT = 8;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final TopicRequest request;

    /** Of its own, so that the plan leaves no notes in describe. */
    private final TopicStarter starter;

    private final SourceConfigs configs;
    private final TopicSelector excluded;
    private final List<String> words;
    private final Map<String, TopicSelector> rules = new LinkedHashMap<>();
    private final List<MirrorFinding> findings = new ArrayList<>();
    private final SortedMap<String, PlannedTopic> topics = new TreeMap<>();
    private ClusterMetadata metadata;
    private List<SourceAbility> abilities;

    /** @throws Refused if a pattern is invalid */
    public StartPlan(
            MirrorContext mirror, SourceCluster source, ExistingTopicCheck.Previewer previewer, TopicRequest request) {
        this.mirror = mirror;
        this.source = source;
        this.request = request;

        this.configs = new SourceConfigs(mirror, source);
        this.starter = new TopicStarter(mirror, source, previewer, configs, AclGate.PREVIEW, RejoinGate.NONE);
        this.excluded = TopicSelection.selector(List.of(), request.exclude());
        this.words = request.topics().isEmpty() && mirror.config().discovery() == null
                ? List.of(TopicSelector.ALL)
                : request.topics();
        words.forEach(word -> rules.put("--topics " + word, TopicSelection.selector(List.of(word), List.of())));
        mirror.config()
                .filters()
                .getOrDefault(MirrorKey.TOPICS_INCLUDE, List.of())
                .forEach(pattern -> rules.put(
                        "topics.include " + pattern,
                        TopicSelection.selector(List.of(pattern), List.of())
                                .under(mirror.config().prefix())));
        rules.put(
                MirrorKey.TOPICS_STARTED.key(),
                TopicSelector.of(List.of(), List.of()).with(mirror.config().started()));
    }

    /** Plans a mirror that does not exist. No leader runs it, so the logs of existing topics cannot be compared. */
    public static CompletableFuture<PlanClusterMirrorResponse> ofNewMirror(
            MirrorContext mirror, SourceCluster source, TopicRequest request) {
        TruncationPreview impossible = TruncationPreview.failed(
                "the mirror does not exist yet; create it without topics.include, then plan again");
        return new StartPlan(mirror, source, (topic, permits, memory) -> completedFuture(impossible), request).run();
    }

    /** The plan of a source that did not respond. */
    public static PlanClusterMirrorResponse unreachable(MirrorConfig config, Throwable failure) {
        Notice cause = StatusCode.SOURCE_UNUSABLE.of(
                "source", String.join(",", config.bootstrapServers()), "reason", Texts.reason(failure));
        MirrorFinding finding = FindingKind.SOURCE.of(Severity.ERROR, cause);
        return new PlanClusterMirrorResponse(
                (short) 0,
                null,
                null,
                0,
                0,
                config.startPosition().toString(),
                List.of(),
                List.of(finding),
                false,
                null);
    }

    public CompletableFuture<PlanClusterMirrorResponse> run() {
        List<String> named = new ArrayList<>(mirror.config().includedNames());
        words.stream()
                .filter(word -> TopicSelector.plainName(word) && !word.equals(TopicSelector.ALL))
                .forEach(named::add);
        return Stages.branch(
                source.allTopics(named),
                listed -> source.mirrors().refresh().thenCompose(refreshed -> onTopics(listed)),
                failure -> completedFuture(unreachable(mirror.config(), failure)));
    }

    private CompletableFuture<PlanClusterMirrorResponse> onTopics(ClusterMetadata listed) {
        metadata = listed;
        List<TopicResult> unresolved = new ArrayList<>();
        Set<String> names = new TreeSet<>(starter.resolve(words, request.exclude(), metadata, unresolved));
        unresolved.forEach(this::refused);
        for (ClusterMetadata.Topic topic : metadata.topics().values()) {
            String name = topic.name();
            boolean discovered = mirror.config().discovery() != null
                    && mirror.config().discovery().matches(name)
                    && !topic.internal()
                    && !isStopped(name);
            if (discovered && topic.errorCode() == 0) {
                names.add(name);
            } else if (discovered
                    && topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()
                    && !words.contains(name)) {
                add(
                        Severity.ERROR,
                        FindingKind.MISSING_ACL,
                        name,
                        StatusCode.TOPIC_DENIED.of("operations", "READ and DESCRIBE_CONFIGS"));
            } else if (topic.errorCode() == 0 && !names.contains(name)) {
                exclusion(topic).ifPresent(rule -> put(name, EXCLUDED, rule));
            }
        }
        for (String copy : starter.ownCopies(names, words)) {
            names.remove(copy);
            put(copy, EXCLUDED, "copy of a destination topic");
        }
        List<TopicResult> unsure = new ArrayList<>();
        starter.refuseUnsureCopies(names, words, unsure);
        unsure.forEach(this::onResult);
        Set<Flag> permits = new LinkedHashSet<>(Set.of(Permit.DRY_RUN));
        permits.addAll(request.permits());
        return starter.startAll(List.copyOf(names), metadata, permits)
                .thenCompose(results -> {
                    results.stream()
                            .sorted(Comparator.comparing(TopicResult::topic))
                            .forEach(this::onResult);
                    return new SourceInspection(mirror, source, names::contains).run();
                })
                .thenCompose(this::onInspected);
    }

    private boolean isStopped(String topic) {
        return mirror.cluster()
                .topic(topic)
                .filter(local -> local.role().isStopped())
                .isPresent();
    }

    /** Empty if no pattern selects the topic in the first place. */
    private Optional<String> exclusion(ClusterMetadata.Topic topic) {
        String name = topic.name();
        return rule(name).map(selected -> {
            if (topic.internal()) {
                return "internal topic";
            }
            if (mirror.config().exclude().excludedBy(name) != null) {
                return "topics.exclude " + mirror.config().exclude().excludedBy(name);
            }
            if (excluded.excludedBy(name) != null) {
                return "--exclude " + excluded.excludedBy(name);
            }
            return isStopped(name) ? "failed over; start it by its name" : null;
        });
    }

    private Optional<String> rule(String topic) {
        return rules.entrySet().stream()
                .filter(rule -> rule.getValue().includes(topic))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void onResult(TopicResult result) {
        String name = result.topic();
        Optional<LocalTopic> local = mirror.cluster().topic(name);
        boolean active =
                local.filter(topic -> topic.role().isMirroredBy(mirror.name())).isPresent();
        // Only a command fails for a paused topic; discovery leaves it alone.
        boolean refused = result.errorCode() != 0 && !(active && words.isEmpty());
        put(
                name,
                refused ? REFUSED : active ? MIRRORED : local.isPresent() ? ADOPT : CREATE,
                rule(name).orElse(""));
        if (refused) {
            refused(result);
        } else if (local.isPresent() && !active) {
            add(Severity.WARNING, FindingKind.EXISTING_TOPIC, name, preview(result));
        } else if (local.isEmpty() && !mirror.config().startPosition().isEarliest()) {
            add(Severity.WARNING, FindingKind.START_POSITION, name, preview(result));
        }
    }

    private static Notice preview(TopicResult result) {
        return StatusCode.TOPIC_PREVIEW.of("result", result.errorMessage()).causedBy(result.causes());
    }

    private void refused(TopicResult result) {
        Errors error = Errors.forCode(result.errorCode());
        boolean clash = error == Errors.INCONSISTENT_TOPIC_ID
                || error == Errors.INVALID_TOPIC_EXCEPTION
                || result.errorCode() == MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR.code();
        FindingKind kind = switch (error) {
            case TOPIC_AUTHORIZATION_FAILED -> FindingKind.MISSING_ACL;
            case UNKNOWN_TOPIC_OR_PARTITION -> FindingKind.NO_MATCH;
            default -> clash ? FindingKind.NAME_CLASH : FindingKind.REFUSED;
        };
        findings.add(Findings.refused(Severity.ERROR, kind, result));
    }

    private CompletableFuture<PlanClusterMirrorResponse> onInspected(SourceInspection.Result inspected) {
        inspected.unreachable().forEach((id, reason) -> {
            Notice unreachable =
                    StatusCode.BROKER_UNREACHABLE.of("reason", reason).with("broker", id);
            add(Severity.ERROR, FindingKind.UNREACHABLE_BROKER, null, unreachable);
        });
        for (String topic : inspected.denied().getOrDefault(AclOperation.READ, List.of())) {
            add(
                    Severity.ERROR,
                    FindingKind.MISSING_ACL,
                    topic,
                    StatusCode.TOPIC_DENIED.of("operations", AclOperation.READ));
            put(topic, REFUSED, rule(topic).orElse(""));
        }
        if (!inspected.aclsKnown() && mirror.config().isSecured()) {
            add(
                    Severity.UNKNOWN,
                    FindingKind.MISSING_ACL,
                    null,
                    StatusCode.NOT_CHECKED.of(
                            "reason",
                            "READ ACLs were not checked: the source did not report the principal's operations, which needs Kafka 2.3"));
        }
        inspected.warnings().forEach(warning -> add(Severity.WARNING, FindingKind.FILTER, null, warning));
        inspected.unsupportedGroups().forEach(groups -> add(Severity.WARNING, FindingKind.GROUPS, null, groups));
        inspected.cutProblems().forEach(problem -> add(Severity.WARNING, FindingKind.CUT, null, problem));
        List<String> started = withAction(CREATE, ADOPT, MIRRORED);
        if (started.isEmpty() && findings.stream().noneMatch(finding -> finding.severity() == Severity.ERROR)) {
            add(
                    Severity.ERROR,
                    FindingKind.NO_MATCH,
                    null,
                    StatusCode.NOTHING_SELECTED.of("reason", "no source topic would be mirrored"));
        }
        VendorTopics.excludedOffsets(mirror.config(), withAction(EXCLUDED))
                .ifPresent(notice -> add(Severity.WARNING, FindingKind.FILTER, null, notice));
        compareConfigs(started);
        checkReplicas(started);
        List<Integer> reachable = metadata.nodes().keySet().stream()
                .filter(id -> !inspected.unreachable().containsKey(id))
                .toList();
        return new SourceAbilities(source)
                .read()
                .thenAccept(found -> abilities = found)
                .thenCompose(done -> new AclPreview(mirror, source, started).run())
                .thenAccept(findings::addAll)
                .thenCompose(done -> new PrefixPreview(mirror, started).run(inspected.groups()))
                .thenAccept(findings::addAll)
                .thenCompose(done -> QuotaSync.preview(mirror, source))
                .thenAccept(findings::addAll)
                .thenCompose(done -> SourceSizes.read(
                        source,
                        reachable,
                        withAction(CREATE).stream().map(metadata.topics()::get).toList()))
                .thenCompose(local -> RemoteSizes.add(source, configs, local))
                .thenCompose(sizes -> estimateLocalSizes(sizes).thenApply(localBytes -> response(sizes, localBytes)));
    }

    /** Topics with the same difference share a finding. */
    private void compareConfigs(List<String> started) {
        boolean acceptsAll = mirror.config().syncs().destructiveConfigs();
        Findings differences = new Findings();
        for (String topic : started) {
            EffectiveConfigs wanted = configs.last(topic).orElse(null);
            if (configs.isDenied(topic)) {
                add(Severity.WARNING, FindingKind.MISSING_ACL, topic, StatusCode.CONFIGS_WOULD_NOT_SYNC.of());
            } else if (wanted == null) {
                add(
                        Severity.UNKNOWN,
                        FindingKind.CONFIG,
                        topic,
                        StatusCode.NOT_CHECKED.of("reason", "the source did not return its configs"));
            } else {
                boolean accepted = acceptsAll || mirror.cluster().topic(topic).isEmpty();
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic))
                        .synced(wanted, accepted)
                        .differences(wanted, accepted, StatusCode.CONFIG_WOULD_BE_HELD::about)
                        .forEach(each -> differences.add(each.notice(), topic));
            }
        }
        findings.addAll(differences.as(Severity.WARNING, FindingKind.CONFIG));
    }

    private void checkReplicas(List<String> started) {
        Findings withoutSpare = new Findings();
        for (String topic : started) {
            DestinationConfigs now =
                    mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
            DestinationConfigs synced =
                    configs.last(topic).map(wanted -> now.synced(wanted, true)).orElse(now);
            if (mirror.cluster().lacksSpareReplica(topic, synced.overrides())) {
                withoutSpare.add(StatusCode.NO_SPARE_REPLICA.of(), topic);
            }
        }
        findings.addAll(withoutSpare.as(Severity.WARNING, FindingKind.REPLICAS));
    }

    private CompletableFuture<Map<String, Long>> estimateLocalSizes(SourceSizes.Sizes sizes) {
        Map<String, Long> localBytes = new HashMap<>();
        Map<Tiering, Map<String, Long>> alike = new LinkedHashMap<>();
        for (String topic : withAction(CREATE)) {
            Tiering tiering = tiering(topic);
            if (tiering.enabled() && sizes.bytes().containsKey(topic)) {
                alike.computeIfAbsent(tiering, first -> new HashMap<>())
                        .put(topic, sizes.bytes().get(topic));
            } else if (tiering.enabled()) {
                localBytes.put(topic, -1L);
            }
        }
        return mirror.flow()
                .each(
                        alike.keySet(),
                        ESTIMATES_IN_FLIGHT,
                        tiering -> new LocalSizes(source, tiering)
                                .read(alike.get(tiering), mirror.executor().nowMs())
                                .thenAccept(localBytes::putAll))
                .thenApply(all -> localBytes);
    }

    /** Of a topic that would be created. */
    private Tiering tiering(String topic) {
        Optional<EffectiveConfigs> read = configs.last(topic);
        DestinationConfigs blank = mirror.destinationConfigs(Map.of());
        Map<String, String> overrides =
                new HashMap<>(read.map(wanted -> blank.synced(wanted, true).overrides())
                        .orElseGet(() -> RetentionRules.placeholders(blank)));
        overrides.putAll(mirror.offloadOverrides(topic, overrides, read));
        return Offloading.of(mirror.destinationConfigs(overrides)::value);
    }

    private PlanClusterMirrorResponse response(SourceSizes.Sizes sizes, Map<String, Long> localBytes) {
        if (sizes.problem() != null) {
            add(Severity.UNKNOWN, FindingKind.DISK, null, StatusCode.SIZE_UNKNOWN.of("reason", sizes.problem()));
        }
        if (!sizes.estimated().isEmpty()) {
            add(
                    Severity.WARNING,
                    FindingKind.DISK,
                    null,
                    StatusCode.SIZE_ESTIMATED.of("topics", Texts.some(sizes.estimated())));
        }
        List<PlannedTopic> sized = topics.values().stream()
                .map(topic -> new PlannedTopic(
                        topic.topic(),
                        topic.action(),
                        topic.partitions(),
                        sizes.bytes().getOrDefault(topic.topic(), -1L),
                        topic.detail(),
                        localBytes.get(topic.topic())))
                .toList();
        return new PlanClusterMirrorResponse(
                (short) 0,
                null,
                Objects.requireNonNullElse(metadata.clusterId(), ""),
                metadata.nodes().size(),
                mirror.cluster().replicationFactor(),
                mirror.config().startPosition().toString(),
                sized,
                findings,
                false,
                abilities);
    }

    private List<String> withAction(String... actions) {
        return topics.values().stream()
                .filter(topic -> List.of(actions).contains(topic.action()))
                .map(PlannedTopic::topic)
                .toList();
    }

    private void put(String topic, String action, String detail) {
        topics.put(
                topic,
                new PlannedTopic(
                        topic, action, metadata.topics().get(topic).partitions().size(), -1, detail, null));
    }

    private void add(Severity severity, FindingKind kind, String topic, Notice notice) {
        findings.add(kind.of(severity, topic, notice));
    }
}
