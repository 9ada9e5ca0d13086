package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether a controller's host name means this node. No connection is opened. */
class AddressesTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 0.0.0.0, true",
        "127.0.0.1 ::1, 127.0.0.1, true",
        "127.0.0.1 2001:db8::1, '', true",
        "127.0.0.2, 127.0.0.1, false",
        "203.0.113.7, 0.0.0.0, false",
        "127.0.0.1 203.0.113.7, 0.0.0.0, false"
    })
    void aNameThatAlsoLeadsToAnotherMachineIsNotThisNodes(String records, String bound, boolean own)
            throws IOException {
        List<InetAddress> addresses = new ArrayList<>();
        for (String each : List.of(records.split(" "))) {
            addresses.add(InetAddress.getByName(each));
        }
        assertThat(Addresses.reachOnly(addresses, bound)).isEqualTo(own);
    }
}
