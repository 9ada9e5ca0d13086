package io.kagami.broker.bucket.store;

import static io.kagami.broker.bucket.store.StoreChecks.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.BucketException.Kind;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BoundedStoreTest {
    private enum Event {
        ABORTED,
        CLOSED
    }

    /** The blocked sink keeps the caller from aborting its own request. */
    @Test
    void closingAbortsRequestsBeforeItClosesTheBackendAndWaitsForNoSink() throws Exception {
        List<Event> events = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> inSink = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        Backend backend = (Backend) Proxy.newProxyInstance(
                Backend.class.getClassLoader(), new Class<?>[] {Backend.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        events.add(Event.CLOSED);
                        return null;
                    }
                    Call call = (Call) arguments[0];
                    call.onEnd(() -> events.add(Event.ABORTED));
                    call.deliver(
                            (index, bytes) -> {
                                inSink.complete(null);
                                released.join();
                            },
                            0,
                            ByteBuffer.allocate(0));
                    return null;
                });
        BoundedStore store = new BoundedStore(backend, Duration.ofMinutes(1));
        CompletableFuture<Void> caller =
                CompletableFuture.runAsync(() -> assertFails(Kind.UNAVAILABLE, () -> store.get("c/1")));
        inSink.get();

        try {
            CompletableFuture.runAsync(store::close).get();
        } finally {
            released.complete(null);
        }
        caller.get();

        assertThat(events).containsExactly(Event.ABORTED, Event.CLOSED);
    }
}
