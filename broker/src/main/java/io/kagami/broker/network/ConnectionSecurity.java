package io.kagami.broker.network;

import io.kagami.protocol.Request;
import io.netty.channel.Channel;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiMessage;

/** Secures the new connections of one listener. */
public interface ConnectionSecurity {
    /** The name to give the TLS handler in the pipeline. */
    String TLS_HANDLER = "tls";

    /** The name of the pipeline handler that receives plaintext first. TLS goes before it. */
    String PLAINTEXT_HANDLER = "idle";

    /** The name of the pipeline handler that decodes whole frames. */
    String CODEC_HANDLER = "codec";

    /** Adds TLS and SASL to the channel's pipeline. Returns what the connection's requests are dispatched to. */
    BiFunction<Request, Session, CompletionStage<ApiMessage>> secure(
            Channel channel, Session session, BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers);
}
