package io.kagami.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** The relay is never faster than its link. No upper bound on time is asserted, because that depends on the machine's load. */
class RelayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final int port = Ports.free();

    @Test
    void theHandshakeAndEachRequestTakeARoundTrip() throws IOException {
        try (ServerSocket target = listen();
                Relay relay = new Relay(port, target.getLocalPort(), new Link(100, 10))) {
            long began = System.nanoTime();
            try (Socket client = connect();
                    Socket server = target.accept()) {
                client.getOutputStream().write(7);
                server.getOutputStream().write(server.getInputStream().read());
                assertThat(client.getInputStream().read()).isEqualTo(7);
            }
            assertThat(Wait.secondsSince(began)).isGreaterThanOrEqualTo(0.2);
            assertThat(relay.requestBytes()).isEqualTo(1);
        }
    }

    @Test
    void connectionsShareTheBandwidthAndLoseNothingAtTheirEnd() throws Exception {
        byte[] content = new byte[1_000_000];
        new Random(1).nextBytes(content);
        try (ServerSocket target = listen();
                Relay relay = new Relay(port, target.getLocalPort(), new Link(2, 5))) {
            long began = System.nanoTime();
            FutureTask<byte[]> first = download();
            FutureTask<byte[]> second = download();
            for (int i = 0; i < 2; i++) {
                try (Socket server = target.accept()) {
                    server.getOutputStream().write(content);
                }
            }
            assertThat(first.get()).isEqualTo(content);
            assertThat(second.get()).isEqualTo(content);
            assertThat(Wait.secondsSince(began)).isGreaterThanOrEqualTo(0.4);
            assertThat(relay.responseBytes()).isEqualTo(2_000_000);
        }
    }

    @Test
    void requestsAreLimitedToo() throws Exception {
        byte[] content = new byte[1_000_000];
        try (ServerSocket target = listen();
                Relay relay = new Relay(port, target.getLocalPort(), new Link(2, 5));
                Socket client = connect();
                Socket server = target.accept()) {
            FutureTask<byte[]> received =
                    new FutureTask<>(() -> server.getInputStream().readNBytes(content.length));
            new Thread(received).start();
            long began = System.nanoTime();
            client.getOutputStream().write(content);
            assertThat(received.get()).isEqualTo(content);
            assertThat(Wait.secondsSince(began)).isGreaterThanOrEqualTo(0.2);
            assertThat(relay.requestBytes()).isEqualTo(content.length);
        }
    }

    @Test
    void anUnreachableTargetIsReported() throws IOException {
        Relay relay = new Relay(port, Ports.free(), Link.NEAR);
        try (Socket client = connect()) {
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
        assertThatThrownBy(relay::close).hasMessageContaining("could not forward");
    }

    private FutureTask<byte[]> download() {
        FutureTask<byte[]> task = new FutureTask<>(() -> {
            try (Socket client = connect()) {
                return client.getInputStream().readAllBytes();
            }
        });
        new Thread(task).start();
        return task;
    }

    private static ServerSocket listen() throws IOException {
        ServerSocket socket = new ServerSocket(0, 2, LOOPBACK);
        socket.setSoTimeout(30_000);
        return socket;
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(LOOPBACK, port);
        socket.setSoTimeout(30_000);
        return socket;
    }
}
