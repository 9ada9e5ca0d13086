package io.kagami.mirror.copy.fetch;

import static io.kagami.mirror.Ports.port;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Map;

/** A led partition of the topic "t" whose state the test sets. No fetcher has it at first. */
public final class FetchedPartition {
    public PartitionState state = new PartitionState(Phase.MIRRORING, 1, null, 0, null);
    public long action = 1;
    public final PartitionFetch fetch;

    private final MirrorFixture fixture;

    public FetchedPartition(MirrorFixture fixture, int partition) {
        this.fixture = fixture;
        PartitionOwner owner = port(PartitionOwner.class, Map.of("state", any -> state, "action", any -> action));
        this.fetch = new PartitionFetch(
                fixture.mirror,
                fixture.source,
                new MirrorPartition("m", "t", MirrorFixture.TOPIC_ID, partition),
                MirrorFixture.TOPIC_ID,
                owner);
    }

    /** The fetcher never sends a request. */
    public void assign() {
        fetch.assignment()
                .assign(new SourceFetcher(
                        fixture.mirror, fixture.source, 1, null, new FlightBudget(1 << 20, ByteRate.UNLIMITED), null));
    }

    /** Assigns a fetcher that connects to the source. The test must not respond to its Fetch request. */
    public void connect() {
        FlightBudget budget = new FlightBudget(1 << 20, ByteRate.UNLIMITED);
        SourceFetcher fetcher = new SourceFetcher(
                fixture.mirror, fixture.source, 1, new FetchThrottle(fixture.mirror, budget), budget, null);
        fetch.assignment().assign(fetcher);
        fetcher.add(fetch, new Slot(0, -1, 0, 1 << 20));
        fixture.loop.run(0);
    }

    public LedPartition led() {
        return port(
                LedPartition.class,
                Map.of(
                        "id",
                        any -> fetch.id(),
                        "state",
                        any -> state,
                        "phase",
                        any -> state.phase(),
                        "fetch",
                        any -> fetch));
    }

    /** Whether the next fetcher would omit the comparison with the leader of this epoch. */
    public boolean takeComparison(int leaderEpoch) {
        return fetch.assignment().takeComparison(leaderEpoch);
    }

    public long fetchOffset(long endOffset, int leaderEpoch) {
        return fetch.fetchOffset(endOffset, leaderEpoch);
    }
}
