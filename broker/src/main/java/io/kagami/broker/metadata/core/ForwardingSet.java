package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;

/** Changes the {@link Forwarding} of those topics that are mirrored and in the expected stage. */
public record ForwardingSet(String mirror, int term, List<Uuid> topicIds, Stage from, Stage to)
        implements ClusterRecord {
    @Override
    public RecordType type() {
        return RecordType.FORWARDING_SET;
    }

    @Override
    public Refusal check(ClusterState state) {
        return ClusterRules.checkTerm(state, mirror, term);
    }

    /** The namespace survives {@code --off}, so that the source still recognizes a retry. */
    @Override
    public void apply(Change change) {
        ClusterState state = change.result();
        long index = change.index;
        int fresh = 1 + Math.floorMod(Objects.hashCode(state.clusterId()) + index, ProducerAlias.NAMESPACES - 1);
        topicIds.stream()
                .flatMap(id -> state.topic(id).stream())
                .filter(topic ->
                        topic.role().isMirroredBy(mirror) && topic.forwarding().stage() == from)
                .filter(topic -> from != Stage.OFF || mayForward(state, topic))
                .map(topic -> topic.withForwarding(new Forwarding(
                        to,
                        topic.forwarding().namespace() < 0
                                ? fresh
                                : topic.forwarding().namespace(),
                        index)))
                .forEach(change::put);
    }

    /** A pause may have been recorded since the coordinator decided. */
    private boolean mayForward(ClusterState state, TopicImage topic) {
        return !state.brokers().supports(PastFeature.ROLE_RULES)
                || RoleRules.decide(topic.role(), Command.FORWARD, mirror).proceeds();
    }

    @Override
    public void write(ByteWriter out) {
        out.string(mirror)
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
