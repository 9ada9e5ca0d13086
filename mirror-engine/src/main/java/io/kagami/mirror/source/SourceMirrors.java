package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.KnownCommon.Memory;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LoopRules;
import io.kagami.mirror.core.LoopRules.View;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * What the source itself mirrors and mirrored: where its topics come from, and where its mirrors from this cluster ended. A source that
 * does not serve DescribeClusterMirrors has no mirrors. What is asked within one turn of the loop goes out together. Loop only.
 */
public final class SourceMirrors {
    private static final int TOPICS_PER_REQUEST = 500;
    /** A connection that ends with the request in flight says nothing of the source. */
    private static final int ATTEMPTS = 3;

    private static final long RETRY_MS = 100;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final List<Asked> asked = new ArrayList<>();
    private boolean flushing;
    /** By topic, as the source told last. */
    private Map<String, View> views = Map.of();

    private record Asked(Set<Uuid> topicIds, Consumer<Answer> then) {}

    private record Key(Uuid topicId, int partition) {}

    /**
     * @param failure null, or why the source told nothing: it may have mirrors or not
     * @param hasMirrors false when the source is no cluster that can have mirrors
     * @param topics what is in a mirror at the source, by name
     */
    public record Answer(
            String failure,
            boolean hasMirrors,
            Map<Key, LastPosition> positions,
            Map<Key, Cuts> cuts,
            Map<String, View> topics) {
        public boolean ok() {
            return failure == null;
        }

        /** What the source remembers: where its mirror of this partition from this cluster was stopped, and its cuts. */
        public Memory memory(Uuid topicId, int partition) {
            Key key = new Key(topicId, partition);
            return new Memory(Optional.ofNullable(positions.get(key)), cuts.getOrDefault(key, Cuts.NONE));
        }

        private static Answer failed(String why) {
            return new Answer(why, true, Map.of(), Map.of(), Map.of());
        }
    }

    SourceMirrors(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** {@code then} runs once, in a later turn; {@link #loop} speaks of what this answer told by then. */
    public void positions(List<Uuid> topicIds, Consumer<Answer> then) {
        asked.add(new Asked(Set.copyOf(topicIds), then));
        if (!flushing) {
            flushing = true;
            mirror.executor().post(this::flush);
        }
    }

    /** As {@link #positions}, without positions. */
    public void paths(Consumer<Answer> then) {
        positions(List.of(), then);
    }

    /** A loop that mirroring this topic would be part of, by the newest answer. */
    public Optional<Failure> loop(String topic) {
        return LoopRules.judge(topic, mirror.cluster().clusterId(), source.pinned(), views.get(topic));
    }

    /** Where records of this topic come from, by the newest answer; empty before the source is known. */
    public List<String> path(String topic) {
        String from = source.pinned();
        return from == null ? List.of() : LoopRules.path(mirror.cluster().clusterId(), from, views.get(topic));
    }

    private void flush() {
        flushing = false;
        List<Asked> all = List.copyOf(asked);
        asked.clear();
        List<Asked> some = new ArrayList<>();
        Set<Uuid> ids = new HashSet<>();
        for (Asked one : all) {
            if (!some.isEmpty() && ids.size() + one.topicIds().size() > TOPICS_PER_REQUEST) {
                send(List.copyOf(some), List.copyOf(ids), 1);
                some.clear();
                ids.clear();
            }
            some.add(one);
            ids.addAll(one.topicIds());
        }
        send(List.copyOf(some), List.copyOf(ids), 1);
    }

    private void send(List<Asked> some, List<Uuid> ids, int attempt) {
        DescribeClusterMirrorsRequest question = new DescribeClusterMirrorsRequest(
                List.of(), false, ids.isEmpty() ? null : mirror.cluster().clusterId(), ids);
        source.sendToAny(
                PrivateMessages.request(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, question),
                reply -> tell(some, read(reply)),
                failure -> {
                    if (failure instanceof UnsupportedApi) {
                        tell(some, new Answer(null, false, Map.of(), Map.of(), Map.of()));
                    } else if (attempt < ATTEMPTS) {
                        mirror.executor().after(RETRY_MS << attempt, () -> send(some, ids, attempt + 1));
                    } else {
                        tell(
                                some,
                                Answer.failed("the request for the source's mirrors failed: " + Texts.reason(failure)));
                    }
                });
    }

    private void tell(List<Asked> some, Answer answer) {
        if (answer.ok()) {
            views = answer.topics();
        }
        some.forEach(one -> one.then().accept(answer));
    }

    private Answer read(Reply reply) {
        DescribeClusterMirrorsResponse body;
        try (reply) {
            body = (DescribeClusterMirrorsResponse) ((PrivateMessage) reply.body()).body();
        }
        if (body.errorCode() != 0) {
            return Answer.failed("the source did not list its mirrors: "
                    + Errors.forCode(body.errorCode()).name() + ": " + body.errorMessage());
        }
        if (!source.trusted(body.clusterId())) {
            return Answer.failed(source.foreignText());
        }
        Map<String, View> topics = new HashMap<>();
        for (MirrorDescription there : body.mirrors()) {
            // a mirror that does not run there is described by an error and without topics
            there.topics()
                    .forEach(topic -> topics.put(
                            topic.topic(),
                            new View(
                                    there.mirror(),
                                    there.sourceClusterId(),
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
        return new Answer(null, true, Map.copyOf(positions), Map.copyOf(cuts), Map.copyOf(topics));
    }
}
