package io.kagami.mirror.sync.configs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.status.RetentionCheck.Verdict;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionGuardTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final RetentionGuard guard = new RetentionGuard(
            fixture.mirror, fixture.source, new ConfigSync(fixture.mirror, fixture.source, fixture.leaders));

    private Verdict check(boolean wanted) {
        return fixture.result(guard.check("t", () -> wanted), 1_000);
    }

    @Test
    void aCheckThatIsNoLongerWantedAllowsNoDeletion() {
        fixture.configure("config.sync.destructive", "apply");
        assertThat(check(true)).isEqualTo(Verdict.DELETE);
        assertThat(check(false)).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void theLogStartOffsetOfARecreatedTopicIsNotFollowedAndTheNextCheckWaitsLonger() {
        assertThat(fixture.result(guard.check("t", () -> true))).isEqualTo(Verdict.DELETE);
        fixture.client.putTopic("t", new Uuid(7, 7), 1, Errors.NONE);
        assertThat(fixture.result(guard.check("t", () -> true), 200)).isEqualTo(Verdict.UNKNOWN);
        CompletableFuture<Verdict> next = guard.check("t", () -> true);
        assertThat(fixture.run(next, 999)).isNotDone();
        assertThat(fixture.result(next, 1)).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void unreadableConfigsAllowADeletionOnlyIfTheSourceHidesThem() {
        fixture.client.configsError = Errors.UNKNOWN_SERVER_ERROR;
        assertThat(check(true)).isEqualTo(Verdict.UNKNOWN);
        fixture.overrides.putAll(Map.of("retention.ms", "-1", RetentionRules.PLACEHOLDERS, "retention.ms"));
        assertThat(check(true)).isEqualTo(Verdict.DELETE);
        fixture.overrides.clear();
        fixture.client.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        assertThat(check(true)).isEqualTo(Verdict.DELETE);
    }

    @ParameterizedTest
    @CsvSource({"NONE, NONE", "TOPIC_AUTHORIZATION_FAILED, NONE", "UNKNOWN_SERVER_ERROR, NETWORK_EXCEPTION"})
    void aRestoreNeedsTheSourcesConfigsUnlessTheyAreDenied(Errors configsError, Errors expected) {
        fixture.client.configsError = configsError;
        assertThat(fixture.error(guard.afterRestore("t"))).isEqualTo(expected);
    }
}
