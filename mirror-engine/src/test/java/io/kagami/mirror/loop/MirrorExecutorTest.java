package io.kagami.mirror.loop;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

    @Test
    void theEndOfAChainRunsWithinItsCompletionAndGetsTheUnwrappedFailure() {
        CompletableFuture<String> response = new CompletableFuture<>();
        new ManualLoop()
                .whenDone(response.thenApply(String::strip), events::add, failure -> events.add(failure.getMessage()));

        response.completeExceptionally(new IllegalStateException("refused"));

        assertThat(events).containsExactly("refused");
    }

    @Test
    void theLoopGetsTheExceptionOfAChainsEnd() {
        ManualLoop loop = new ManualLoop();
        IllegalStateException bug = new IllegalStateException();

        loop.whenDone(
                completedFuture("value"),
                value -> {
                    throw bug;
                },
                failure -> events.add("failed"));

        assertThatThrownBy(() -> loop.run(0)).hasCause(bug);
        assertThat(events).isEmpty();
    }

    @Test
    void aBatchIsServedInItsOrder() {
        List<Pending<String, String>> batch = new ArrayList<>();
        List.of("a", "b").forEach(request -> Pending.<String, String>enqueue(request, batch::add)
                .thenAccept(events::add));
        CompletableFuture<String> response = new CompletableFuture<>();
        Pending.serve(batch, response, String::concat);

        response.complete("to ");

        assertThat(events).containsExactly("to a", "to b");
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
