package io.kagami.mirror.copy.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.world.Node;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.assertj.core.util.introspection.FieldSupport;

/** Remembers every fetcher that a mirror has used, including those that its pool has dropped. */
public final class FetcherWatch {
    private final Set<SourceFetcher> seen = new HashSet<>();
    private final Set<?> partitions;

    /** The node must already run the mirror. */
    public FetcherWatch(Node node) {
        Map<?, ?> mirrors = FieldSupport.EXTRACTION.fieldValue("broker.runningMirrors.engine.mirrors", Map.class, node);
        partitions = FieldSupport.EXTRACTION.fieldValue(
                "mirror.leader.shared.fetchers.partitions", Set.class, mirrors.get(MirrorWorld.MIRROR));
    }

    public void assertNoPartitionHasTwoFetchers() {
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
