package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.SampleMessages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class HashKeyTest {
    static List<RoundTripTest.Row> everyApiAndVersion() {
        return RoundTripTest.everyApiAndVersion().toList();
    }

    /** The hash codes on the wire are those that the library's objects will have. */
    @ParameterizedTest
    @MethodSource("everyApiAndVersion")
    void theHashOfEveryCollectionElementIsForeseen(RoundTripTest.Row row) throws Exception {
        ApiMessage body = new SampleMessages(5, 2).request(row.api().key(), row.version());
        Shape.Struct shape = (Shape.Struct) Shapes.request(row.api().key(), row.version());
        for (Shape field : shape.fields()) {
            if (field instanceof Shape.Array array && array.key() != null) {
                Field java = ObjectSizes.find(body.getClass(), array.name());
                java.setAccessible(true);
                assertThat(array.key().parts()).isNotEmpty();
                for (Object element : (Collection<?>) java.get(body)) {
                    ByteBuf bytes =
                            Unpooled.wrappedBuffer(org.apache.kafka.common.protocol.MessageUtil.toByteBufferAccessor(
                                            (org.apache.kafka.common.protocol.Message) element, row.version())
                                    .buffer());
                    ShapeCursor in = new ShapeCursor(bytes, Long.MAX_VALUE);
                    assertThat(((Shape.Struct) array.element()).walkHashing(in, array.key()))
                            .isEqualTo(element.hashCode());
                    assertThat(in.remaining()).isZero();
                    bytes.release();
                }
            }
        }
    }

    @Test
    void keysThatPileUpAreRefusedInsteadOfHoldingTheThread() {
        assertRefused(produce(5_000, i -> "the-same-name-for-every-one-of-them"));
        // "Aa" and "BB" have the same hash, and so has every mix of them
        assertRefused(produce(4_096, i -> {
            StringBuilder name = new StringBuilder();
            for (int bit = 0; bit < 12; bit++) {
                name.append((i >> bit & 1) == 0 ? "Aa" : "BB");
            }
            return name.toString();
        }));
    }

    @Test
    @Tag("full")
    void honestNamesPassHoweverMany() {
        Random random = new Random(3);
        for (int count : new int[] {1, 63, 64, 65, 401, 480, 503, 961, 1_000, 1_001, 5_000, 14_700, 20_000}) {
            List<IntFunction<String>> namings = List.of(
                    i -> "t" + i,
                    i -> "q-" + i,
                    i -> "orders." + i / 10 + "." + i % 10,
                    i -> "tenant-" + i + "-v1",
                    i -> String.format("topic-%05d-in", i),
                    i -> String.format("topic-%08x", i),
                    i -> "topic-with-a-name-" + i,
                    i -> "one-of-many-topics-" + i,
                    i -> String.format("numbered-topic-%06d", i),
                    i -> "orders." + random.nextLong() + "-events",
                    i -> Uuid.randomUuid().toString());
            for (IntFunction<String> naming : namings) {
                ByteBuf frame = produce(count, naming);
                ServerCodec.decode(frame, 0).release();
            }
        }
    }

    @Test
    void aFewDuplicatesAreTheHandlersBusiness() {
        ServerCodec.decode(produce(64, i -> "the-same-name-for-every-one-of-them"), 0)
                .release();
        ServerCodec.decode(produce(300, i -> "topic-" + i / 2), 0).release();
    }

    @Test
    void equalProtocolNamesOfAMemberAreRefused() {
        // JoinGroup v5, encoded directly: filling the library's collection with these keys takes minutes.
        ByteBuf frame = Unpooled.buffer();
        frame.writeShort(11).writeShort(5).writeInt(1).writeShort(-1);
        // Group id, two timeouts, member id, instance id, protocol type.
        frame.writeShort(0)
                .writeInt(0)
                .writeInt(-1)
                .writeShort(0)
                .writeShort(-1)
                .writeShort(0);
        frame.writeInt(5_000);
        for (int i = 0; i < 5_000; i++) {
            frame.writeShort(2)
                    .writeByte('p')
                    .writeByte('0' + i % 2)
                    .writeInt(60)
                    .writeZero(60);
        }
        assertRefused(frame);
    }

    private static void assertRefused(ByteBuf frame) {
        // of this thread alone: what else the machine does is no fault of the decoder's
        ThreadMXBean cpu = ManagementFactory.getThreadMXBean();
        long start = cpu.getCurrentThreadCpuTime();
        assertThatThrownBy(() -> ServerCodec.decode(frame, 0))
                .isInstanceOf(MalformedFrame.class)
                .hasMessageContaining("colliding keys");
        assertThat(cpu.getCurrentThreadCpuTime() - start).isLessThan(1_000_000_000L);
        frame.release();
    }

    private static ByteBuf produce(int topics, IntFunction<String> name) {
        List<ProduceRequestData.TopicProduceData> all = new ArrayList<>();
        ProduceRequestData body = new ProduceRequestData();
        for (int i = 0; i < topics; i++) {
            all.add(new ProduceRequestData.TopicProduceData().setName(name.apply(i)));
        }
        // written by hand: building the library's collection is what takes so long
        ByteBuf frame = Unpooled.buffer();
        frame.writeShort(0).writeShort(3).writeInt(1).writeShort(-1);
        frame.writeShort(-1).writeShort(1).writeInt(body.timeoutMs()).writeInt(topics);
        for (ProduceRequestData.TopicProduceData topic : all) {
            byte[] bytes = topic.name().getBytes(java.nio.charset.StandardCharsets.UTF_8);
            frame.writeShort(bytes.length).writeBytes(bytes).writeInt(0);
        }
        return frame;
    }
}
