package io.kagami.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.RawKafka;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** One plaintext connection whose SASL requests a test writes itself. */
final class RawSasl implements AutoCloseable {
    private final RawKafka kafka;
    private final InetSocketAddress address;

    RawSasl(int port) {
        kafka = new RawKafka("127.0.0.1:" + port);
        address = RawKafka.address("127.0.0.1:" + port);
    }

    Errors handshake(String mechanism) {
        return Errors.forCode(((SaslHandshakeResponseData) kafka.send(
                        address,
                        ApiKeys.SASL_HANDSHAKE,
                        (short) 1,
                        new SaslHandshakeRequestData().setMechanism(mechanism)))
                .errorCode());
    }

    SaslAuthenticateResponseData token(String text) {
        return (SaslAuthenticateResponseData) kafka.send(
                address,
                ApiKeys.SASL_AUTHENTICATE,
                (short) 2,
                new SaslAuthenticateRequestData().setAuthBytes(text.getBytes(UTF_8)));
    }

    SaslAuthenticateResponseData plain(String user, String password) {
        assertThat(handshake("PLAIN")).isEqualTo(Errors.NONE);
        return token("\0" + user + "\0" + password);
    }

    /** False if the broker closes the connection instead of serving a Metadata request. */
    boolean isServed() {
        try {
            return kafka.send(address, ApiKeys.METADATA, (short) 7, new MetadataRequestData())
                    instanceof MetadataResponseData;
        } catch (UncheckedIOException closed) {
            return false;
        }
    }

    @Override
    public void close() {
        kafka.close();
    }
}
