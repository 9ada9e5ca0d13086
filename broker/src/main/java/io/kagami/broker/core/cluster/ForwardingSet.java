package io.kagami.broker.core.cluster;

import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Forwarding.Stage;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;

/** Changes the {@link Forwarding} of those topics that are mirrored and in the expected stage. */
public record ForwardingSet(String mirror, int term, List<Uuid> topicIds, Stage from, Stage to)
        implements ClusterRecord {
    static final short TYPE = 64;

    /** Null if the record may be applied. */
    Refusal check(ClusterState state) {
        return PushRules.checkTerm(state, mirror, term);
    }

    /** The namespace survives {@code --off}, so that the source still recognizes a retry. */
    List<TopicImage> apply(ClusterState state, long index) {
        int fresh = 1 + Math.floorMod(Objects.hashCode(state.clusterId()) + index, ProducerAlias.NAMESPACES - 1);
        return topicIds.stream()
                .flatMap(id -> state.topic(id).stream())
                .filter(topic -> mirror.equals(topic.mirror())
                        && topic.mirrored()
                        && topic.forwarding().stage() == from)
                .filter(topic -> from != Stage.OFF
                        || topic.desired() != Desired.PAUSED
                        || !state.brokers().hasFormat8())
                .map(topic -> topic.withForwarding(new Forwarding(
                        to,
                        topic.forwarding().namespace() < 0
                                ? fresh
                                : topic.forwarding().namespace(),
                        index)))
                .toList();
    }

    void write(ByteWriter out) {
        ClusterRecordCodec.header(out, TYPE)
                .string(mirror)
                .int32(term)
                .list(topicIds, out::uuid)
                .string(from.name())
                .string(to.name());
    }

    static ForwardingSet read(ByteReader in) {
        return new ForwardingSet(
                in.string(), in.int32(), in.list(in::uuid), Stage.valueOf(in.string()), Stage.valueOf(in.string()));
    }
}
