package io.kagami.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.GroupDescription.Subscriptions;
import io.kagami.protocol.client.admin.Result;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class TargetGroupsTest {
    private static boolean hasMembers(Errors error) {
        return TargetGroups.hasMembers(new Result<>(null, error.code(), null, null));
    }

    private static boolean hasMembers(int members) {
        return TargetGroups.hasMembers(
                Result.of(new GroupDescription("", members, Subscriptions.OPAQUE, Set.of(), false)));
    }

    @Test
    void membersCountAlthoughTheirTopicsAreHidden() {
        assertThat(hasMembers(0)).isFalse();
        assertThat(hasMembers(1)).isTrue();
        assertThat(hasMembers(Errors.TOPIC_AUTHORIZATION_FAILED)).isTrue();
    }

    @Test
    void aMissingAclOrApiIsLeftToThePlan() {
        assertThat(hasMembers(Errors.GROUP_AUTHORIZATION_FAILED)).isFalse();
        assertThat(TargetGroups.hasMembers(Result.failed(new UnsupportedApi("too old"))))
                .isFalse();
    }

    @Test
    void aMovedCoordinatorIsNotTakenForAnEmptyGroup() {
        assertThatThrownBy(() -> hasMembers(Errors.NOT_COORDINATOR))
                .isInstanceOfSatisfying(Refused.class, refused -> assertThat(refused.errorCode())
                        .isEqualTo(Errors.NOT_COORDINATOR.code()));
    }
}
