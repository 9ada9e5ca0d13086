package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.KnownCommon.Memory;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LoopRules;
import io.kagami.mirror.core.LoopRules.View;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.codec.PrivateMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads the source's own mirrors: the origins of its topics, and where its mirrors from this cluster stopped. A source without DescribeClusterMirrors
 * has none. Lookups are batched. Used on the mirror's loop only.
 */
public final class SourceMirrors {
    private static final int TOPICS_PER_REQUEST = 500;
    /** A request is retried, because a disconnect does not prove that the source has no mirrors. */
    private static final int ATTEMPTS = 3;

    private static final long RETRY_MS = 100;
    /** Each response lists all of the source's mirror topics, so the interval between requests grows with them. */
    private static final int TOPICS_PER_INTERVAL_MS = 50;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Batcher<Pending<Set<Uuid>, Response>> requested;
    /** By topic, from the last response. */
    private Map<String, View> views = Map.of();

    /** False while the source is known not to support mirrors. */
    private boolean supported = true;

    private boolean responded;

    private record Key(Uuid topicId, int partition) {}

    /**
     * @param failure why the request failed, or null
     * @param hasMirrors false if the source does not support mirrors
     * @param topics the source's mirror topics, by name
     */
    public record Response(
            String failure,
            boolean hasMirrors,
            Map<Key, LastPosition> positions,
            Map<Key, Cuts> cuts,
            Map<String, View> topics) {
        public boolean ok() {
            return failure == null;
        }

        /** Where the source's mirror of this partition from this cluster stopped, and the source's truncations. */
        public Memory memory(Uuid topicId, int partition) {
            Key key = new Key(topicId, partition);
            return new Memory(Optional.ofNullable(positions.get(key)), cuts.getOrDefault(key, Cuts.NONE));
        }

        private static Response failed(String why) {
            return new Response(why, true, Map.of(), Map.of(), Map.of());
        }
    }

    SourceMirrors(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.requested = Batcher.paced(mirror.executor(), () -> views.size() / TOPICS_PER_INTERVAL_MS, this::flush);
    }

    /** Completes in a later task, when {@link #loop} already reflects the response. It never fails. */
    public CompletableFuture<Response> positions(List<Uuid> topicIds) {
        return Pending.enqueue(Set.copyOf(topicIds), requested::add);
    }

    /** As {@link #positions}, without positions. */
    public CompletableFuture<Response> paths() {
        return positions(List.of());
    }

    /** The mirror loop that this topic would close, according to the last response. */
    public Optional<Failure> loop(String topic) {
        return LoopRules.judge(topic, mirror.cluster().clusterId(), source.pinned(), views.get(topic));
    }

    /** As {@link #paths}, but complete at once if the source does not support mirrors. A failure leaves the last response in effect. */
    public CompletableFuture<?> refresh() {
        return supported ? paths() : completedFuture(null);
    }

    /** Describes the source's mirrors with their partitions. */
    public CompletableFuture<List<MirrorDescription>> describe() {
        if (!supported) {
            return completedFuture(List.of());
        }
        return Stages.branch(
                source.sendToAny(PrivateMessages.request(
                        PrivateApi.DESCRIBE_CLUSTER_MIRRORS, new DescribeClusterMirrorsRequest(List.of()))),
                reply -> {
                    DescribeClusterMirrorsResponse body = body(reply);
                    Response response = read(body);
                    remember(response);
                    return response.ok()
                            ? completedFuture(body.mirrors())
                            : failedFuture(new Refused(Errors.NETWORK_EXCEPTION.code(), response.failure()));
                },
                failure -> failure instanceof UnsupportedApi ? completedFuture(List.of()) : failedFuture(failure));
    }

    /** Whether the topic is a mirror topic on the source, according to the last response. */
    public boolean isCopy(String topic) {
        return views.containsKey(topic) && !views.get(topic).ended();
    }

    /** Whether the source only has a copy of a topic that is written on the destination, or reaches it through another mirror. */
    public boolean isOwnCopy(String topic) {
        if (!isCopy(topic)) {
            return isMirrorMakerCopy(topic) || isPushedCopy(topic);
        }
        Uuid id = source.topicId(topic);
        return mirror.cluster()
                .topic(topic)
                .or(() -> mirror.cluster().topicWithId(id))
                .map(local -> !local.role().isMirroredBy(mirror.name())
                        && (loop(topic).isPresent()
                                || (local.role().isMirrored() && local.topicId().equals(id))))
                // The original has been deleted.
                .orElseGet(
                        () -> !mirror.config().prefix().isEmpty() && loop(topic).isPresent());
    }

    /** Whether the mirror has a prefix, and its source copies this cluster too. After a restart in an outage, only the stored answer is left. */
    public boolean isPaired() {
        if (source.prefix().isEmpty()) {
            return false;
        }
        return responded ? copiesDestination() : mirror.cluster().isPaired(mirror.name());
    }

    /** Whether a mirror on the source, or a MirrorMaker, copies topics of the destination there, according to the last responses. */
    private boolean copiesDestination() {
        return views.values().stream()
                        .anyMatch(view ->
                                !view.ended() && mirror.cluster().clusterId().equals(view.sourceClusterId()))
                || source.knownTopics().stream().anyMatch(this::isMirrorMakerCopy);
    }

    /** Whether the mirror has the topic, or will discover and copy it. */
    public boolean isAwaited(String topic) {
        return mirror.covers(topic) && (mirror.cluster().topic(topic).isPresent() || !isOwnCopy(topic));
    }

