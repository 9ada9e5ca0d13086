package io.kagami.mirror.copy.align;

import static io.kagami.mirror.copy.align.Cancellable.ifCurrent;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The final check before a log is truncated or moved: the source must still be the same cluster with the same topic, and must not mirror that topic from
 * this cluster. Used on the mirror's loop only.
 */
final class TruncationGuard {
    private final MirrorExecutor loop;
    private final SourceCluster source;

    TruncationGuard(MirrorExecutor loop, SourceCluster source) {
        this.loop = loop;
        this.source = source;
    }

    /** A recreated topic is unrelated to the copy, even if their epochs match. */
    Failure anotherTopic(PartitionAlignment part) {
        return Failure.permanent(StatusCode.TOPIC_RECREATED.of(
                "topicId",
                source.topicId(part.id().topic()),
                "previousId",
                part.fetch().sourceKey().topicId()));
    }

    /** Exactly one of the callbacks runs, on the loop, unless {@code current} has become false. */
    void check(PartitionAlignment part, BooleanSupplier current, Runnable proceed, Consumer<Failure> refused) {
        Consumer<Failure> refuse = ifCurrent(current, refused);
        loop.whenDone(
                source.sharedMetadata(List.of(part.id().topic())),
                ifCurrent(current, metadata -> {
                    ClusterMetadata.Topic topic =
                            metadata.topics().get(part.id().topic());
                    if (topic == null || topic.errorCode() != 0) {
                        refused.accept(postponed("the topic is missing from the source metadata"));
                    } else if (!source.same(part.fetch().sourceKey())) {
                        refused.accept(anotherTopic(part));
                    } else {
                        unlessLooped(part, current, proceed, refused);
                    }
                }),
                failure -> refuse.accept(
                        postponed("the metadata request to the source failed: " + Texts.reason(failure))));
    }

    private static Failure postponed(String reason) {
        return Failure.realign(StatusCode.PARTITION_ERROR.of("reason", "nothing was truncated because " + reason));
    }

    private void unlessLooped(
            PartitionAlignment part, BooleanSupplier current, Runnable proceed, Consumer<Failure> refused) {
        loop.whenDone(source.mirrors().paths(), ifCurrent(current, metadata -> {
            Optional<Failure> loop = source.mirrors().loop(part.id().topic());
            if (!metadata.ok()) {
                refused.accept(postponed(metadata.failure()));
            } else if (loop.isPresent()) {
                refused.accept(loop.get());
            } else {
                proceed.run();
            }
        }));
    }
}
