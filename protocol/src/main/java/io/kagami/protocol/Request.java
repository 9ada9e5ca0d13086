package io.kagami.protocol;

import io.netty.buffer.ByteBuf;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One decoded request. Record fields of the body (Produce) are slices of {@code frame}, so the body is valid until {@link #release()};
 * the connection releases it when the response has been completed.
 *
 * @param api row of the API table
 * @param header header as sent, api key and version included
 * @param body decoded body
 * @param frame the frame the body's record slices point into
 * @param arrivalNanos {@link io.kagami.protocol.platform.Platform#nanoTime} when the frame was complete
 * @param heapBytes an estimate of the heap that the request takes until its response is encoded
 * @param onRelease ends the reservation of that heap
 */
public record Request(
        Api api,
        RequestHeaderData header,
        ApiMessage body,
        ByteBuf frame,
        long arrivalNanos,
        long heapBytes,
        Runnable onRelease) {
    public Request(Api api, RequestHeaderData header, ApiMessage body, ByteBuf frame, long arrivalNanos) {
        this(api, header, body, frame, arrivalNanos, 0, () -> {});
    }

    public short version() {
        return header.requestApiVersion();
    }

    public void release() {
        onRelease.run();
        frame.release();
    }
}
