package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceBroker;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A source that serves everything but one listing. Like Kafka, it handles no later request of that connection. */
class UnansweredListingTest {
    private static final Map<String, String> AUTHORIZER = Map.of(
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users", "User:ANONYMOUS");

    private int ignored;

    @ParameterizedTest
    @EnumSource(
            names = {"DESCRIBE_USER_SCRAM_CREDENTIALS", "DESCRIBE_ACLS", "DESCRIBE_CLIENT_QUOTAS", "DESCRIBE_LOG_DIRS"})
    @Tag("full")
    void theSourceStaysReachableAndOffsetsAreSynced(ApiKeys listing) {
        MirrorWorld.simulate(1, 1, AUTHORIZER, world -> {
            world.configs.put("quotas.sync", "true");
            world.source.versionsMax.put(ApiKeys.DESCRIBE_LOG_DIRS, 4);
            world.source.create("t0", 1);
            world.source.create("other", 1);
            world.source.produce(world.source.log("t0", 0), 30);
            world.startMirror();
            world.awaitEqual("other");
            world.source.intercept = (request, response) -> {
                ignored += request.apiKey() == listing.id ? 1 : 0;
                return request.apiKey() == listing.id ? null : response;
            };
            var plan = world.operator.async(
                    () -> world.operator.cli("mirrors", "plan", MirrorWorld.MIRROR, "--topics", "other"));

            for (int offset = 1; offset <= 10; offset++) {
                world.source.groups.commit("g", "t0", 0, offset, -1);
                world.run(10_000);
                assertThat(world.committed("g", "t0", 0)).isEqualTo(offset);
                assertThat(world.operator.describe().health().source()).isEqualTo(StatusCode.CONNECTED.of());
            }
            plan.join();
            assertThat(ignored).isPositive();

            // A drain needs the last ACLs.
            if (listing == ApiKeys.DESCRIBE_ACLS) {
                world.source.intercept = (request, response) -> response;
            }
            ok(world.operator.drain("t0", 60_000));
        });
    }

    @Test
    void aListingPassesOverBrokersThatAreDown() {
        MirrorWorld.simulate(1, 1, AUTHORIZER, world -> {
            world.source.create("t0", 1);
            world.startMirror();
            world.awaitEqual();
            for (SourceBroker survivor : world.source.nodes.values()) {
                world.source.stopAll();
                survivor.start();
                world.run(30_000);
                assertThat(world.operator.sync("acls").errorMessage()).isNull();
            }
        });
    }
}
