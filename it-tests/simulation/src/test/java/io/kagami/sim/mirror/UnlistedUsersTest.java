package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source has no request that lists SCRAM users. */
class UnlistedUsersTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyApacheKafkaMayHaveUsersWithoutShowingScram(boolean kafka) {
        MirrorWorld.simulate(world -> {
            world.source.versionsMax.put(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, -1);
            if (!kafka) {
                world.source.poseAsOtherImplementation();
            }
            world.source.create("t0", 1);
            world.startMirror();
            world.awaitEqual();
            world.run(60_000);

            assertThat(world.operator.sync("acls").details().info().stream()
                            .anyMatch(note -> note.is(StatusCode.CREDENTIALS_UNKNOWN)))
                    .isEqualTo(kafka);
        });
    }
}
