package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.UnusableListing;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** The source's metadata for the topics that a mirror's filters can select. Used on the mirror's loop only. */
public record TopicListing(ClusterMetadata metadata, Extent extent) {
    public enum Extent {
        ALL,
        /** The filters have no pattern, so only the named topics were requested. */
        NAMED,
        /** The listing of all topics was unusable, so those that only a pattern selects are missing. */
        INCOMPLETE
    }

    /** @param topics a request by name has these too, besides the names in {@code topics.include} */
    public static CompletableFuture<TopicListing> read(
            MirrorContext mirror, SourceCluster source, List<LocalTopic> topics) {
        Set<String> names = new TreeSet<>(mirror.config().includedNames());
        topics.forEach(topic -> names.add(topic.name()));
        if (!mirror.config().includesPatterns()) {
            return request(source, names, Extent.NAMED);
        }
        return request(source, null, Extent.ALL)
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof UnusableListing
                        ? request(source, names, Extent.INCOMPLETE)
                        : CompletableFuture.failedFuture(failure));
    }

    private static CompletableFuture<TopicListing> request(SourceCluster source, Set<String> names, Extent extent) {
        return source.metadata(names).thenApply(metadata -> new TopicListing(metadata, extent));
    }
}
