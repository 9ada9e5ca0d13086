package io.kagami.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.admin.Batches;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class BoundedListsTest {
    @Test
    void aSliceEndsAtItsCountOrItsBytes() {
        assertThat(Batches.split(List.of(1, 1, 1, 6, 6, 20, 1), 3, 10, bytes -> bytes))
                .containsExactly(List.of(1, 1, 1), List.of(6, 6), List.of(20), List.of(1));
    }

    @Test
    void aMessageCountsTheNamesThatDoNotFit() {
        String name = "x".repeat(1_500);
        assertThat(Texts.named(Collections.nCopies(30, name), each -> each))
                .isEqualTo(name + ", " + name + " and 28 more");
        assertThat(Texts.named(Collections.nCopies(30, "g"), each -> each)).endsWith("g and 10 more");
    }
}
