package io.kagami.broker.monitoring.metrics;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** An encoded response of the metrics listener. Immutable, so several connections can send the same one. */
public final class HttpReply {
    private final HttpResponseStatus status;
    private final Map<String, String> headers;
    private final byte[] body;

    public HttpReply(HttpResponseStatus status, Map<String, String> headers, String body) {
        this.status = status;
        this.headers = Map.copyOf(headers);
        this.body = body.getBytes(StandardCharsets.UTF_8);
    }

    public static HttpReply text(HttpResponseStatus status, String body) {
        return new HttpReply(status, Map.of("content-type", "text/plain; charset=utf-8"), body);
    }

    /** Also the response to HEAD: the codec drops the body and keeps its length. */
    public FullHttpResponse toResponse() {
        FullHttpResponse response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(body));
        headers.forEach(response.headers()::set);
        response.headers().set("x-content-type-options", "nosniff");
        HttpUtil.setContentLength(response, body.length);
        return response;
    }
}
