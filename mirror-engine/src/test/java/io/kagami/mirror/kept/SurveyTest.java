package io.kagami.mirror.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SurveyTest {
    @Test
    void aTopicWithoutALeaderLeavesTheListOfAnotherComplete() {
        Survey.Result found = new Survey.Result(
                null, new SavedItems.Listing(Map.of(), List.of(), SavedItems.Entries.NONE), null, List.of("clicks"));

        assertThat(found.gaps("orders"::equals)).isEmpty();
        assertThat(found.gaps("clicks"::equals)).singleElement().matches(gap -> gap.is(StatusCode.KEPT_INCOMPLETE));
    }
}