    /** Whether another mirror has pushed a topic of the destination there. It has a new ID, and is mirrored back after its handover. */
    private boolean isPushedCopy(String topic) {
        if (source.prefix().isEmpty() || mirror.cluster().topic(topic).isPresent()) {
            return false;
        }
        String name = source.prefix().strip(topic);
        Uuid id = source.topicId(topic);
        return mirror.cluster()
                .topic(name)
                .filter(local -> (!id.equals(Uuid.ZERO_UUID)
                                && local.sourceTopicId().equals(id)
                                && !local.topicId().equals(id))
                        || mirror.cluster().sourceClusterIds().entrySet().stream()
                                .anyMatch(other ->
                                        other.getValue().equals(source.pinned()) && pushes(other.getKey(), name)))
                .isPresent();
    }

    /** A push creates its target's topic before it is stored. */
    private boolean pushes(String other, String topic) {
        return mirror.pushes()
                        .find(topic)
                        .filter(pushed -> pushed.push().mirror().equals(other))
                        .isPresent()
                || mirror.cluster().operations().of(other).stream()
                        .anyMatch(operation -> operation.startsPushOf(topic));
    }

    /** The own copies that only their names show. */
    public boolean isMirrorMakerCopy(String topic) {
        return verdictOn(topic) == MirrorMakerCopies.Verdict.COPY;
    }

    /** Whether the topic is either such a copy or a third cluster's, and only the operator knows which. */
    public boolean mayBeMirrorMakerCopy(String topic) {
        return verdictOn(topic) == MirrorMakerCopies.Verdict.UNSURE;
    }

    private MirrorMakerCopies.Verdict verdictOn(String topic) {
        return new MirrorMakerCopies(mirror, source.mirrorMakerAliases()).judge(topic);
    }

    /** Whether the source mirrored the topic from the destination and has stopped it. */
    public boolean isFailedOverCopy(String topic) {
        View view = views.get(topic);
        return view != null && view.ended() && mirror.cluster().clusterId().equals(view.sourceClusterId());
    }

    /** The clusters that the topic's records pass through, according to the last response; empty before the source is pinned. */
    public List<String> path(String topic) {
        String from = source.pinned();
        return from == null ? List.of() : LoopRules.path(mirror.cluster().clusterId(), from, views.get(topic));
    }

    private void flush(List<Pending<Set<Uuid>, Response>> all) {
        List<Pending<Set<Uuid>, Response>> some = new ArrayList<>();
        Set<Uuid> ids = new HashSet<>();
        for (Pending<Set<Uuid>, Response> one : all) {
            if (!some.isEmpty() && ids.size() + one.request().size() > TOPICS_PER_REQUEST) {
                send(List.copyOf(some), List.copyOf(ids), 1);
                some.clear();
                ids.clear();
            }
            some.add(one);
            ids.addAll(one.request());
        }
        send(List.copyOf(some), List.copyOf(ids), 1);
    }

    private void send(List<Pending<Set<Uuid>, Response>> some, List<Uuid> ids, int attempt) {
        DescribeClusterMirrorsRequest request = new DescribeClusterMirrorsRequest(
                List.of(), false, ids.isEmpty() ? null : mirror.cluster().clusterId(), ids);
        mirror.whenDone(
                source.sendToAny(PrivateMessages.request(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, request)),
                reply -> respond(some, read(body(reply))),
                failure -> {
                    if (failure instanceof UnsupportedApi) {
                        respond(some, new Response(null, false, Map.of(), Map.of(), Map.of()));
                    } else if (attempt < ATTEMPTS) {
                        mirror.executor().after(RETRY_MS << attempt, () -> send(some, ids, attempt + 1));
                    } else {
                        respond(
                                some,
                                Response.failed(
                                        "the request for the source's mirrors failed: " + Texts.reason(failure)));
                    }
                });
    }

    private void respond(List<Pending<Set<Uuid>, Response>> some, Response response) {
        remember(response);
        some.forEach(one -> one.result().complete(response));
    }

    private void remember(Response response) {
        if (response.ok()) {
            views = response.topics();
            supported = response.hasMirrors();
            responded = true;
        }
    }

    private static DescribeClusterMirrorsResponse body(Reply reply) {
        try (reply) {
            return (DescribeClusterMirrorsResponse) ((PrivateMessage) reply.body()).body();
        }
    }

    private Response read(DescribeClusterMirrorsResponse body) {
        if (body.errorCode() != 0) {
            return Response.failed("the source did not list its mirrors: "
                    + Errors.forCode(body.errorCode()).name() + ": " + body.errorMessage());
        }
        if (!source.trusted(body.clusterId())) {
            return Response.failed(source.wrongCluster().text());
        }
        Map<String, View> topics = new HashMap<>();
        for (MirrorDescription onSource : body.mirrors()) {
            // A mirror that is not running on the source has an error and no topics.
            onSource.topics()
                    .forEach(topic -> topics.put(
                            topic.topic(),
                            new View(
                                    onSource.mirror(),
                                    onSource.sourceClusterId(),
                                    String.valueOf(topic.desiredState()),
                                    List.copyOf(topic.originPath()))));
        }
        Map<Key, LastPosition> positions = new HashMap<>();
        body.positions()
                .forEach(at -> positions.put(
                        new Key(at.topicId(), at.partition()),
                        new LastPosition(at.stopId(), at.mirror(), at.epoch(), at.endOffset(), at.stoppedAtMs())));
        Map<Key, Cuts> cuts = new HashMap<>();
        for (MirroredCut cut : body.cuts()) {
            Key key = new Key(cut.topicId(), cut.partition());
            cuts.put(key, cuts.getOrDefault(key, Cuts.NONE).with(cut.offset(), cut.atMs()));
        }
        return new Response(null, true, Map.copyOf(positions), Map.copyOf(cuts), Map.copyOf(topics));
    }
}
