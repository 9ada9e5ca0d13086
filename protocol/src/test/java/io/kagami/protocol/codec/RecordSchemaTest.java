package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.DecodeBudget;
import io.kagami.protocol.Layout.Nullable;
import io.kagami.protocol.Layout.Since;
import io.kagami.protocol.Layout.Tag;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.junit.jupiter.api.Test;

/** {@link Old} and {@link Extended} are one message in two releases. */
class RecordSchemaTest {
    enum OldState {
        UNKNOWN,
        UP
    }

    enum State {
        DRAINING,
        UP,
        UNKNOWN
    }

    record Old(String name, OldState state) {}

    record Detail(long offset) {}

    record Extended(
            String name,
            @Since(1) @Nullable Detail required,
            State state,
            @Tag(7) List<Detail> details,
            @Tag(0) Map<String, String> values,
            @Tag(1) long count,
            @Tag(2) Long limit,
            @Tag(3) State previous) {}

    record TagTwice(@Tag(0) int first, @Tag(0) int second) {}

    private static final Extended FULL =
            new Extended("a", new Detail(1), State.DRAINING, List.of(new Detail(2)), Map.of("k", "v"), 3, 0L, State.UP);
    private static final Extended DEFAULTS = new Extended("a", null, State.UP, List.of(), Map.of(), 0, null, null);

    private static Object send(Object value, int version, Class<?> receiver) {
        byte[] bytes = RecordSchema.of(value.getClass(), (short) version).encode(value);
        RecordSchema schema = RecordSchema.of(receiver, (short) version);
        ShapeCursor check = new ShapeCursor(Unpooled.wrappedBuffer(bytes), DecodeBudget.request(bytes.length));
        schema.type().shape().walk(check);
        assertThat(check.remaining()).isZero();
        return schema.decode(ByteBuffer.wrap(bytes));
    }

    @Test
    void anOlderPeerSkipsNewFieldsAndConstants() {
        assertThat(send(FULL, 0, Old.class)).isEqualTo(new Old("a", OldState.UNKNOWN));
    }

    @Test
    void fieldsThatAnOlderPeerLacksHaveTheirDefaults() {
        assertThat(send(new Old("a", OldState.UP), 0, Extended.class)).isEqualTo(DEFAULTS);
    }

    @Test
    void theLatestVersionHasEveryField() {
        assertThat(send(FULL, 1, Extended.class)).isEqualTo(FULL);
        assertThat(send(DEFAULTS, 1, Extended.class)).isEqualTo(DEFAULTS);
    }

    @Test
    void aStringMayExceedKafkasLimit() {
        Old large = new Old("鏡".repeat(Short.MAX_VALUE), OldState.UP);
        assertThat(send(large, 0, Old.class)).isEqualTo(large);
    }

    @Test
    void aRequiredFieldMustNotBeNull() {
        assertThatThrownBy(() -> send(new Old(null, OldState.UP), 0, Old.class)).isInstanceOf(SchemaException.class);
    }

    @Test
    void aTagIsUsedOnce() {
        assertThatThrownBy(() -> RecordSchema.of(TagTwice.class, (short) 0))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
