package io.kagami.protocol.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Transports;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection to 127.0.0.1 whose host name changes. A second broker responds on 127.0.0.2, and none on 127.0.0.3. */
@Timeout(60)
class NameWatchTest {
    private final EventLoopGroup group = Transports.newGroup(1, "name-watch-test");
    private final Semaphore lookups = new Semaphore(0);
    private volatile String addresses = "127.0.0.1";
    private FakeBroker first;
    private FakeBroker second;
    private NettyConnection connection;

    @BeforeEach
    void connect() {
        first = FakeBroker.start(group, Map.of());
        second = FakeBroker.start(group, "127.0.0.2", first.port(), Map.of());
        Duration timeout = Duration.ofSeconds(30);
        ClientOptions options = new ClientOptions(List.of(), "t", timeout, timeout, -1, 1 << 20);
        HostAddresses host = new HostAddresses(name -> resolve());
        connection = new Connecting(options, new Node(1, "peer", first.port()), group, host)
                .start()
                .join();
        new NameWatch(connection, options, group.next(), host, 1).schedule();
    }

    @AfterEach
    void stop() {
        connection.close();
        first.close();
        second.close();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private InetAddress[] resolve() throws UnknownHostException {
        lookups.release();
        if (addresses.isEmpty()) {
            throw new UnknownHostException("peer");
        }
        String[] literals = addresses.split(" ", -1);
        InetAddress[] resolved = new InetAddress[literals.length];
        for (int i = 0; i < literals.length; i++) {
            resolved[i] = InetAddress.getAllByName(literals[i])[0];
        }
        return resolved;
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.0.0.2 127.0.0.1", "127.0.0.3", ""})
    void theConnectionStaysUntilTheNameLeadsOnlyToAnotherBroker(String meanwhile) throws InterruptedException {
        addresses = meanwhile;
        lookups.drainPermits();
        lookups.acquire(10);
        assertThat(connection.open()).isTrue();

        addresses = "127.0.0.2";
        assertThat(connection.closed()).succeedsWithin(Duration.ofSeconds(30));
    }
}
