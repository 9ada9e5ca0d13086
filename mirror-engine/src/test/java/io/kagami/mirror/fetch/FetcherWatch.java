package io.kagami.mirror.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.leader.MirrorLeader;
import java.util.HashSet;
import java.util.Set;
import org.assertj.core.util.introspection.FieldSupport;

/** Remembers every fetcher that a mirror has used, including those that its pool has dropped. */
public final class FetcherWatch {
    private final Set<SourceFetcher> seen = new HashSet<>();

    public void assertNoPartitionHasTwoFetchers(MirrorLeader leader) {
        Set<?> partitions = FieldSupport.EXTRACTION.fieldValue("shared.fetchers.partitions", Set.class, leader);
        partitions.stream().map(PartitionFetch.class::cast).forEach(part -> {
            if (part.isAssigned()) {
                seen.add(part.fetcher());
            }
            assertThat(seen.stream().filter(fetcher -> fetcher.parts().contains(part)))
                    .as("fetchers of %s", part)
                    .hasSizeLessThan(2);
        });
    }
}
