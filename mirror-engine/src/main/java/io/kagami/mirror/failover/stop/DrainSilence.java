package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceUse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse.Producers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Watches the source's producers for a drain or its dry run. Used on the mirror's loop only. */
final class DrainSilence {
    private final SourceUse use;
    /** Whether the silence is proven elsewhere. */
    private final boolean proven;

    DrainSilence(MirrorContext mirror, SourceCluster source) {
        this.use = new SourceUse(mirror, source, Drain.STILL_MS);
        this.proven = !mirror.policy().drain().provesSilence();
    }

    /** A topic with an unknown end offset has another obstacle, and so has one with an open transaction. */
    CompletableFuture<Void> observe(List<LocalTopic> topics, Map<SourceKey, End> ends, long askedMs) {
        List<SourceUse.Reading> readings = new ArrayList<>();
        for (LocalTopic topic : topics) {
            List<Long> offsets = SourceKey.of(List.of(topic)).stream()
                    .map(key -> ends.get(key).offset())
                    .toList();
            if (!proven && !topic.isForwarded() && offsets.stream().allMatch(offset -> offset >= 0)) {
                readings.add(new SourceUse.Reading(topic.name(), topic.sourceTopicId(), offsets, false));
            }
        }
        return use.observe(readings, askedMs);
    }

    Producers producers(String topic) {
        return proven ? Producers.NONE : use.producers(topic);
    }

    Optional<Notice> obstacle(String topic) {
        return use.failure(topic).map(failure -> StatusCode.DRAIN_END_UNKNOWN.of("reason", Texts.reason(failure)));
    }
}
