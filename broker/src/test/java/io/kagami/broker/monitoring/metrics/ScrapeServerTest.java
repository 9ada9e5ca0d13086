package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Transports;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The listener on a single event loop, so that anything which blocks the loop blocks every response. */
@Timeout(60)
class ScrapeServerTest {
    private final EventLoopGroup io = Transports.newGroup(1, "test-io");
    private final CompletableFuture<Void> scraping = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final AtomicInteger scrapes = new AtomicInteger();
    private volatile Supplier<String> metrics = () -> "größe 1\n";
    private ScrapeServer server;
    private InetSocketAddress address;

    @BeforeEach
    void start() throws IOException {
        server = new ScrapeServer(
                () -> metrics.get(),
                List::of,
                () -> List.of("orders-0 is behind"),
                () -> List.of("a disk is full"),
                (listener, host) -> CompletableFuture.completedFuture(
                        HttpReply.text(HttpResponseStatus.OK, listener.getHostAddress() + " as " + host)));
        address = server.start(io, "127.0.0.1", 0);
    }

    @AfterEach
    void stop() {
        released.complete(null);
        server.close();
        io.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private Socket send(String... requests) throws IOException {
        Socket socket = new Socket(address.getAddress(), address.getPort());
        socket.setSoTimeout(30_000);
        for (String request : requests) {
            socket.getOutputStream()
                    .write((request + " HTTP/1.1\r\nHost: example\r\n\r\n").getBytes(StandardCharsets.UTF_8));
        }
        socket.shutdownOutput();
        return socket;
    }

    private static String responses(Socket socket) throws IOException {
        try (socket) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private String slowScrape() {
        int number = scrapes.incrementAndGet();
        scraping.complete(null);
        released.join();
        return "scrape " + number;
    }

    @ParameterizedTest
    @CsvSource({
        "GET /, 200, 127.0.0.1 as example",
        "GET /metrics?x=1, 200, größe 1",
        "GET /health/live, 200, live",
        "GET /health/ready, 200, but a disk is full",
        "GET /health/caught-up, 503, orders-0 is behind",
        "GET /nothing, 404, /health/ready",
        "GET /%zz, 400, not an HTTP request",
        "POST /, 405, only GET"
    })
    void routes(String request, int status, String body) throws IOException {
        assertThat(responses(send(request))).startsWith("HTTP/1.1 " + status).contains(body);
    }

    @Test
    void headHasTheHeadersOfGetAndNoBody() throws IOException {
        String head = responses(send("HEAD /metrics"));
        assertThat(head).contains("content-length: 10\r\n");
        assertThat(responses(send("GET /metrics"))).isEqualTo(head + "größe 1\n");
    }

    @Test
    void aSlowScrapeDelaysNeitherTheEventLoopNorProbesAndWaitingRequestsShareTheNext() throws IOException {
        metrics = this::slowScrape;
        Socket first = send("GET /metrics", "GET /health/live");
        scraping.join();
        List<Socket> waiting = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            waiting.add(send("GET /metrics"));
        }
        assertThat(responses(send("GET /health/live", "GET /health/ready"))).containsSubsequence("live\n", "ready\n");

        released.complete(null);
        assertThat(responses(first)).containsSubsequence("scrape 1", "live\n");
        for (Socket socket : waiting) {
            assertThat(responses(socket)).endsWith("scrape 2");
        }
    }

    @Test
    void aScrapeThatFailsIsAnErrorAndTheNextOneWorks() throws IOException {
        metrics = () -> {
            throw new UnsupportedOperationException("broken gauge");
        };
        assertThat(responses(send("GET /metrics"))).startsWith("HTTP/1.1 500").doesNotContain("broken gauge");
        metrics = () -> "fixed";
        assertThat(responses(send("GET /metrics"))).endsWith("fixed");
    }

    @Test
    void theQueueOfALoopIsBounded() {
        try (ScrapeLoop loop = new ScrapeLoop("test")) {
            for (int i = 0; i <= ScrapeLoop.QUEUED_MAX; i++) {
                assertThat(loop.submit(released::join)).isNotDone();
            }
            assertThat(loop.submit(released::join)
                            .handle((none, failure) -> failure)
                            .join())
                    .isInstanceOf(RejectedExecutionException.class);
        }
    }
}
