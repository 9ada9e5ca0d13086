package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.Layout;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ResponseBody;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("sampled")
class PrivateMessagesTest {
    private static final long SEED = Long.getLong("seed", 1);
    private final Random random = new Random(SEED);

    @ParameterizedTest
    @EnumSource
    void everyBodyArrivesAsItWasSent(PrivateApi api) throws Exception {
        for (int round = 0; round < (Boolean.getBoolean("test.full") ? 20 : 5); round++) {
            Body request = (Body) sample(api.requestType());
            assertThat(overTheWire(PrivateMessages.request(api, request), true))
                    .as("seed %d", SEED)
                    .isEqualTo(PrivateMessages.request(api, request));
            Body response = (Body) sample(api.responseType());
            assertThat(overTheWire(PrivateMessages.response(api, response), false))
                    .as("seed %d", SEED)
                    .isEqualTo(PrivateMessages.response(api, response));
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyApiHasAnErrorResponse(PrivateApi api) throws Exception {
        Body error =
                (Body) RecordSchema.of(api.responseType(), api.latestVersion()).blank((short) 31, "denied");
        ResponseBody received =
                (ResponseBody) ((PrivateMessage) overTheWire(PrivateMessages.response(api, error), false)).body();
        assertThat(received.errorCode()).isEqualTo((short) 31);
        assertThat(received.errorMessage()).isEqualTo("denied");
    }

    private static ApiMessage overTheWire(PrivateMessage message, boolean request) throws Exception {
        short key = message.apiKey();
        short version = message.highestSupportedVersion();
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(key)
                .setRequestApiVersion(version)
                .setClientId("kagami");
        ByteBuf bytes = PartWritable.encode(UnpooledByteBufAllocator.DEFAULT, header, (short) 2, message, version)
                .gather(UnpooledByteBufAllocator.DEFAULT);
        if (request) {
            EmbeddedChannel server = new EmbeddedChannel(new FrameDecoder(1 << 20), new ServerCodec());
            server.writeInbound(bytes);
            Request got = server.readInbound();
            got.release();
            return got.body();
        }
        bytes.skipBytes(Integer.BYTES);
        io.kagami.protocol.codec.ByteBufReadable in = new io.kagami.protocol.codec.ByteBufReadable(bytes);
        assertThat(new RequestHeaderData(in, (short) 2)).isEqualTo(header);
        ApiMessage body = Messages.newResponse(key);
        body.read(in, version);
        assertThat(in.remaining()).isZero();
        bytes.release();
        return body;
    }

    @Test
    void garbageIsMalformedAndTakesNoMemory() {
        for (String hex : List.of("ffffffff0f", "00", "0261ffffffff0f", "026102026b00", "0261020000", "026101ff")) {
            assertThatThrownBy(() -> decode(PrivateApi.CREATE_CLUSTER_MIRROR, hex))
                    .as(hex)
                    .isInstanceOf(MalformedFrame.class)
                    .hasMessageContaining("CreateClusterMirror");
        }
        assertThatThrownBy(() -> decode(PrivateApi.NODE_MESSAGES, "00" + "0000" + "02" + "ffffffff07"))
                .isInstanceOf(MalformedFrame.class)
                .hasMessageContaining("bytes, 0 remain");
        // 100000 names of one letter: two bytes each, and 78 in memory
        StringBuilder many = new StringBuilder("0261a18d06");
        many.append("0261".repeat(100_000)).append("0100");
        assertThatThrownBy(() -> decode(PrivateApi.START_MIRROR_TOPICS, many.toString()))
                .hasMessageContaining("memory");
    }

    @Test
    void unknownTagsAreSkipped() {
        Request request = decode(PrivateApi.DELETE_CLUSTER_MIRROR, "0261" + "01" + "05" + "02" + "abcd");
        assertThat(((PrivateMessage) request.body()).body())
                .isEqualTo(new MirrorMessages.DeleteClusterMirrorRequest("a"));
        request.release();
    }

    @Test
    void aConfigGivenTwiceIsRefused() {
        assertThatThrownBy(() ->
                        decode(PrivateApi.CREATE_CLUSTER_MIRROR, "0261" + "03" + "026b027600" + "026b027700" + "00"))
                .hasMessageContaining("given twice");
    }

    @Test
    void credentialsAreNotPrinted() {
        Body body = new MirrorMessages.CreateClusterMirrorRequest("m", Map.of("sasl.jaas.config", "hunter2"));
        assertThat(PrivateMessages.request(PrivateApi.CREATE_CLUSTER_MIRROR, body)
                        .toString())
                .contains("sasl.jaas.config")
                .doesNotContain("hunter2");
    }

    static Request decode(PrivateApi api, String hex) {
        byte[] body = java.util.HexFormat.of().parseHex(hex);
        ByteBuf frame = Unpooled.buffer()
                .writeShort(api.key())
                .writeShort(0)
                .writeInt(1)
                .writeShort(-1)
                .writeByte(0)
                .writeBytes(body);
        return ServerCodec.decode(frame, 0);
    }

    @Test
    void aPrintedPlanHasNoConfigValues() {
        MirrorTopicsRequest start = new MirrorTopicsRequest("m", List.of(), List.of(), List.of());
        assertThat(new PlanClusterMirrorRequest(start, Map.of("ssl.key.password", "hunter2")).toString())
                .contains("ssl.key.password")
                .doesNotContain("hunter2");
    }

    private Object sample(Type type) throws ReflectiveOperationException {
        return sample(type, false);
    }

    private Object sample(Type type, boolean inline) throws ReflectiveOperationException {
        if (type == ByteBuffer.class) {
            byte[] bytes = new byte[random.nextInt(300)];
            random.nextBytes(bytes);
            return ByteBuffer.wrap(bytes);
        }
        if (type instanceof ParameterizedType generic) {
            int size = random.nextInt(4);
            if (generic.getRawType() == Map.class) {
                Map<String, String> map = new LinkedHashMap<>();
                for (int i = 0; i < size; i++) {
                    map.put("k" + i, i == 0 ? null : "v" + i);
                }
                return map;
            }
            List<Object> list = new ArrayList<>();
            for (int i = 0; i < size; i++) {
                list.add(sample(generic.getActualTypeArguments()[0]));
            }
            return list;
        }
        if (type == String.class) {
            return "日本-" + random.nextInt();
        }
        if (type == Uuid.class) {
            return new Uuid(random.nextLong(), random.nextLong());
        }
        if (type == boolean.class) {
            return random.nextBoolean();
        }
        if (type == short.class) {
            return (short) random.nextInt();
        }
        if (type == int.class || type == Integer.class) {
            return random.nextInt();
        }
        if (type == long.class || type == Long.class) {
            return random.nextLong();
        }
        if (type instanceof Class<?> plain && plain.isEnum()) {
            return plain.getEnumConstants()[random.nextInt(plain.getEnumConstants().length)];
        }
        RecordComponent[] components = ((Class<?>) type).getRecordComponents();
        Object[] values = new Object[components.length];
        Class<?>[] types = new Class<?>[components.length];
        for (int i = 0; i < components.length; i++) {
            types[i] = components[i].getType();
            boolean absent = components[i].isAnnotationPresent(Layout.Tag.class)
                    ? inline || random.nextBoolean()
                    : components[i].isAnnotationPresent(Layout.Nullable.class) && random.nextBoolean();
            values[i] = absent
                    ? RecordSchema.defaultOf(types[i])
                    : sample(components[i].getGenericType(), components[i].isAnnotationPresent(Layout.Inline.class));
        }
        var constructor = ((Class<?>) type).getDeclaredConstructor(types);
        constructor.setAccessible(true);
        return constructor.newInstance(values);
    }
}
