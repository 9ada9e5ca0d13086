package io.kagami.cli.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalSize;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Both ends of the socket in a move's directory. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FollowerSocketTest {
    private static final FollowerClient.Start START =
            new FollowerClient.Start(List.of(), true, 80, 24, true, false, true);

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final Screen pipe = Screen.plain(new PrintWriter(out), new PrintWriter(err));
    private final List<FollowerServer> servers = new ArrayList<>();

    @TempDir
    Path dir;

    @AfterEach
    void close() {
        servers.forEach(FollowerServer::close);
    }

    private FollowerServer listen(FollowerServer.Commands commands) {
        FollowerServer server = new FollowerServer(dir, commands);
        servers.add(server);
        server.onEvent(MoveView.Event.FOLLOWING);
        return server;
    }

    private FollowerClient connect() {
        return FollowerClient.connect(dir).orElseThrow();
    }

    @Test
    void aCommandGetsItsArgumentsAndReturnsBothStreamsAndItsCode() {
        String large = "größe\n\u001b[1m\"".repeat(50_000);
        listen((arguments, screen, cancelled) -> {
            screen.out().println(arguments);
            screen.err().print("unflushed");
            screen.out().print(large);
            return 3;
        });

        assertThat(connect().run(List.of("--groups=a\nb", "--yes"), pipe)).isEqualTo(3);

        assertThat(out).hasToString("[--groups=a\nb, --yes]\n" + large);
        assertThat(err).hasToString("unflushed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommandWaitsForAProcessThatIsStarting(boolean starts) throws IOException {
        AtomicInteger runs = new AtomicInteger();
        FollowerServer server = new FollowerServer(dir, (arguments, screen, cancelled) -> runs.incrementAndGet());
        servers.add(server);
        server.onEvent(MoveView.Event.CONTINUING);
        try (Frames frames = new Frames(connect().channel())) {
            frames.send(START);
            assertThat(frames.receive().orElseThrow().containsKey("err")).isTrue();
            assertThat(runs).hasValue(0);

            if (starts) {
                server.onEvent(MoveView.Event.FOLLOWING);
            } else {
                server.close();
            }

            assertThat(frames.receive().map(frame -> frame.containsKey("exit")).orElse(false))
                    .isEqualTo(starts);
            assertThat(runs).hasValue(starts ? 1 : 0);
        }
    }

    @Test
    void aCommandHasTheScreenOfItsClient() {
        List<Screen> screens = new ArrayList<>();
        listen((arguments, screen, cancelled) -> screens.add(screen) ? 0 : 1);

        connect().run(List.of(), pipe);
        connect()
                .run(
                        List.of(),
                        new Screen(pipe.out(), pipe.err(), true, () -> new TerminalSize(132, 50), false, true)
                                .with(prompt -> "y"));

        assertThat(screens)
                .map(screen -> List.of(
                        screen.live(),
                        screen.size().get(),
                        screen.unicode(),
                        screen.colour(),
                        screen.keyboard() != null))
                .containsExactly(
                        List.of(false, pipe.size().get(), true, false, false),
                        List.of(true, new TerminalSize(132, 50), false, true, true));
    }

    @Test
    void aPromptGetsTheReplyOrTheEndOfTheInput() {
        listen((arguments, screen, cancelled) -> {
            screen.out()
                    .print(Arrays.asList(
                            screen.keyboard().readLine("sure?"),
                            screen.keyboard().readLine("really?")));
            return 0;
        });

        connect().run(List.of(), pipe.with(prompt -> prompt.equals("sure?") ? "y" : null));

        assertThat(out).hasToString("[y, null]");
    }

    @Test
    void theDeathOfAClientCancelsItsCommandAndDeclinesEachPrompt() throws IOException {
        CompletableFuture<List<Object>> seen = new CompletableFuture<>();
        listen((arguments, screen, cancelled) -> {
            seen.complete(Arrays.asList(
                    cancelled.getAsBoolean(),
                    screen.keyboard().readLine("sure?"),
                    cancelled.getAsBoolean(),
                    screen.keyboard().readLine("really?")));
            return 0;
        });

        try (Frames client = new Frames(connect().channel())) {
            client.send(START);
            assertThat(client.receive().orElseThrow().get("prompt")).isEqualTo("sure?");
        }

        assertThat(seen.join()).containsExactly(false, null, true, null);
    }

    @Test
    void aClientThatReadsNothingHoldsBackNobodyAndIsCancelledAtLast() throws IOException {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        listen((arguments, screen, cancelled) -> {
            String line = "x".repeat(1 << 20);
            while (arguments.isEmpty() && !cancelled.getAsBoolean()) {
                screen.out().println(line);
            }
            ended.complete(null);
            return 7;
        });

        try (Frames client = new Frames(connect().channel())) {
            client.send(START);
            ended.join();
            assertThat(connect().run(List.of("--status"), pipe)).isEqualTo(7);
        }
    }

    @Test
    void theEndOfTheFollowerCancelsACommandAndFailsItsClient() {
        CompletableFuture<BooleanSupplier> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> wasCancelled = new CompletableFuture<>();
        CompletableFuture<String> neverTyped = new CompletableFuture<>();
        FollowerServer server = listen((arguments, screen, cancelled) -> {
            begun.complete(cancelled);
            screen.keyboard().readLine("sure?");
            wasCancelled.complete(cancelled.getAsBoolean());
            return 0;
        });
        var unused = begun.thenRunAsync(server::close, Tasks.blocking("end"));

        assertThatThrownBy(() -> connect().run(List.of(), pipe.with(prompt -> neverTyped.join())))
                .isInstanceOf(Refused.class);

        assertThat(wasCancelled.join()).isTrue();
        neverTyped.complete(null);
    }

    @Test
    void aFollowerThatIsKilledWithinAFrameFailsItsClient() throws IOException {
        Files.createDirectories(Frames.socket(dir).getParent());
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            Frames.at(Frames.socket(dir), listener::bind);
            FollowerClient client = connect();
            try (SocketChannel follower = listener.accept()) {
                follower.write(StandardCharsets.UTF_8.encode("{\"out\":\"Moved"));
                follower.shutdownOutput();

                assertThatThrownBy(() -> client.run(List.of(), pipe)).isInstanceOf(Refused.class);
            }
        }
        assertThat(out).hasToString("");
    }

    @Test
    void aStaleSocketMeansNoFollowerAndIsReplaced() throws IOException {
        assertThat(FollowerClient.connect(dir)).isEmpty();
        Files.createDirectories(Frames.socket(dir).getParent());
        try (ServerSocketChannel killed = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            Frames.at(Frames.socket(dir), killed::bind);
        }

        assertThat(Frames.socket(dir)).exists();
        assertThat(FollowerClient.connect(dir)).isEmpty();
        listen((arguments, screen, cancelled) -> 5);
        assertThat(connect().run(List.of(), pipe)).isEqualTo(5);
    }

    @Test
    void theDirectoryCanHaveALongName() {
        dir = dir.resolve("long-".repeat(50));
        listen((arguments, screen, cancelled) -> 5);

        assertThat(connect().run(List.of(), pipe)).isEqualTo(5);
        assertThat(Frames.socket(dir)).exists();
    }

    /** Kubernetes can open a volume's files to a group. */
    @Test
    void onlyTheOwnerCanReachTheSocketEvenIfItsDirectoryWasOpened() throws IOException {
        Path control = Files.createDirectories(Frames.socket(dir).getParent());
        Files.setPosixFilePermissions(control, PosixFilePermissions.fromString("rwxrwxrwx"));

        listen((arguments, screen, cancelled) -> 0);

        assertThat(Files.getPosixFilePermissions(control)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void aDirectoryThatCannotHaveTheSocketIsRefused() throws IOException {
        Files.createFile(Frames.socket(dir).getParent());

        assertThatThrownBy(() -> listen((arguments, screen, cancelled) -> 0)).isInstanceOf(Refused.class);
    }
}
