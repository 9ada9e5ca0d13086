package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.StatusCode;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

/** Pushes to a target that forbids transaction markers. */
class ForbiddenMarkersTest {
    private static SimpleRecord record(PushWorld world) {
        return new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[1]);
    }

    @Test
    void aPartitionStopsBeforeItsFirstTransactionAndContinuesOnceMarkersAreAllowed() {
        PushWorld.simulate(world -> {
            world.createLocalTopic(5);
            world.target.denyCluster();
            world.writer.produce(0, Compression.NONE, record(world));
            ok(world.operator.push(TOPIC));
            assertThat(world.awaitPushed()).isEmpty();

            world.mayFail.add(0);
            world.writer.transact(0, false);
            world.writer.produce(1, Compression.NONE, record(world));

            assertThat(world.awaitPushed()).containsExactly(MarkerNeed.TRANSACTION.at(6));
            assertThat(world.log(0).end).isEqualTo(6);
            assertThat(refusal(world.operator.handOver(TOPIC, 10_000, Permit.FORCE)))
                    .contains(StatusCode.PUSH_NEEDS_MARKERS);

            world.target.allowAll();
            ok(world.operator.recover(TOPIC));
            world.handOver();
        });
    }

    @Test
    void aFewLeadingOffsetsNeedEitherDeleteOrMarkers() {
        PushWorld.simulate(world -> {
            world.createLocalTopic(5);
            world.target.deny(ResourceType.TOPIC, AclOperation.DELETE);
            ok(world.operator.push(TOPIC, Permit.DRY_RUN));

            world.target.denyCluster();

            assertThat(refusal(world.operator.push(TOPIC)))
                    .contains(StatusCode.PUSH_DENIED)
                    .doesNotContain(StatusCode.PUSH_NEEDS_MARKERS);
        });
    }

    @Test
    void oneRefusalNamesTheMarkersAndAMissingAcl() {
        PushWorld.simulate(world -> {
            world.createLocalTopic(0);
            world.writer.transact(0, true);
            world.target.denyCluster();
            world.target.deny(ResourceType.TOPIC, AclOperation.ALTER_CONFIGS);

            assertThat(refusal(world.operator.push(TOPIC)))
                    .contains(StatusCode.PUSH_DENIED, StatusCode.PUSH_NEEDS_MARKERS);
        });
    }

    @Test
    void aRelayIsRefusedBecauseItsStopWillNeedAMarker() {
        RelayWorld.simulate(1, world -> {
            world.startMirrors();
            world.mirror.run(5_000);
            ok(world.to.push(TOPIC, Permit.DRY_RUN));

            world.nextTarget.denyCluster();

            assertThat(world.to.push(TOPIC).topics().getFirst().causes()).contains(MarkerNeed.STOP.notice());
        });
    }
}
