package io.kagami.mirror.copy.fetch;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TailComparisonTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition part = new FetchedPartition(fixture, 0);
    private final List<LedgerEntry> findings = new ArrayList<>();

    @BeforeEach
    void start() {
        fixture.local.put("position", any -> Optional.of(new Position(0, 5, 5, 0, 0, 0)));
        fixture.local.put("evictedCrc", any -> Optional.empty());
        fixture.local.put(
                "lastBatch",
                any -> completedFuture(Optional.of(TemporaryLog.batch(4, 0).build())));
        fixture.ledger.put("addFinding", arguments -> Stages.after(() -> findings.add((LedgerEntry) arguments[0])));
        sourceHas(1);
        part.assign();
    }

    private void sourceHas(int value) {
        fixture.client.onFetch(
                offset -> StubSource.records(TemporaryLog.batch(offset, value).build()));
    }

    private CompletableFuture<Map<String, String>> compare() {
        return new TailComparison(fixture.mirror, fixture.source).run(List.of(part.fetch));
    }

    @Test
    void anotherLastBatchFailsTheTopicAndIsRecordedInTheLedger() {
        sourceHas(0);
        assertThat(fixture.result(compare())).isEmpty();
        assertThat(findings).isEmpty();
        sourceHas(1);
        assertThat(fixture.result(compare())).containsOnlyKeys("t");
        assertThat(findings)
                .singleElement()
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(LedgerEntry.Kind.COPY_DIFFERS, 4L, 4L);
    }

    @Test
    void aShorterSourceFailsTheTopicWithoutAFinding() {
        fixture.client.onFetch(offset -> new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code()));
        assertThat(fixture.result(compare())).containsOnlyKeys("t");
        assertThat(findings).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionThatWasDetachedMeanwhileGetsNoFinding(boolean assignedAgain) {
        CompletableFuture<Map<String, String>> reasons = compare();
        part.fetch.assignment().unassign();
        if (assignedAgain) {
            part.assign();
        }
        assertThat(fixture.result(reasons)).containsOnlyKeys("t");
        assertThat(findings).isEmpty();
    }
}
