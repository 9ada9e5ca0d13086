package io.kagami.protocol.client;

import io.kagami.protocol.security.ClientSecurity;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * How a client connects.
 *
 * @param bootstrapServers host:port, at least one
 * @param clientId as sent in every request header
 * @param requestTimeout from send to answer; then the connection is closed
 * @param connectTimeout for the whole connection setup, including TLS and SASL
 * @param receiveBufferBytes socket option; -1 leaves it to the system
 * @param frameBytesMax largest answer accepted; a larger one closes the connection with the sizes
 * @param idle a connection on which nothing is asked for so long is closed; zero or less: never
 * @param advertised which of the addresses that the cluster tells are connected to
 * @param security TLS and SASL
 * @param fetchTimeout replaces {@code requestTimeout} for Fetch requests
 * @param isSecret selects the requests that are sent only over TLS or to a loopback address
 */
public record ClientOptions(
        List<String> bootstrapServers,
        String clientId,
        Duration requestTimeout,
        Duration connectTimeout,
        int receiveBufferBytes,
        int frameBytesMax,
        Duration idle,
        AdvertisedHosts advertised,
        ClientSecurity security,
        Duration fetchTimeout,
        Predicate<ApiMessage> isSecret) {

    /** Sends every request on any connection. */
    public ClientOptions(
            List<String> bootstrapServers,
            String clientId,
            Duration requestTimeout,
            Duration connectTimeout,
            int receiveBufferBytes,
            int frameBytesMax,
            Duration idle,
            AdvertisedHosts advertised,
            ClientSecurity security,
            Duration fetchTimeout) {
        this(
                bootstrapServers,
                clientId,
                requestTimeout,
                connectTimeout,
                receiveBufferBytes,
                frameBytesMax,
                idle,
                advertised,
                security,
                fetchTimeout,
                request -> false);
    }

    /** Of a cluster that is trusted; its connections stay open. */
    public ClientOptions(
            List<String> bootstrapServers,
            String clientId,
            Duration requestTimeout,
            Duration connectTimeout,
            int receiveBufferBytes,
            int frameBytesMax) {
        this(
                bootstrapServers,
                clientId,
                requestTimeout,
                connectTimeout,
                receiveBufferBytes,
                frameBytesMax,
                Duration.ZERO,
                AdvertisedHosts.ANY,
                ClientSecurity.PLAINTEXT,
                requestTimeout);
    }

    public ClientOptions withSecurity(ClientSecurity other) {
        return withSecurity(other, isSecret);
    }

    public ClientOptions withSecurity(ClientSecurity other, Predicate<ApiMessage> secrets) {
        return new ClientOptions(
                bootstrapServers,
                clientId,
                requestTimeout,
                connectTimeout,
                receiveBufferBytes,
                frameBytesMax,
                idle,
                advertised,
                other,
                fetchTimeout,
                secrets);
    }
}
