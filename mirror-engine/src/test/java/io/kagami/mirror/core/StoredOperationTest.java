package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class StoredOperationTest {
    @Test
    void anAbridgedResultKeepsItsFailure() {
        TopicResult failure = new TopicResult("last", Errors.INVALID_REQUEST.code(), "refused");
        List<TopicResult> topics = Stream.concat(
                        Collections.nCopies(5_000, new TopicResult("t".repeat(249), (short) 0, null)).stream(),
                        Stream.of(failure))
                .toList();
        MirrorOperation status = new MirrorOperation(
                "id",
                MirrorOperation.Kind.STOP,
                0,
                MirrorOperation.State.FAILED,
                0,
                0,
                0,
                new MirrorResponse((short) 0, null, topics, List.of()),
                null);
        MirrorResponse stored =
                StoredOperation.ended(status, topic -> true).status().result();
        assertThat(stored.topics()).hasSizeLessThan(5_000).contains(failure);
        assertThat(stored.warnings()).hasSize(1);
    }
}
