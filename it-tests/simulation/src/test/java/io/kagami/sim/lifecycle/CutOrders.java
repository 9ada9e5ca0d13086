package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.sim.world.Invariant;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Watches the orders for a consistent failover. A topic for which one is refused must stay as it was. */
final class CutOrders {
    /** For the {@link CutTally}. */
    final Set<String> facts = new TreeSet<>();

    private final LifecycleWorld world;
    private int sent;
    private int answered;

    CutOrders(LifecycleWorld world) {
        this.world = world;
    }

    MirrorResponse watch(Supplier<MirrorResponse> request) {
        boolean alone =
                sent == answered && world.mirror.auditor.operations().running().isEmpty();
        int number = ++sent;
        long index = world.mirror.auditor.image().index();
        facts.add(CutTally.ASKED);
        MirrorResponse response = request.get();
        answered++;
        for (TopicResult result : response.topics()) {
            TopicImage topic = world.mirror.topic(result.topic());
            boolean stopped = topic != null
                    && topic.desiredIndex() > index
                    && !topic.mirrored()
                    && topic.role().lastStop().isConsistent();
            if (result.errorCode() == MirrorError.INVALID_CLUSTER_MIRROR_STATE.code()) {
                result.causes().stream().limit(1).forEach(cause -> facts.add(CutTally.REFUSED + codes(cause)));
                world.require(
                        !stopped || !alone || sent > number,
                        Invariant.CONSISTENT_CUT,
                        () -> "A refused consistent failover has stopped " + topic + ": " + response);
            }
        }
        return response;
    }

    private static String codes(Notice notice) {
        return String.join(
                " ",
                Stream.concat(
                                Stream.of(notice.code()),
                                Stream.ofNullable(notice.values().get(Notice.CAUSE)))
                        .toList());
    }
}
