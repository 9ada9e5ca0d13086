package io.kagami.mirror.cut.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.WriteTimes;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.sync.Syncs;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A stored cut that no session advances. It has "t" and "u" with transactions and "plain" without, each from offset 2 to 5, and lacks "outside". The
 * group "g" has committed an offset of t-0 in a transaction.
 */
public final class ReviewFixture {
    public final MirrorFixture fixture = new MirrorFixture();
    public final Syncs syncs = fixture.idleSyncs();

    /** By topic. The cut drops nothing from the other logs. */
    public final Map<String, CutPlan> plans = new HashMap<>();

    /** The leader responds with the plans after it. */
    public CompletableFuture<Void> planning = completedFuture(null);

    /** The groups on the destination. */
    public final Map<String, Standing> groups = new HashMap<>(Map.of("g", Standing.NONE));

    final Set<String> receipts = new HashSet<>();
    final Map<String, TopicStanding> standings = new HashMap<>(
            Map.of("t", new TopicStanding(Place.CURRENT, true), "u", new TopicStanding(Place.CURRENT, true)));

    /** Changes must precede the first use of {@link #cuts}. */
    final StoredCut stored = new StoredCut(fixture.mirror);

    long groupOffset = 3;

    public final ConsistentCuts cuts = new ConsistentCuts(
            fixture.mirror, fixture.source, fixture.leaders, syncs, topic -> receipts.contains(topic.name()), () -> {});

    public ReviewFixture() {
        List.of("u", "plain", "outside").forEach(name -> fixture.addTopic(name, 1));
        fixture.mirror.settings().setTransactional(true);
        fixture.leader.put(
                "planCut",
                arguments -> planning.thenApply(now -> ((Map<?, ?>) arguments[0])
                        .keySet().stream()
                                .map(MirrorPartition.class::cast)
                                .collect(Collectors.toMap(
                                        id -> id, id -> plans.getOrDefault(id.topic(), plan(0, 0, 0))))));
        fixture.groups.put("standings", any -> completedFuture(groups));
    }

    /** @param spanMs between the first and the last commit that the cut drops */
    public static CutPlan plan(long startOffset, long commits, long spanMs) {
        return new CutPlan(
                null, startOffset, 5, 2 * commits, 0, commits, 0, new WriteTimes(1, 1 + spanMs, 0), Map.of());
    }

    /** The cut is that of time 0. */
    public void store() {
        List<LocalTopic> inside = fixture.topics("t u plain");
        List<PartitionCut> partitions = List.of(new PartitionCut(2, 5, 5, List.of(), List.of(), null));
        fixture.result(stored.replace(
                new ProvenCut(
                        0,
                        400,
                        false,
                        inside.stream().collect(Collectors.toMap(LocalTopic::name, topic -> partitions)),
                        List.of(new GroupOffsets(
                                "g", "t", true, Map.of(0, GroupPosition.consumer(groupOffset, -1, "")))),
                        standings,
                        Set.of(),
                        null),
                new CutScope(inside.stream().map(CutScope.Topic::of).toList(), NewTopics.NONE, List.of(), List.of()),
                CutKeeper.groupFilter(fixture.mirror.config().filters()),
                true,
                () -> true));
    }
}
