package io.kagami.broker.api.mirrors;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.security.Access;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorOperation.Kind;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** PushMirrorTopics and HandOverMirrorTopics. They reach topics outside the mirror, so they need a right on each topic too. */
public final class PushHandler {
    private static final long HANDOVER_TIMEOUT_MS = 60_000;

    private final Cluster cluster;
    private final Coordinators coordinators;

    public PushHandler(Cluster cluster, Coordinators coordinators) {
        this.cluster = cluster;
        this.coordinators = coordinators;
    }

    CompletionStage<MirrorResponse> push(MirrorTopicsRequest request, Access access) {
        Set<Permit> permits = MirrorHandler.validate(
                PrivateApi.PUSH_MIRROR_TOPICS, request, Permit.RECREATE, Permit.OFF, Permit.FORCE, Permit.DRY_RUN);
        MirrorHandler.require(
                !permits.contains(permits.contains(Permit.OFF) ? Permit.RECREATE : Permit.FORCE),
                "The option off excludes recreate, and the option force needs off.");
        return run(Kind.PUSH, request, select(request, permits, access, AclOperation.READ), 0);
    }

    CompletionStage<MirrorResponse> handOver(MirrorTopicsRequest request, Access access) {
        Set<Permit> permits =
                MirrorHandler.validate(PrivateApi.HAND_OVER_MIRROR_TOPICS, request, Permit.FORCE, Permit.DRY_RUN);
        long timeoutMs = MirrorHandler.validTimeout(timeoutMs(request));
        return run(Kind.HANDOVER, request, select(request, permits, access, AclOperation.ALTER), timeoutMs);
    }

    static long timeoutMs(MirrorTopicsRequest handover) {
        return Objects.requireNonNullElse(handover.timeoutMs(), HANDOVER_TIMEOUT_MS);
    }

    private TopicRequest select(MirrorTopicsRequest request, Set<Permit> permits, Access access, AclOperation needed) {
        List<String> exclude = new ArrayList<>(request.exclude());
        cluster.image().topics().keySet().stream()
                .filter(topic -> !access.allows(needed, AclResource.TOPIC, topic))
                .sorted()
                .forEach(exclude::add);
        return new TopicRequest(request.topics(), exclude, permits);
    }

    private CompletionStage<MirrorResponse> run(
            Kind kind, MirrorTopicsRequest request, TopicRequest selection, long timeoutMs) {
        if (!cluster.image().brokers().tracksDamage()) {
            throw new Refused(
                    Errors.UNSUPPORTED_VERSION.code(),
                    "A push needs the same release on every node. Finish the upgrade first.");
        }
        return coordinators.run(
                request.mirror(), new OperationRequest(MirrorHandler.operationId(request), kind, selection, timeoutMs));
    }
}
