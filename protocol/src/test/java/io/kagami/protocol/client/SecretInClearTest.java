package io.kagami.protocol.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Causes;
import io.kagami.protocol.security.ClientSecurity;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The channel is in memory, so nothing connects to these addresses. */
class SecretInClearTest {
    @ParameterizedTest
    @CsvSource({
        "192.0.2.1, false, true, false",
        "192.0.2.1, true, true, true",
        "192.0.2.1, false, false, true",
        "127.0.0.1, false, true, true",
        "::1, false, true, true"
    })
    void aSecretNeedsTlsOrLoopback(String host, boolean tls, boolean secret, boolean sent) throws Exception {
        ApiMessage request = new AlterUserScramCredentialsRequestData();
        ApiVersionsResponseData versions = new ApiVersionsResponseData();
        versions.apiKeys().add(new ApiVersionsResponseData.ApiVersion().setApiKey(request.apiKey()));
        ClientOptions options = new ClientOptions(
                        List.of("a:1"), "test", Duration.ofMinutes(1), Duration.ofMinutes(1), -1, 1024)
                .withSecurity(ClientSecurity.PLAINTEXT, any -> secret);
        Node node = new Node(1, host, 1);
        ClientHandler handler = new ClientHandler(node, ClientSecurity.PLAINTEXT.prepare(), options);
        EmbeddedChannel channel = new EmbeddedChannel(handler);
        if (tls) {
            channel.pipeline().addFirst(new SslHandler(SSLContext.getDefault().createSSLEngine()) {
                @Override
                public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                    context.write(message, promise);
                }

                @Override
                public void flush(ChannelHandlerContext context) {
                    context.flush();
                }
            });
        }
        NettyConnection connection = new NettyConnection(
                node, InetAddress.getByName(host), options, channel, handler, ApiRanges.of(versions));

        CompletableFuture<Reply> response = connection.send(request);
        channel.runPendingTasks();

        assertThat(channel.outboundMessages().isEmpty()).isEqualTo(!sent);
        assertThat(response.handle((reply, failure) -> Causes.of(failure) instanceof SecretInClear)
                        .getNow(false))
                .isEqualTo(!sent);
        channel.outboundMessages().forEach(ReferenceCountUtil::release);
        channel.outboundMessages().clear();
        connection.close();
    }
}
