package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.world.Drive;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Something changes between the search for a divergence and the truncation that the operator has permitted. */
class TruncationGuardsTest extends PartitionScenarios {
    /** The change happens when the source has named the end of the common epoch. */
    private void divergeAndThen(Runnable change) {
        world.source.holes = 0;
        mirror(4);
        world.source.disconnectAll();
        source.crash(2);
        source.lead(source.leader, 1);
        awaitPermanentFailure();
        CompletableFuture<Void> changed = new CompletableFuture<>();
        world.source.intercept = (request, response) -> {
            if (request instanceof OffsetForLeaderEpochRequestData && changed.complete(null)) {
                change.run();
            }
            return response;
        };
        world.allowTruncation("t0");
        world.operator.recover("t0");
        world.await("the search", changed::isDone);
        world.run(10_000);
        assertThat(copy().truncations()).isZero();
    }

    @Test
    void aTopicThatIsMissingFromTheMetadataIsTruncatedOnlyWhenItReturns() {
        simulate(() -> {
            divergeAndThen(() -> world.source.hidden.put("t0", Errors.LEADER_NOT_AVAILABLE));
            world.source.hidden.clear();
            world.awaitEqual();
        });
    }

    @Test
    void aTopicWithAnotherIdTruncatesNothing() {
        simulate(() -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            divergeAndThen(() -> world.source.intercept = (request, response) -> {
                if (response instanceof MetadataResponseData metadata) {
                    metadata.topics().forEach(topic -> topic.setTopicId(new Uuid(7, 7)));
                }
                return response;
            });
            assertThat(status().error().code()).isEqualTo(StatusCode.TOPIC_RECREATED.name());
        });
    }

    @Test
    void aTruncationWaitsUntilItsRecordsAreKept() {
        simulate(() -> {
            Drive disk = world.world.node(1).data();
            divergeAndThen(() -> disk.under("__mirror_kept").fail(DiskCall::changes));
            disk.repair();
            Operator.ok(world.operator.recover("t0"));
            world.awaitEqual();
            assertThat(world.ledger()).anyMatch(entry -> entry.salvaged() != null);
        });
    }
}
