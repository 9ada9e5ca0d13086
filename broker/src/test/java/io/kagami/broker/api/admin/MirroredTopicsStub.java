package io.kagami.broker.api.admin;

import io.kagami.broker.core.cluster.TopicImage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Mirrors that have left every topic that they should leave. */
final class MirroredTopicsStub implements MirroredTopics {
    static final MirroredTopics NONE = new MirroredTopicsStub();

    private MirroredTopicsStub() {}

    @Override
    public boolean stopping(TopicImage topic) {
        return false;
    }

    @Override
    public CompletionStage<Void> beforeGrowth(TopicImage topic, int partitions) {
        return CompletableFuture.completedFuture(null);
    }
}
