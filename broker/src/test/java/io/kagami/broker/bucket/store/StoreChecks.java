package io.kagami.broker.bucket.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kagami.broker.bucket.store.BucketException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

final class StoreChecks {
    private StoreChecks() {}

    static BucketException assertFails(Kind kind, ThrowingCallable call) {
        BucketException failure = catchThrowableOfType(BucketException.class, call);
        assertThat(failure).isNotNull();
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        return failure;
    }

    static List<String> keys(ObjectStore store, String afterKey) throws BucketException {
        List<String> keys = new ArrayList<>();
        store.list("c/", afterKey, entry -> keys.add(entry.key()));
        return keys;
    }

    static List<ThrowingCallable> everyCall(ObjectStore store) {
        return List.of(
                () -> store.put("c/1", List.of(UTF_8.encode("one"))),
                () -> store.get("c/1"),
                () -> store.read("c/1", 1, ByteBuffer.allocate(1)),
                () -> keys(store, ""),
                store::directories,
                () -> store.delete(List.of("c/1")));
    }
}
