package io.kagami.broker.security.auth;

import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.network.ConnectionSecurity;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.certificate.ListenerCertificates;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.codec.RegionCopier;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.ServerMechanism;
import io.kagami.protocol.security.ServerTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.auth.SaslAuthenticationContext;
import org.apache.kafka.common.security.auth.SslAuthenticationContext;

/** The certificates, SASL mechanisms and principal builder of one listener, which it installs on each new connection. */
final class SecuredListener implements ConnectionSecurity, AutoCloseable {
    private final ListenerSecurityConfig config;
    private final LoginContext context;
    /** Null without TLS. */
    private final ServerTls tls;

    private final Map<String, ServerMechanism> mechanisms = new HashMap<>();
    /** By mechanism, or by the protocol on a listener without SASL. */
    private final Map<String, LoginPool> pools = new HashMap<>();

    private final Optional<Function<AuthenticationContext, KafkaPrincipal>> builder;
    private final boolean servesNodes;

    SecuredListener(
            ListenerSecurityConfig config,
            LoginContext context,
            ScramCredentials.Store credentials,
            ListenerCertificates certificates) {
        this.config = config;
        this.context = context;
        try {
            tls = config.usesTls() ? certificates.open(config) : null;
            config.mechanisms().forEach(name -> mechanisms.put(name, open(name, credentials)));
            builder = config.builderClass().map(name -> context.plugins().builder(name, config.forPlugin(null)));
            for (String name : config.usesSasl() ? config.mechanisms() : List.of(config.protocol().name)) {
                boolean callsPlugin =
                        builder.isPresent() || config.handlerClass(name).isPresent();
                pools.put(name, context.workers().newPool(config.name() + "/" + name, callsPlugin));
            }
        } catch (SecurityFault e) {
            close();
            throw new ConfigFault("listener " + config.name() + ": " + e.getMessage(), e);
        }
        servesNodes = certificates.servesNodes(config.name());
    }

    private ServerMechanism open(String name, ScramCredentials.Store credentials) {
        return config.handlerClass(name)
                .map(handler -> context.plugins().mechanism(name, handler, config.forPlugin(name), credentials))
                .orElseGet(() -> ServerMechanism.open(name, config.sasl(name), credentials));
    }

    LoginPool pool(String mechanism) {
        return pools.get(mechanism);
    }

    /** Builds the principal of a complete exchange on this connection. Empty without a plug-in. */
    Optional<Function<SaslServer, KafkaPrincipal>> saslBuilder(Channel channel, Session session) {
        return builder.map(plugin -> {
            Optional<SSLSession> tlsSession = tlsSession(channel);
            return server -> plugin.apply(new SaslAuthenticationContext(
                    server, config.protocol(), session.peer().getAddress(), kafkaName(), tlsSession));
        });
    }

    private AuthenticationContext contextWithoutSasl(Channel channel, Session session) {
        InetAddress client = session.peer().getAddress();
        return tls == null
                ? new PlaintextAuthenticationContext(client, kafkaName())
                : new SslAuthenticationContext(tlsSession(channel).orElseThrow(), client, kafkaName());
    }

    private String kafkaName() {
        return config.name().toUpperCase(Locale.ROOT);
    }

    private static Optional<SSLSession> tlsSession(Channel channel) {
        return Optional.ofNullable(channel.pipeline().get(SslHandler.class))
                .map(handler -> handler.engine().getSession());
    }

    ListenerSecurityConfig config() {
        return config;
    }

    Optional<ServerMechanism> mechanism(String name) {
        return Optional.ofNullable(mechanisms.get(name));
    }

    @Override
    public BiFunction<Request, Session, CompletionStage<ApiMessage>> secure(
            Channel channel, Session session, BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers) {
        Login login = new Login(channel, session, context);
        ChannelPipeline pipeline = channel.pipeline();
        if (tls != null) {
            ChannelHandler handler = tls.newHandler(channel.alloc(), servesNodes);
            pipeline.addBefore(PLAINTEXT_HANDLER, TLS_HANDLER, handler)
                    .addBefore(
                            PLAINTEXT_HANDLER,
                            "tls-gate",
                            new TlsGate(tls, login, config.usesSasl() || builder.isPresent()))
                    .addAfter(PLAINTEXT_HANDLER, "regions", new RegionCopier());
        }
        if (!config.usesSasl()) {
            builder.ifPresent(plugin -> pipeline.addBefore(
                    CODEC_HANDLER,
                    "principal-gate",
                    new PrincipalGate(
                            login, pool(config.protocol().name), plugin, () -> contextWithoutSasl(channel, session))));
            return handlers;
        }
        session.requireLogin();
        SaslSession sasl = new SaslSession(channel, session, this, context, login, handlers);
        pipeline.get(FrameDecoder.class).limit(config.frameBytesMax());
        pipeline.addBefore(CODEC_HANDLER, "sasl-gate", new SaslGate(sasl, config.frameBytesMax()));
        return sasl;
    }

    @Override
    public void close() {
        mechanisms.values().forEach(ServerMechanism::close);
    }
}
