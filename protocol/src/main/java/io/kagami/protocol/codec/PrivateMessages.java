package io.kagami.protocol.codec;

import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** Wraps the bodies of {@link MirrorMessages} as Kafka messages. */
public final class PrivateMessages {
    private PrivateMessages() {}

    /** @throws IllegalArgumentException when the body is not the request of that api */
    public static PrivateMessage request(PrivateApi api, Body body) {
        return new WireMessage(api, true, body);
    }

    /** @throws IllegalArgumentException when the body is not the response of that api */
    public static PrivateMessage response(PrivateApi api, Body body) {
        return new WireMessage(api, false, body);
    }

    static ApiMessage emptyRequest(PrivateApi api) {
        return new WireMessage(api, true, null);
    }

    static ApiMessage emptyResponse(PrivateApi api) {
        return new WireMessage(api, false, null);
    }

    private static final class WireMessage implements PrivateMessage {
        private final PrivateApi api;
        private final boolean request;
        private Body body;
        private byte[] bytes;

        WireMessage(PrivateApi api, boolean request, Body body) {
            this.api = api;
            this.request = request;
            this.body = body;
            if (body != null && !type().isInstance(body)) {
                throw new IllegalArgumentException(api.wireName() + (request ? " request" : " response") + " is a "
                        + type().getSimpleName() + ", not a " + body.getClass().getSimpleName());
            }
        }

        private Class<? extends Body> type() {
            return request ? api.requestType() : api.responseType();
        }

        @Override
        public PrivateApi api() {
            return api;
        }

        @Override
        public Body body() {
            return body;
        }

        @Override
        public short apiKey() {
            return api.key();
        }

        @Override
        public short lowestSupportedVersion() {
            return 0;
        }

        @Override
        public short highestSupportedVersion() {
            return api.latestVersion();
        }

        @Override
        public void addSize(MessageSizeAccumulator size, ObjectSerializationCache cache, short version) {
            RecordSchema schema = RecordSchema.of(type(), version);
            bytes = schema.encode(body);
            if (request && version < api.latestVersion() && !body.equals(schema.decode(ByteBuffer.wrap(bytes)))) {
                throw new UnsupportedVersionException("The broker supports " + api.wireName() + " only up to version "
                        + version + ", which cannot express this request. Upgrade the broker.");
            }
            size.addBytes(bytes.length);
        }

        @Override
        public void write(Writable out, ObjectSerializationCache cache, short version) {
            // encoded by addSize, which comes first
            out.writeByteArray(bytes);
        }

        @Override
        public void read(Readable in, short version) {
            ByteBuffer rest = in.slice().readByteBuffer(in.remaining());
            body = (Body) RecordSchema.of(type(), version).decode(rest);
            in.readByteBuffer(rest.position());
        }

        @Override
        public List<RawTaggedField> unknownTaggedFields() {
            return List.of();
        }

        @Override
        public PrivateMessage duplicate() {
            return new WireMessage(api, request, body);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof WireMessage that
                    && api == that.api
                    && request == that.request
                    && Objects.equals(body, that.body);
        }

        @Override
        public int hashCode() {
            return Objects.hash(api, request, body);
        }

        @Override
        public String toString() {
            return api.wireName() + (request ? "Request(" : "Response(") + body + ")";
        }
    }
}
