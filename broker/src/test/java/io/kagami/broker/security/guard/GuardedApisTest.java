package io.kagami.broker.security.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class GuardedApisTest {
    @Test
    void everyApiDeclaresACheck() {
        assertThat(GuardedApis.guardsOf(ApiTable.SUPPORTED, api -> Guard.OPEN)).hasSameSizeAs(ApiTable.SUPPORTED);
    }

    @Test
    void aNewApiWithoutACheckIsAnError() {
        Api added = new Api(ApiKeys.VOTE.id, "Vote", (short) 1, (short) 1, (short) 1, Api.Visibility.PUBLIC);
        assertThatThrownBy(() -> GuardedApis.guardsOf(List.of(added), api -> Guard.OPEN))
                .hasMessage("Vote declares no authorization check");
    }
}
