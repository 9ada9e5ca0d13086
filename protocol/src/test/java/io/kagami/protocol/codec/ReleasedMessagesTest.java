package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Every released request and response keeps its bytes: with all fields, without nullable and tagged ones, and with empty lists. */
class ReleasedMessagesTest {
    private static final short VERSION = 0;
    private static final JsonSetter.Value EMPTY = JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
    private static final ObjectMapper JSON = JsonMapper.builder()
            .addMixIn(Uuid.class, UuidText.class)
            .withConfigOverride(List.class, type -> type.setSetterInfo(EMPTY))
            .withConfigOverride(Map.class, type -> type.setSetterInfo(EMPTY))
            .build();

    interface UuidText {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Uuid fromString(String text) {
            return Uuid.fromString(text);
        }
    }

    @ParameterizedTest(name = "{index}: {0} {1}")
    @CsvFileSource(resources = "/released-messages.txt", delimiter = ' ', quoteCharacter = '\'')
    void theBytesAndValuesAreThoseOfTheRelease(short key, String direction, String hex, String values)
            throws IOException {
        PrivateApi api = PrivateApi.find(key);
        boolean request = direction.equals("request");
        Class<? extends Body> type = request ? api.requestType() : api.responseType();
        Body body = JSON.readValue(values, type);
        ApiMessage message = request ? PrivateMessages.request(api, body) : PrivateMessages.response(api, body);

        assertThat(HexFormat.of()
                        .formatHex(MessageUtil.toByteBufferAccessor(message, VERSION)
                                .buffer()
                                .array()))
                .isEqualTo(hex);
        assertThat(request ? readRequest(api, hex) : readResponse(key, hex)).isEqualTo(message);
    }

    private static ApiMessage readRequest(PrivateApi api, String hex) {
        Request request = PrivateMessagesTest.decode(api, hex);
        request.release();
        return request.body();
    }

    private static ApiMessage readResponse(short key, String hex) {
        ByteBuf frame = Unpooled.wrappedBuffer(HexFormat.of().parseHex(hex));
        FrameCheck.response(frame, key, VERSION);
        ApiMessage response = Messages.newResponse(key);
        response.read(new ByteBufReadable(frame), VERSION);
        assertThat(frame.readableBytes()).isZero();
        return response;
    }
}
