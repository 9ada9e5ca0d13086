package io.kagami.mirror.align;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.ClusterMetadata;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A last look before local records are cut, or an empty log is put at another offset, by what a source said: it must still be that cluster
 * with that topic, and must not mirror the topic from here. Loop only.
 */
final class TruncationGuard {
    private final SourceCluster source;

    TruncationGuard(SourceCluster source) {
        this.source = source;
    }

    /** Whatever the epochs say of it: its records have nothing to do with ours. */
    Failure anotherTopic(PartitionAlignment part) {
        return Failure.permanent(Texts.recreated(
                        source.topicId(part.id().topic()),
                        part.fetch().sourceKey().topicId()) + "; nothing was truncated");
    }

    /** One of the two runs, in a turn, unless {@code current} says that nobody wants it any more. */
    void look(PartitionAlignment part, BooleanSupplier current, Runnable cut, Consumer<Failure> refused) {
        ask(
                part,
                () -> {
                    if (current.getAsBoolean()) {
                        cut.run();
                    }
                },
                why -> {
                    if (current.getAsBoolean()) {
                        refused.accept(why);
                    }
                });
    }

    private void ask(PartitionAlignment part, Runnable cut, Consumer<Failure> refused) {
        source.metadata(
                List.of(part.id().topic()),
                answer -> {
                    ClusterMetadata.Topic topic = answer.topics().get(part.id().topic());
                    if (topic == null || topic.errorCode() != 0) {
                        refused.accept(Failure.realign(
                                "nothing was truncated because the topic is missing from the source metadata"));
                    } else if (!source.same(part.fetch().sourceKey())) {
                        refused.accept(anotherTopic(part));
                    } else {
                        unlessLooped(part, cut, refused);
                    }
                },
                failure -> refused.accept(
                        Failure.realign("nothing was truncated because the metadata request to the source failed: "
                                + Texts.reason(failure))));
    }

    private void unlessLooped(PartitionAlignment part, Runnable cut, Consumer<Failure> refused) {
        source.mirrors().paths(answer -> {
            Optional<Failure> loop = source.mirrors().loop(part.id().topic());
            if (!answer.ok()) {
                refused.accept(Failure.realign(answer.failure()));
            } else if (loop.isPresent()) {
                refused.accept(loop.get());
            } else {
                cut.run();
            }
        });
    }
}
