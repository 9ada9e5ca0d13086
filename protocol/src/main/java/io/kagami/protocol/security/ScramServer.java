package io.kagami.protocol.security;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;

/**
 * Kafka's SCRAM server, which also accepts librdkafka before 2.6.1, as Kafka 3 does. That client repeats its own nonce before the
 * combined nonce in its final message. The proof still covers the server's nonce, so it cannot be replayed.
 */
final class ScramServer extends ScramSaslServer {
    private final Supplier<ScramCredential> credential;
    private ClientFirstMessage clientFirst;
    private ServerFirstMessage serverFirst;

    /** @param credential the one that the handler has supplied for this exchange */
    ScramServer(String mechanism, CallbackHandler handler, Supplier<ScramCredential> credential)
            throws NoSuchAlgorithmException {
        super(ScramMechanism.forMechanismName(mechanism), Map.of(), handler);
        this.credential = credential;
    }

    @Override
    public byte[] evaluateResponse(byte[] response) throws SaslException {
        if (serverFirst == null) {
            byte[] challenge = super.evaluateResponse(response);
            clientFirst = new ClientFirstMessage(response);
            serverFirst = new ServerFirstMessage(challenge);
            return challenge;
        }
        ClientFinalMessage sent = new ClientFinalMessage(response);
        boolean repeatsNonce = sent.nonce().equals(clientFirst.nonce() + serverFirst.nonce());
        if (!repeatsNonce || sent.proof().length != credential.get().storedKey().length) {
            return super.evaluateResponse(response);
        }
        try {
            return evaluateRepeatedNonce(sent);
        } catch (InvalidKeyException e) {
            throw new SaslException("the stored SCRAM credential is not a valid key", e);
        }
    }

    /** Signs a standard message with the client key that the proof implies. Kafka's server then verifies that key. */
    private byte[] evaluateRepeatedNonce(ClientFinalMessage sent) throws SaslException, InvalidKeyException {
        ScramFormatter formatter = ScramCredentials.formatter(getMechanismName());
        ScramCredential keys = credential.get();
        byte[] clientKey = ScramFormatter.xor(
                sent.proof(), formatter.clientSignature(keys.storedKey(), clientFirst, serverFirst, sent));
        ClientFinalMessage standard = new ClientFinalMessage(sent.channelBinding(), serverFirst.nonce());
        standard.proof(ScramFormatter.xor(
                clientKey, formatter.clientSignature(keys.storedKey(), clientFirst, serverFirst, standard)));
        super.evaluateResponse(standard.toBytes());
        byte[] signature = formatter.serverSignature(keys.serverKey(), clientFirst, serverFirst, sent);
        return new ServerFinalMessage(null, signature).toBytes();
    }
}
