package io.kagami.mirror.kept;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 has a file of the mirror's topic "t", and one of the topic "gone", whose mirror has been deleted. */
class UnownedItemsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> calls = new ArrayList<>();
    private final List<Located> files = new ArrayList<>(Stream.of("t", "gone")
            .map(topic -> new Located(1, topic + ".log", topic, TOPIC_ID, 0, 0, 5, 100))
            .toList());
    private final List<Integer> silentNodes = new ArrayList<>();
    private final SavedItems saved =
            new SavedItems(fixture.mirror.cluster(), fixture.mirror.saved(), fixture.mirror.ledger());
    private final UnownedItems unowned = new UnownedItems(
            new BrokerPorts(
                    null,
                    saved.cluster(),
                    null,
                    saved.ledger(),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    saved.saved(),
                    null),
            () -> Instant.EPOCH);

    @BeforeEach
    void addPorts() {
        LedgerEntry entry = new LedgerEntry(
                0,
                "deleted",
                "gone",
                TOPIC_ID,
                0,
                LedgerEntry.Kind.TRUNCATED,
                0,
                4,
                1,
                100,
                "",
                new Salvaged(1, "gone.log", "", 100),
                null);
        fixture.cluster.put("mirrorNames", any -> Set.of("m"));
        fixture.saved.put("kept", any -> List.of());
        fixture.saved.put("list", any -> completedFuture(new SavedRanges.Inventory(files, silentNodes)));
        fixture.saved.put("remove", arguments -> called((String) arguments[1]));
        fixture.ledger.put(
                "entriesWithFiles",
                any -> completedFuture(List.of(new LossLedger.FileEntry(Uuid.ONE_UUID, entry, false))));
        fixture.ledger.put("add", any -> called("ledger"));
        fixture.ledger.put("acknowledge", any -> called("acknowledge"));
    }

    private CompletableFuture<Void> called(String call) {
        calls.add(call);
        return completedFuture(null);
    }

    private List<String> idsOf(String mirror) {
        return List.copyOf(fixture.result(saved.list(mirror)).byId().keySet());
    }

    private boolean remove(List<String> ids) {
        List<TopicResult> results = fixture.result(unowned.remove(ids));
        return results.stream().allMatch(result -> result.errorCode() == 0);
    }

    @Test
    void theLedgerIsWrittenFirstAndTheFileOfAMirrorStays() {
        assertThat(idsOf("m")).hasSize(1);
        remove(idsOf("m"));
        assertThat(calls).isEmpty();
        assertThat(remove(idsOf(SavedItems.NO_MIRROR))).isTrue();
        assertThat(calls).containsExactly("ledger", "acknowledge", "gone.log");
    }

    @Test
    void aMissingFileCountsAsRemovedOnlyIfEveryNodeHasResponded() {
        List<String> ids = idsOf(SavedItems.NO_MIRROR);
        files.clear();
        assertThat(remove(ids)).isTrue();
        silentNodes.add(1);
        assertThat(remove(ids)).isFalse();
    }
}
