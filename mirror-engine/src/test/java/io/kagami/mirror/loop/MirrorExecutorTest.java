package io.kagami.mirror.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.Reply;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class MirrorExecutorTest {
    private final List<String> events = new ArrayList<>();

    @Test
    void aReplyThatArrivesAfterTheMirrorWasDeletedIsClosed() {
        CompletableFuture<Reply> response = new CompletableFuture<>();
        try (MirrorLoop loop = new MirrorLoop("m", InstantSource.system())) {
            loop.onComplete(response, reply -> events.add("delivered"), failure -> events.add("failed"));
        }

        response.complete(new RecordingReply());

        assertThat(events).containsExactly("closed");
    }

    private final class RecordingReply implements Reply {
        @Override
        public ApiMessage body() {
            throw new UnsupportedOperationException();
        }

        @Override
        public short version() {
            return 0;
        }

        @Override
        public int sizeInBytes() {
            return 0;
        }

        @Override
        public void close() {
            events.add("closed");
        }
    }
}
