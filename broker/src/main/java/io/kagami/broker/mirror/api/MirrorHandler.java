package io.kagami.broker.mirror.api;

import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.config.StoppedTopicConfigs;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.api.Repeats;
import io.kagami.broker.security.core.ImportWarnings;
import io.kagami.mirror.MirrorEngine;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.status.Findings;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commands that manage mirrors. If only some topics of a request fail, the response has the error NONE and the errors of those topics.
 */
public final class MirrorHandler {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorHandler.class);
    private static final long TIMEOUT_MS_MAX = 999_999_999;

    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final MirrorEngine engine;
    private final Coordinators coordinators;
    private final ConfigAdmission admission;
    private final UnaryOperator<String> topicDefaults;

    public MirrorHandler(
            Cluster cluster,
            MirrorEngine engine,
            Coordinators coordinators,
            ConfigAdmission admission,
            UnaryOperator<String> topicDefaults) {
        this.topicDefaults = topicDefaults;
        this.admission = admission;
        this.cluster = cluster;
        this.currentImage = new CurrentImage(cluster);
        this.engine = engine;
        this.coordinators = coordinators;
    }

    KeptHandler kept() {
        return new KeptHandler(cluster, engine, coordinators);
    }

    CompletionStage<MirrorResponse> start(MirrorTopicsRequest request) {
        Set<Flag> permits = validate(
                PrivateApi.START_MIRROR_TOPICS,
                request,
                Permit.TRUNCATE_LOCAL,
                Permit.FROM_SCRATCH,
                Permit.RECOPY,
                Permit.DRY_RUN);
        return coordinators.run(
                request.mirror(),
                OperationRequest.start(
                        operationId(request), new TopicRequest(request.topics(), request.exclude(), permits)));
    }

    CompletionStage<MirrorResponse> restore(MirrorTopicsRequest request) {
        Set<Flag> permits = validate(PrivateApi.RESTORE_MIRROR_TOPICS, request, Permit.FORCE, Permit.DRY_RUN);
        TopicRequest selection = new TopicRequest(request.topics(), request.exclude(), permits);
        return coordinators.run(
                request.mirror(),
                new OperationRequest(operationId(request), MirrorOperation.Kind.RESTORE, selection, 0));
    }

    CompletionStage<MirrorResponse> pause(MirrorTopicsRequest request) {
        validate(PrivateApi.PAUSE_MIRROR_TOPICS, request);
        return sorted(engine.pause(request.mirror(), request.topics(), request.exclude()));
    }

    CompletionStage<MirrorResponse> resume(MirrorTopicsRequest request) {
        validate(PrivateApi.RESUME_MIRROR_TOPICS, request);
        return sorted(engine.resume(request.mirror(), request.topics(), request.exclude()));
    }

    CompletionStage<MirrorResponse> forward(MirrorTopicsRequest request) {
        Set<Flag> permits = validate(PrivateApi.FORWARD_MIRROR_TOPICS, request, Permit.OFF, Permit.DRY_RUN);
        TopicRequest topics = new TopicRequest(request.topics(), request.exclude(), permits);
        return sorted(coordinators.atCoordinator(request.mirror(), coordinator -> coordinator.forward(topics)))
                .thenApply(
                        response -> permits.contains(Permit.OFF) ? response : warnOfImport(request.mirror(), response));
    }

    CompletionStage<MirrorResponse> salvage(MirrorTopicsRequest request, Access access) {
        Set<Flag> permits = validate(
                PrivateApi.SALVAGE_MIRROR_TOPICS,
                request,
                Permit.APPEND,
                Permit.SKIP_TRANSACTIONS,
                Permit.APPEND_TRANSACTIONS,
                Permit.FORCE,
                Permit.DRY_RUN);
        require(
                permits.isEmpty() || permits.contains(Permit.APPEND),
                "The other options of a salvage need the option append.");
        require(
                !permits.containsAll(Set.of(Permit.SKIP_TRANSACTIONS, Permit.APPEND_TRANSACTIONS)),
                "Give only one of the options skip-transactions and append-transactions.");
        if (permits.contains(Permit.APPEND)) {
            TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
            cluster.image().topicsOf(request.mirror()).keySet().stream()
                    .filter(topic -> request.topics().contains(topic) || selector.matches(topic))
                    .forEach(topic -> TopicRights.require(access, topic, AclOperation.WRITE));
        }
        TopicRequest topics = new TopicRequest(request.topics(), request.exclude(), permits);
        return sorted(coordinators.atCoordinator(request.mirror(), coordinator -> coordinator.salvage(topics)));
    }

    CompletionStage<MirrorResponse> recover(MirrorTopicsRequest request) {
        Set<Flag> permits = validate(
                PrivateApi.RECOVER_MIRROR_TOPICS,
                request,
                Permit.TRUNCATE_LOCAL,
                Permit.FROM_SCRATCH,
                Permit.RECOPY,
                Permit.ACCEPT_CONFIG,
                Permit.DRY_RUN);
        if (permits.contains(Permit.DRY_RUN)
                && !permits.equals(Set.of(Permit.DRY_RUN, Permit.ACCEPT_CONFIG))
                && !permits.equals(Set.of(Permit.DRY_RUN, Permit.RECOPY))) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(),
                    "A dry run of recover needs the option accept-config or recopy, and no other.");
        }
        require(
                request.keptIds().isEmpty()
                        || (permits.contains(Permit.ACCEPT_CONFIG) && !permits.contains(Permit.DRY_RUN)),
                "The IDs of a dry run confirm the option accept-config. Send them with that option, and without dry-run.");
        return sorted(
                engine.recover(request.mirror(), request.topics(), request.exclude(), permits, request.keptIds()));
    }

    CompletionStage<MirrorResponse> stop(MirrorTopicsRequest request) {
        Set<Flag> permits = validate(
                PrivateApi.STOP_MIRROR_TOPICS,
                request.normalized(),
                Permit.FORCE,
                Permit.DRAIN,
                Permit.DRY_RUN,
                Permit.LATEST_OFFSETS,
                Permit.OFFSET_GAP,
                Permit.CONSISTENT,
                Permit.COVERED_OFFSETS,
                Permit.NO_OFFSET_GAP);
        require(
                FailoverChoice.Mode.in(permits).count() <= 1,
                "A failover has one mode. Give only one of --consistent, --covered-offsets and --latest-offsets.");
        require(
                !permits.containsAll(Set.of(Permit.OFFSET_GAP, Permit.NO_OFFSET_GAP)),
                "Give only one of the options offset-gap and no-offset-gap.");
        if (permits.contains(Permit.DRAIN)) {
            // A drain ends at the latest offsets anyway.
            permits.remove(Permit.LATEST_OFFSETS);
            require(!permits.contains(Permit.CONSISTENT), "A drain loses nothing, so it takes no option consistent.");
        }
        long timeoutMs = validTimeout(timeoutMs(request));
        TopicRequest selection = new TopicRequest(request.topics(), request.exclude(), permits);
        return coordinators
                .run(
                        request.mirror(),
                        OperationRequest.stop(operationId(request), selection, timeoutMs)
                                .withOffsetGap(validOffsetGap(request.offsetGap(), permits)))
                .thenApply(response -> warnOfImport(request.mirror(), response));
    }

    /** The warning comes first, because a full screen omits the last ones. */
    private MirrorResponse warnOfImport(String mirror, MirrorResponse response) {
        return ImportWarnings.ofMove(cluster.image(), mirror)
                .filter(warning -> response.topics().stream().anyMatch(topic -> topic.errorCode() == 0))
                .map(warning -> new MirrorResponse(
                        response.errorCode(),
                        response.errorMessage(),
                        response.topics(),
                        Stream.concat(Stream.of(warning.text()), response.warnings().stream())
                                .toList(),
                        response.operationId(),
                        Stream.concat(Stream.of(warning), response.notices().stream())
                                .toList()))
                .orElse(response);
    }

    private MirrorOperation warnOfImport(String mirror, MirrorOperation operation) {
        boolean stops = operation.kind() == MirrorOperation.Kind.STOP || operation.kind() == MirrorOperation.Kind.DRAIN;
        return stops && operation.result() != null
                ? new MirrorOperation(
                        operation.id(),
                        operation.kind(),
                        operation.createdAtMs(),
                        operation.state(),
                        operation.done(),
                        operation.total(),
                        operation.idleMs(),
                        warnOfImport(mirror, operation.result()),
                        operation.waitingFor())
                : operation;
    }

    /** @param offsets null for an estimate */
    private long validOffsetGap(Long offsets, Set<Flag> permits) {
        if (!permits.contains(Permit.OFFSET_GAP)) {
            require(offsets == null, "The field offsetGap needs the option offset-gap.");
            return 0;
        }
        require(!permits.contains(Permit.DRAIN), "A drain reuses no offset, so it takes no option offset-gap.");
        require(
                offsets == null || (offsets >= 1 && offsets <= OffsetGap.SIZE_MAX),
                "The offset gap must be auto, or between 1 and " + OffsetGap.SIZE_MAX + ".");
        return offsets == null ? OffsetGap.AUTO : offsets;
    }

    static long validTimeout(long timeoutMs) {
        require(
                timeoutMs >= 0 && timeoutMs <= TIMEOUT_MS_MAX,
                "The timeout must be between 0 and " + TIMEOUT_MS_MAX + " ms.");
        return timeoutMs;
    }

    static long timeoutMs(MirrorTopicsRequest drain) {
        return Objects.requireNonNullElse(drain.normalized().timeoutMs(), Drain.WAIT_MS);
    }

    static String operationId(MirrorTopicsRequest request) {
        String id = Objects.requireNonNullElseGet(request.operationId(), MirrorOperation::newId);
        require(
                id.matches("[\\w-]{1,64}"),
                "An operation id must have 1 to 64 letters, digits, hyphens or underscores.");
        return id;
    }

    CompletionStage<DescribeMirrorOperationsResponse> operations(DescribeMirrorOperationsRequest request) {
        return coordinators
                .atCoordinator(request.mirror(), coordinator -> coordinator.operations(request.operationId()))
                .thenApply(operations -> new DescribeMirrorOperationsResponse(
                        (short) 0,
                        null,
                        operations.stream()
                                .map(each -> warnOfImport(request.mirror(), each))
                                .toList()));
    }

    static Set<Flag> validate(PrivateApi api, MirrorTopicsRequest request, Permit... possible) {
        require(!request.topics().isEmpty(), "No topics were specified: pass topic names, patterns or all.");
        return permits(api, request.options(), Set.of(possible));
    }

    static void require(boolean valid, String otherwise) {
        if (!valid) {
            throw new Refused(Errors.INVALID_REQUEST.code(), otherwise);
        }
    }

    private static CompletionStage<MirrorResponse> sorted(CompletionStage<List<TopicResult>> results) {
        return results.thenApply(topics -> new MirrorResponse(
                (short) 0,
                null,
                topics.stream().sorted(Comparator.comparing(TopicResult::topic)).toList(),
                List.of()));
    }

    static Set<Flag> permits(PrivateApi api, List<String> options, Set<Permit> possible) {
        Set<Flag> permits = new LinkedHashSet<>();
        for (String option : options) {
            Permit permit;
            try {
                permit = Permit.of(option);
            } catch (IllegalArgumentException e) {
                throw new Refused(Errors.INVALID_REQUEST.code(), e.getMessage());
            }
            if (!possible.contains(permit)) {
                throw new Refused(
                        Errors.INVALID_REQUEST.code(), "\"" + option + "\" is not an option of " + api.wireName());
            }
            permits.add(permit);
        }
        return permits;
    }

    static Refused refusal(PrivateApi api, Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof Refused refused) {
            return refused;
        }
        // Most such failures come from the source, whose message is the best explanation.
        LOG.atWarn()
                .addKeyValue("api", api)
                .addKeyValue("reason", cause.toString())
                .log("A mirror request failed");
        String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        return new Refused(Refused.codeOf(cause), text);
    }

    CompletionStage<MirrorResponse> create(CreateClusterMirrorRequest request) {
        return admission.inOrder(() -> {
            ConfigAdmission.Admitted admitted = admission.admit(request.mirror(), Map.of(), request.configs(), false);
            return cluster.propose(new MirrorCreated(request.mirror(), admitted.changes()))
                    .thenApply(image -> new MirrorResponse((short) 0, null, List.of(), admitted.warnings()));
        });
    }

    /** The change is checked against the stored configuration, so this node must first have applied all earlier changes. */
    CompletionStage<MirrorResponse> alter(AlterClusterMirrorRequest request, Access access) {
        Changes wanted = (keys, now, changes) -> {
            changes.putAll(request.changes());
            return Optional.empty();
        };
        return currentImage
                .get()
                .thenCompose(image ->
                        new MirrorAlteration(cluster, admission).alter(request.mirror(), wanted, false, access))
                .thenApply(result -> new MirrorResponse(
                        result == null ? 0 : result.errorCode(),
                        result == null ? null : result.message(),
                        List.of(),
                        List.of()));
    }

    CompletionStage<ApplyClusterMirrorsResponse> apply(ApplyClusterMirrorsRequest request, Access access) {
        return currentImage
                .get()
                .thenCompose(image ->
                        admission.inOrder(() -> new MirrorApplication(cluster, admission, request, access).run()));
    }

    CompletionStage<MirrorResponse> delete(DeleteClusterMirrorRequest request) {
        String mirror = request.mirror();
        ClusterImage image = cluster.image();
        if (!image.mirrors().containsKey(mirror)) {
            throw unknown(mirror);
        }
        ClusterRules.checkEmpty(image, mirror).ifPresent(refusal -> {
            throw new Refused(refusal.errorCode(), refusal.message());
        });
        // The holds of the mirror's topics end with it.
        List<CompletableFuture<ClusterImage>> released = new ArrayList<>();
        Findings suspended = new Findings();
        for (TopicImage topic : image.topicsOf(mirror).values()) {
            StoppedTopicConfigs configs = new StoppedTopicConfigs(image, topic, topicDefaults);
            Map<String, String> changes = configs.onRelease();
            if (!changes.isEmpty()) {
                released.add(cluster.propose(new TopicConfigChanged(topic.id(), changes))
                        .toCompletableFuture());
                configs.suspension(changes).ifPresent(notice -> suspended.add(notice, topic.name()));
            }
        }
        List<Notice> notices = suspended.notices("topics");
        List<String> warnings = notices.stream().map(Notice::text).toList();
        return Tasks.all(released)
                .thenCompose(stored -> cluster.propose(new MirrorDeleted(mirror)))
                .thenApply(done -> new MirrorResponse((short) 0, null, List.of(), warnings, null, notices));
    }

    CompletionStage<ListClusterMirrorsResponse> list(Access access) {
        ClusterImage image = cluster.image();
        List<CompletableFuture<MirrorListing>> listings = new ArrayList<>();
        for (MirrorSpec spec : image.mirrors().values()) {
            if (!isVisible(access, spec.name())) {
                continue;
            }
            long topics = image.topics().values().stream()
                    .filter(topic -> spec.name().equals(topic.mirror()))
                    .count();
            listings.add(engine.describe(spec.name(), false)
                    .handle((described, failure) -> new MirrorListing(
                            spec.name(),
                            (int) topics,
                            spec.sourceClusterId(),
                            spec.configs().getOrDefault("bootstrap.servers", ""),
                            failure == null ? described.sourceStatus() : Causes.rootMessage(failure),
                            failure == null ? described.health() : null))
                    .toCompletableFuture());
        }
        return CompletableFuture.allOf(listings.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> new ListClusterMirrorsResponse(
                        (short) 0,
                        null,
                        listings.stream()
                                .map(CompletableFuture::join)
                                .sorted(Comparator.comparing(MirrorListing::mirror))
                                .toList()));
    }

    CompletionStage<DescribeClusterMirrorsResponse> describe(DescribeClusterMirrorsRequest request, Access access) {
        List<String> requested = Repeats.limit(request.mirrors());
        List<String> names =
                new ArrayList<>(requested.isEmpty() ? cluster.image().mirrors().keySet() : requested);
        names.removeIf(name -> !isVisible(access, name));
        names.sort(null);
        List<CompletableFuture<MirrorDescription>> descriptions = new ArrayList<>();
        for (String name : names) {
            descriptions.add(describeOne(name, request)
                    .exceptionally(failure -> notDescribed(name, failure))
                    .toCompletableFuture());
        }
        return CompletableFuture.allOf(descriptions.toArray(CompletableFuture<?>[]::new))
                .thenCompose(all -> remembered(request))
                .thenApply(remembered -> new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        cluster.image().clusterId(),
                        descriptions.stream().map(CompletableFuture::join).toList(),
                        remembered.stream()
                                .flatMap(each -> each.position().stream())
                                .toList(),
                        remembered.stream()
                                .flatMap(each -> each.cuts().stream())
                                .toList()));
    }

    private CompletionStage<MirrorDescription> describeOne(String name, DescribeClusterMirrorsRequest request) {
        return request.checkSource()
                ? engine.checkSource(name)
                        .thenCompose(check -> engine.describe(name, request.withPartitions())
                                .thenApply(described -> described.with(check)))
                : engine.describe(name, request.withPartitions());
    }

    /** Of one partition. */
    private record Remembered(Optional<MirroredPosition> position, List<MirroredCut> cuts) {}

    /** The last mirrored positions of the requested topics from the given cluster, and the truncations of their logs. */
    private CompletionStage<List<Remembered>> remembered(DescribeClusterMirrorsRequest request) {
        if (request.sourceClusterId() == null || request.topicIds().isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        Set<Uuid> ids = new HashSet<>(request.topicIds());
        List<CompletableFuture<Remembered>> lookups = new ArrayList<>();
        for (TopicImage topic : cluster.image().topics().values()) {
            for (int p = 0; ids.contains(topic.id()) && p < topic.partitions(); p++) {
                int partition = p;
                lookups.add(engine.memory(request.sourceClusterId(), topic.id(), partition)
                        .thenApply(found -> remembered(topic.id(), partition, found))
                        .toCompletableFuture());
            }
        }
        return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> lookups.stream().map(CompletableFuture::join).toList());
    }

    private static Remembered remembered(Uuid topicId, int partition, KnownCommon.Memory memory) {
        return new Remembered(
                memory.stopped().map(at -> position(topicId, partition, at)),
                memory.cuts().all().stream()
                        .map(cut -> new MirroredCut(topicId, partition, cut.offset(), cut.atMs()))
                        .toList());
    }

    /** As other brokers and clusters are told of it. */
    static MirroredPosition position(Uuid topicId, int partition, LastPosition at) {
        return new MirroredPosition(
                topicId, partition, at.mirror(), at.epoch(), at.endOffset(), at.stopId(), at.stoppedAtMs());
    }

    private MirrorDescription notDescribed(String name, Throwable failure) {
        Refused refused = refusal(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, failure);
        MirrorSpec spec = cluster.image().mirrors().get(name);
        return new MirrorDescription(
                name,
                refused.errorCode(),
                refused.getMessage(),
                spec == null ? null : spec.sourceClusterId(),
                spec == null ? "" : spec.configs().getOrDefault("bootstrap.servers", ""),
                "",
                List.of(),
                List.of(),
                0,
                List.of(),
                null,
                null,
                List.of(),
                List.of());
    }

    static Refused unknown(String mirror) {
        return new Refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror '" + mirror + "'.");
    }

    private static boolean isVisible(Access access, String mirror) {
        return access.allows(AclOperation.DESCRIBE, AclResource.CLUSTER_MIRROR, mirror);
    }
}
