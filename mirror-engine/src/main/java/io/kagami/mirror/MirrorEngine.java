package io.kagami.mirror;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/**
 * Facade of the engine; thread-safe, nothing blocks. The broker calls {@link #apply} after every metadata change that touches mirrors.
 */
public interface MirrorEngine extends AutoCloseable {

    /** The set of mirrors that should exist now; starts, re-configures and ends mirror loops. Topics and desired states are re-read through the port. */
    void apply(Collection<MirrorSpec> mirrors);

    CompletionStage<List<TopicResult>> pause(String mirror, List<String> topics, List<String> exclude);

    CompletionStage<List<TopicResult>> resume(String mirror, List<String> topics, List<String> exclude);

    /** Runs the check again that failed, of every failed partition of the topics; attempts are counted from 0. */
    CompletionStage<List<TopicResult>> recover(
            String mirror, List<String> topics, List<String> exclude, Set<Flag> permits, List<String> keptIds);

    CompletionStage<MirrorDescription> describe(String mirror, boolean withPartitions);

    /** The salvage files of deleted mirrors and of no mirror. */
    CompletionStage<ListKeptRecordsResponse> unownedFiles(TopicRequest topics);

    CompletionStage<List<TopicResult>> removeUnownedFiles(List<String> keptIds);

    /** Contacts the source and evaluates the mirror's filters and ACLs there. An unreachable source gives a warning, not an error. */
    default CompletionStage<SourceCheck> checkSource(String mirror) {
        return CompletableFuture.completedFuture(
                new SourceCheck(List.of(), List.of("this engine does not check sources")));
    }

    /** What is remembered here of the partition for mirrors from or to that cluster, also when they are gone; completes when the journal is read. */
    CompletionStage<KnownCommon.Memory> memory(String clusterId, Uuid topicId, int partition);

    @Override
    void close();
}
