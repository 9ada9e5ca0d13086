package io.kagami.mirror.sync.moves;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The changelog of the group "g" was copied up to offset 5. */
class ChangelogsTest {
    private static final String CHANGELOG = "g-store-changelog";
    private static final Changelogs.Start START = new Changelogs.Start(Map.of(), Set.of());

    private final MirrorFixture fixture = new MirrorFixture();
    private final Changelogs changelogs =
            new Changelogs(fixture.mirror, fixture.source, fixture.leaders, new SyncedGroups(fixture.mirror));
    private final List<Receipt> receipts = new ArrayList<>();

    @BeforeEach
    void mirror() {
        fixture.addTopic(CHANGELOG, 1);
        fixture.cluster.put("wasCopied", any -> true);
        fixture.cluster.put("sourceClusterIds", any -> Map.of("m", "source"));
        fixture.ledger.put("receipts", any -> completedFuture(receipts));
    }

    private void setRole(TopicRole role) {
        fixture.topics.put(CHANGELOG, new LocalTopic(CHANGELOG, TOPIC_ID, 1, role, TOPIC_ID, 1, -1, 0));
    }

    private boolean mayStart(long sourceEnd) {
        fixture.client.endOffsets.put(0, sourceEnd);
        return fixture.result(changelogs.verify(Set.of("g"), START, 0), 1_000).isEmpty();
    }

    private boolean isComplete(GroupsAtStop.Kind kind) {
        return fixture.result(changelogs.recall(Set.of("g"), START, kind)).isEmpty();
    }

    private void addReceipt(long sourceEnd, boolean silent) {
        PartitionReceipt stop = new StopFigures(sourceEnd, 0, 0, 1, silent)
                .receipt(0, new LastPosition(1, "m", 0, 5, 0), -1, 6, List.of(), true, null, null);
        receipts.add(new Receipt(
                "m", CHANGELOG, TOPIC_ID, 1, "source", 0, false, false, List.of(stop), List.of(), List.of(), 0));
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, false, 1, 5, true",
        "MIRRORING, false, 1, 6, false",
        "MIRRORING, false, 1, -1, false",
        "MIRRORING, false, 2, 5, false",
        "MIRRORING, true, 1, 5, false",
        "LOG_ALIGNMENT, false, 1, 5, false"
    })
    void aGroupStartsOnlyOnceItsChangelogHasCaughtUp(
            Phase phase, boolean paused, int partitionsOnSource, long sourceEnd, boolean expected) {
        setRole(new TopicRole.Mirrored("m", paused, Refill.NONE, Trigger.NONE, Set.of()));
        fixture.client.putTopic(CHANGELOG, TOPIC_ID, partitionsOnSource, Errors.NONE);
        fixture.report(Statuses.of(CHANGELOG, Statuses.state(phase, null, null), Statuses.log(0, 5), 0, -1, null));
        assertThat(mayStart(sourceEnd)).isEqualTo(expected);
    }

    @Test
    void aStoppedChangelogNeedsAReceiptThatTheSourceHasNotOutgrown() {
        setRole(MirrorFixture.stopped());
        assertThat(mayStart(5)).isFalse();
        assertThat(isComplete(GroupsAtStop.Kind.ORDINARY)).isFalse();
        addReceipt(5, false);
        assertThat(mayStart(5)).isTrue();
        assertThat(mayStart(-1)).isFalse();
        assertThat(isComplete(GroupsAtStop.Kind.ORDINARY)).isTrue();
        assertThat(mayStart(6)).isFalse();
        assertThat(isComplete(GroupsAtStop.Kind.ORDINARY)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "6, false, ORDINARY, false",
        "5, true, ORDINARY, true",
        "5, true, INHERITED, false",
        "5, false, INHERITED, true"
    })
    void withoutTheSourceItsReceiptDecides(long sourceEnd, boolean silent, GroupsAtStop.Kind kind, boolean expected) {
        setRole(MirrorFixture.stopped());
        addReceipt(sourceEnd, silent);
        assertThat(isComplete(kind)).isEqualTo(expected);
    }
}
