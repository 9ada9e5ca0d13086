package io.kagami.broker.api.admin;

import io.kagami.broker.core.cluster.TopicImage;
import java.util.concurrent.CompletionStage;

/** What those who change topics ask of the mirrors. Any thread, nothing blocks. */
public interface MirroredTopics {
    /** Whether a mirror is still about to leave the topic. */
    boolean stopping(TopicImage topic);

    /**
     * A client gives a topic more partitions. Completes when those are known to belong to no mirror, so that they are writable from the
     * beginning.
     *
     * @param partitions as many as there will be
     */
    CompletionStage<Void> beforeGrowth(TopicImage topic, int partitions);
}
