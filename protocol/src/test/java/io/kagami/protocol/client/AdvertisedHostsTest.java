package io.kagami.protocol.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdvertisedHostsTest {
    private static final int OWN = 9092;

    /** Null when a connection may be made. */
    private static String refusal(List<String> allowed, int node, String host, String address, int port) {
        try {
            return AdvertisedHosts.of(allowed, List.of(OWN))
                    .refusal(new Node(node, host, port), InetAddress.getByName(address));
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(address, e);
        }
    }

    @Test
    void withoutAListAllAreTakenThatCanBeBrokers() {
        assertThat(refusal(List.of(), 1, "kafka1", "10.1.2.3", 9092)).isNull();
        assertThat(refusal(List.of(), 1, "localhost", "127.0.0.1", 9093)).isNull();
        assertThat(refusal(List.of(), 1, "kafka1", "2001:db8::1", 9092)).isNull();
        for (String impossible : List.of("169.254.169.254", "0.0.0.0", "224.0.0.1", "fe80::1", "::", "ff02::1")) {
            assertThat(refusal(List.of(), 1, "kafka1", impossible, 9093))
                    .as(impossible)
                    .contains("not a valid broker address", "mirror.source.allowed.hosts");
        }
    }

    @Test
    void aListIsAllThatIsTaken() {
        List<String> allowed = List.of("Kafka1", "*.example.com", "169.254.7.7");
        assertThat(refusal(allowed, 1, "kafka1", "10.1.2.3", 9092)).isNull();
        assertThat(refusal(allowed, 1, "a.B.Example.com", "10.1.2.3", 9092)).isNull();
        assertThat(refusal(allowed, 1, "169.254.7.7", "169.254.7.7", 9092)).isNull();
        for (String other : List.of("kafka2", "example.com", "evil-example.com", "kafka1.example.org")) {
            assertThat(refusal(allowed, 1, other, "10.1.2.3", 9092)).as(other).contains("the host is not allowed");
        }
    }

    @Test
    void thisBrokerIsNoBrokerOfItsSourceWhateverTheListSays() {
        assertThat(refusal(List.of(), 1, "localhost", "127.0.0.1", OWN)).contains("this broker's own address");
        assertThat(refusal(List.of("localhost"), 1, "localhost", "127.0.0.1", OWN))
                .contains("this broker's own address");
    }

    @Test
    void whatTheOperatorTypedIsNotLookedAt() {
        assertThat(refusal(List.of("kafka1"), -1, "other", "169.254.1.1", OWN)).isNull();
    }
}
