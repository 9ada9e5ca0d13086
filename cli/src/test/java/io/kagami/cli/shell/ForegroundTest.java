package io.kagami.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.cli.view.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ForegroundTest {
    private final StringWriter text = new StringWriter();
    private final Screen screen = Screen.plain(new PrintWriter(text), new PrintWriter(text));

    @Test
    void aCancellationReachesOnlyTheRunningCommand() {
        Foreground foreground = new Foreground(screen, Duration.ofSeconds(30));
        assertThat(foreground.run(own -> {
                    foreground.cancel();
                    Thread command = Thread.currentThread();
                    while (!command.isInterrupted()) {
                        Thread.onSpinWait();
                    }
                    return 7;
                }))
                .isEqualTo(new Foreground.Result(7, true, false));
        foreground.cancel();
        assertThat(foreground.run(own -> 0)).isEqualTo(new Foreground.Result(0, false, false));
    }

    @Test
    void aCommandThatIgnoresTheInterruptLosesTheTerminal() {
        Foreground foreground = new Foreground(screen, Duration.ofMillis(10));
        CompletableFuture<Void> release = new CompletableFuture<>();
        CompletableFuture<Void> printed = new CompletableFuture<>();
        Foreground.Result result = foreground.run(own -> {
            own.out().println("before");
            foreground.cancel();
            release.join();
            own.out().println("after");
            printed.complete(null);
            return 0;
        });
        release.complete(null);
        await().until(printed::isDone);
        assertThat(result).isEqualTo(new Foreground.Result(1, true, true));
        assertThat(text).hasToString("before\n");
    }
}
