package io.kagami.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScramServerTest {
    private static final String MECHANISM = "SCRAM-SHA-256";

    private final ScramFormatter formatter = ScramCredentials.formatter(MECHANISM);
    private final ScramCredential credential = formatter.generateCredential("right", 4096);
    private ScramServer server;
    private ClientFirstMessage clientFirst;
    private ServerFirstMessage serverFirst;

    @BeforeEach
    void exchangeFirstMessages() throws Exception {
        server = new ScramServer(
                MECHANISM,
                callbacks -> ((ScramCredentialCallback) callbacks[1]).scramCredential(credential),
                () -> credential);
        clientFirst = new ClientFirstMessage("n,,n=app,r=mine".getBytes(UTF_8));
        serverFirst = new ServerFirstMessage(server.evaluateResponse(clientFirst.toBytes()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "mine%s"})
    void theStandardAndTheRepeatedNonceAreAccepted(String nonce) throws Exception {
        ClientFinalMessage clientFinal = clientFinal(nonce, "right");
        ServerFinalMessage serverFinal = new ServerFinalMessage(server.evaluateResponse(clientFinal.toBytes()));
        assertThat(server.getAuthorizationID()).isEqualTo("app");
        assertThat(serverFinal.serverSignature())
                .isEqualTo(formatter.serverSignature(credential.serverKey(), clientFirst, serverFirst, clientFinal));
    }

    @ParameterizedTest
    @CsvSource({"%s,wrong", "mine%s,wrong", "mine,right", "other%s,right", "minemine%s,right", "%smine,right"})
    void aWrongPasswordOrAnyOtherNonceIsRejected(String nonce, String password) throws Exception {
        byte[] response = clientFinal(nonce, password).toBytes();
        assertThatThrownBy(() -> server.evaluateResponse(response)).isInstanceOf(SaslException.class);
        assertThat(server.isComplete()).isFalse();
    }

    /** In {@code nonce}, %s stands for the nonce of the server's first message. */
    private ClientFinalMessage clientFinal(String nonce, String password) throws Exception {
        ClientFinalMessage message =
                new ClientFinalMessage("n,,".getBytes(UTF_8), nonce.replace("%s", serverFirst.nonce()));
        byte[] salted = formatter.saltedPassword(password, serverFirst.salt(), serverFirst.iterations());
        message.proof(formatter.clientProof(salted, clientFirst, serverFirst, message));
        return message;
    }

    @ParameterizedTest
    @CsvSource({
        "SCRAM-SHA-256, 32, 32, 4096, true",
        "SCRAM-SHA-512, 64, 64, 100000, true",
        "SCRAM-SHA-256, 32, 32, 4095, false",
        "SCRAM-SHA-512, 32, 64, 4096, false",
        "SCRAM-SHA-512, 64, 32, 4096, false",
        "PLAIN, 64, 64, 4096, false"
    })
    void aWeakCredentialOrOneOfAnotherMechanismIsInvalid(
            String mechanism, int storedKey, int serverKey, int iterations, boolean valid) {
        String text = ScramCredentials.fromKeys(new byte[1], new byte[storedKey], new byte[serverKey], iterations);

        assertThat(ScramCredentials.isValid(mechanism, text)).isEqualTo(valid);
    }
}
