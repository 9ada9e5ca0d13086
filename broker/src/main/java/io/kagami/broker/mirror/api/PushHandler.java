package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.MirrorOperation.Kind;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** PushMirrorTopics, HandOverMirrorTopics and UndoMirrorTopics. They write topics to another cluster, so they need a right on each topic too. */
public final class PushHandler {
    private static final long HANDOVER_TIMEOUT_MS = 60_000;
    private static final long UNDO_TIMEOUT_MS = 600_000;

    private final CurrentImage currentImage;
    private final Coordinators coordinators;
    private final ConfigAdmission admission;

    public PushHandler(Cluster cluster, Coordinators coordinators, ConfigAdmission admission) {
        this.admission = admission;
        this.currentImage = new CurrentImage(cluster);
        this.coordinators = coordinators;
    }

    CompletionStage<MirrorResponse> push(MirrorTopicsRequest request, Access access) {
        Set<Flag> permits = MirrorHandler.validate(
                PrivateApi.PUSH_MIRROR_TOPICS,
                request,
                Permit.RECREATE,
                Permit.OFF,
                Permit.FORCE,
                Permit.DRY_RUN,
                Permit.ACCEPT_CONFIG,
                Permit.ACCEPT_MARKERS);
        MirrorHandler.require(
                !permits.contains(permits.contains(Permit.OFF) ? Permit.RECREATE : Permit.FORCE),
                "The option off excludes recreate, and the option force needs off.");
        return run(Kind.PUSH, request, permits, access, 0);
    }

    CompletionStage<MirrorResponse> handOver(MirrorTopicsRequest request, Access access) {
        Set<Flag> permits = MirrorHandler.validate(
                PrivateApi.HAND_OVER_MIRROR_TOPICS, request, Permit.FORCE, Permit.DRY_RUN, Permit.ACCEPT_CONFIG);
        long timeoutMs = MirrorHandler.validTimeout(timeoutMs(request));
        return run(Kind.HANDOVER, request, permits, access, timeoutMs);
    }

    CompletionStage<MirrorResponse> undo(MirrorTopicsRequest request, Access access) {
        Set<Flag> permits = MirrorHandler.validate(
                PrivateApi.UNDO_MIRROR_TOPICS,
                request,
                Permit.FORCE,
                Permit.DRY_RUN,
                Permit.ACCEPT_MARKERS,
                Permit.CONSUMERS_STOPPED,
                Permit.SOURCE_CONFIG);
        MirrorHandler.require(
                permits.contains(Permit.SOURCE_CONFIG) == (request.sourceConfig() != null),
                "The option source-config and its values need each other.");
        long toTimeMs = Objects.requireNonNullElse(request.toTimeMs(), 0L);
        MirrorHandler.require(request.toTimeMs() == null || toTimeMs > 0, "The time of an undo must be after 1970.");
        MirrorHandler.require(toTimeMs > 0 || !permits.contains(Permit.FORCE), "The option force needs a time.");
        if (toTimeMs > 0) {
            permits.add(Mark.TO_POINT);
        }
        long timeoutMs = MirrorHandler.validTimeout(Objects.requireNonNullElse(request.timeoutMs(), UNDO_TIMEOUT_MS));
        String id = MirrorHandler.operationId(request);
        return currentImage
                .get()
                .thenComposeAsync(
                        image -> {
                            requireMirror(request, image);

                            // The source may have deleted the successor of a recreated topic too.
                            Stream<String> replaced = image.topicIndex().keptRanges().stream()
                                    .filter(range -> range.cause() == KeptItem.Cause.RECREATED
                                            && range.origin().mirror().equals(request.mirror()))
                                    .map(range -> range.origin().topic());
                            List<String> visible = Stream.concat(
                                            image.topicsOf(request.mirror()).keySet().stream(), replaced)
                                    .distinct()
                                    .filter(name -> access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, name))
                                    .toList();
                            List<String> names =
                                    isRepeated(request, image, id) ? List.of() : select(request, visible, "mirrored");
                            requireSameTopics(request, image, id);
                            names.forEach(name -> authorize(
                                    name, access, AclOperation.READ, AclOperation.ALTER, AclOperation.DELETE));
                            Set<String> words = Set.copyOf(request.topics());
                            TopicRequest selection = new TopicRequest(
                                    names,
                                    names.stream()
                                            .filter(name -> !TopicSelector.isNamed(words, name))
                                            .toList(),
                                    storable(permits, image));
                            return seal(request, image, access)
                                    .thenCompose(credentials -> coordinators.run(
                                            request.mirror(),
                                            new OperationRequest(
                                                    id, Kind.UNDO, selection, timeoutMs, 0, toTimeMs, credentials)));
                        },
                        InspectionHandler.SELECTION);
    }

    /**
     * Checks and encrypts an undo's credentials as those of a mirror. They can name the broker's own keytabs and stores, so they need the right to
     * configure the mirror. They go to the mirror's address only, and none of its stored secrets is added to them.
     */
    private CompletionStage<Map<String, String>> seal(MirrorTopicsRequest request, ClusterImage image, Access access) {
        if (request.sourceConfig() == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        if (!image.brokers().supports(Feature.FORMAT_11)) {
            throw new Refused(
                    Errors.UNSUPPORTED_VERSION.code(),
                    "An undo with its own credentials needs the same release on every node. Finish the upgrade first.");
        }
        if (!access.check(AclOperation.ALTER_CONFIGS, AclResource.CLUSTER_MIRROR, request.mirror())) {
            throw new Refused(
                    Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
                    "An undo with its own credentials also needs ALTER_CONFIGS on the mirror.");
        }
        Map<String, String> values = new TreeMap<>(request.sourceConfig().values());
        if (values.get(SecurityKeys.PROTOCOL) == null) {
            throw new Refused(
                    Errors.INVALID_CONFIG.code(),
                    SecurityKeys.PROTOCOL + " is missing; the file replaces all security settings of the mirror");
        }
        String servers = MirrorKey.BOOTSTRAP_SERVERS.key();
        values.put(servers, image.mirrors().get(request.mirror()).configs().get(servers));
        return admission.inOrder(() -> CompletableFuture.completedFuture(SecurityKeys.select(
                admission.admit(request.mirror(), Map.of(), values, false).changes())));
    }

    static long timeoutMs(MirrorTopicsRequest handover) {
        return Objects.requireNonNullElse(handover.timeoutMs(), HANDOVER_TIMEOUT_MS);
    }

    private CompletionStage<MirrorResponse> run(
            Kind kind, MirrorTopicsRequest request, Set<Flag> permits, Access access, long timeoutMs) {
        String id = MirrorHandler.operationId(request);
        return currentImage
                .get()
                .thenComposeAsync(
                        image -> {
                            requireMirror(request, image);

                            boolean starts = kind == Kind.PUSH && !permits.contains(Permit.OFF);
                            List<String> names = isRepeated(request, image, id)
                                    ? List.of()
                                    : select(
                                            request,
                                            candidates(image, request, starts, access),
                                            starts ? "writable" : "pushed");
                            requireSameTopics(request, image, id);
                            names.forEach(name -> authorize(
                                    name, access, kind == Kind.PUSH ? AclOperation.READ : AclOperation.ALTER));
                            List<String> unnamed = starts ? unnamed(request, names, image) : List.of();
                            return coordinators.run(
                                    request.mirror(),
                                    OperationRequest.resolved(
                                            id, kind, names, unnamed, storable(permits, image), timeoutMs));
                        },
                        InspectionHandler.SELECTION);
    }

    /** The refusals that these options override begin with format 11. */
    private static Set<Flag> storable(Set<Flag> permits, ClusterImage image) {
        return permits.stream()
                .filter(permit -> image.brokers().supports(Feature.FORMAT_11)
                        || (permit != Permit.ACCEPT_MARKERS && permit != Permit.CONSUMERS_STOPPED))
                .collect(Collectors.toSet());
    }

    private static void requireMirror(MirrorTopicsRequest request, ClusterImage image) {
        if (!image.mirrors().containsKey(request.mirror())) {
            throw MirrorHandler.unknown(request.mirror());
        }
    }

    private static boolean isRepeated(MirrorTopicsRequest request, ClusterImage image, String id) {
        return image.operations().of(request.mirror()).stream()
                .anyMatch(stored -> stored.status().id().equals(id));
    }

    /** The selected topics from outside the mirror that the request does not name. */
    private static List<String> unnamed(MirrorTopicsRequest request, List<String> selected, ClusterImage image) {
        Set<String> words = Set.copyOf(request.topics());
        return selected.stream()
                .filter(name -> !TopicSelector.isNamed(words, name))
                .filter(name -> !image.topicsOf(request.mirror()).containsKey(name))
                .toList();
    }

    /** A pattern may match other topics when its request is repeated, but a name cannot. */
    private static void requireSameTopics(MirrorTopicsRequest request, ClusterImage image, String id) {
        List<String> named = request.topics().stream()
                .filter(word ->
                        request.exclude().isEmpty() && TopicSelector.plainName(word) && !word.equals(TopicSelector.ALL))
                .toList();
        MirrorHandler.require(
                image.operations().of(request.mirror()).stream()
                        .filter(stored -> stored.status().id().equals(id) && !stored.hasEnded())
                        .allMatch(stored -> Set.copyOf(
                                        stored.request().selection().topics())
                                .containsAll(named)),
                "The operation id " + id + " belongs to another command. Use a new id.");
    }

    /** The topics that a pattern can select. */
    private static List<String> candidates(
            ClusterImage image, MirrorTopicsRequest request, boolean starts, Access access) {
        String mirror = request.mirror();
        List<TopicImage> all = image.topics().values().stream()
                .filter(topic -> topic.role().isPushedBy(mirror) || (starts && isPushable(topic, mirror)))
                .filter(topic -> access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, topic.name()))
                .toList();
        boolean relays = selectsRelays(image, request, all);
        TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
        boolean failsBack =
                all.stream().anyMatch(topic -> mirror.equals(topic.mirror()) && selector.matches(topic.name()));
        return all.stream()
                .filter(topic -> relays || !topic.mirrored())
                .filter(topic ->
                        !failsBack || topic.role().isPushedBy(mirror) || !isOfOtherSource(topic, mirror, image))
                .map(TopicImage::name)
                .toList();
    }

    private static boolean isOfOtherSource(TopicImage topic, String mirror, ClusterImage image) {
        MirrorSpec origin = topic.mirror() == null ? null : image.mirrors().get(topic.mirror());
        return origin != null
                && !Objects.equals(
                        origin.sourceClusterId(), image.mirrors().get(mirror).sourceClusterId());
    }

    /** The pattern of a failback must not send the topics of other sources along, because Kafka cannot take them back. */
    private static boolean selectsRelays(ClusterImage image, MirrorTopicsRequest request, List<TopicImage> candidates) {
        if (candidates.stream()
                .anyMatch(topic -> topic.role().isRelayed() && topic.role().isPushedBy(request.mirror()))) {
            return true;
        }
        TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
        return image.topicsOf(request.mirror()).isEmpty()
                && candidates.stream().allMatch(topic -> topic.mirrored() || !selector.matches(topic.name()));
    }

    /** A pattern also selects a topic that is still stopping, so that its refusal is reported. */
    private static boolean isPushable(TopicImage topic, String mirror) {
        return !OwnTopics.contains(topic.name())
                && (topic.stopping()
                        || RoleRules.decide(topic.role(), Command.PUSH, mirror).proceeds());
    }

    private static List<String> select(MirrorTopicsRequest request, List<String> candidates, String role) {
        Set<String> names = new TreeSet<>();
        try {
            for (String word : request.topics()) {
                List<String> matches = TopicSelector.plainName(word) && !word.equals(TopicSelector.ALL)
                        ? List.of(word)
                        : candidates.stream()
                                .filter(TopicSelector.of(List.of(word), List.of())::includes)
                                .toList();
                if (matches.isEmpty()) {
                    throw new Refused(
                            Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                            "No " + role + " topic matches " + Printable.of(word)
                                    + ", so nothing was changed. The mirrors describe command lists the mirror's topics.");
                }
                names.addAll(matches);
            }
            new StopRequest(request.topics(), request.exclude(), Set.of(), 0)
                    .globError(names)
                    .ifPresent(error -> MirrorHandler.require(false, error));
            names.removeIf(TopicSelector.of(request.exclude(), List.of())::includes);
        } catch (IllegalArgumentException e) {
            throw new Refused(Errors.INVALID_REQUEST.code(), e.getMessage());
        }
        MirrorHandler.require(!names.isEmpty(), "All selected topics are excluded, so nothing was changed.");
        return List.copyOf(names);
    }

    private static void authorize(String topic, Access access, AclOperation... needed) {
        TopicRights.require(access, topic, needed);
        MirrorHandler.require(
                !OwnTopics.contains(topic),
                "Topic '" + topic + "' is internal and cannot be pushed. A handover commits the group offsets.");
    }
}
