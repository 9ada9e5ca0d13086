package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A real terminal of 80x24 in a tmux server of its own, with a system shell that has {@code kagami} on its path. */
final class Tmux implements AutoCloseable {
    private static final Duration SOON = Duration.ofSeconds(60);

    private final String socket;

    /** @param home also the working directory */
    Tmux(Path home, String... shell) {
        socket = "kagami-" + ProcessHandle.current().pid() + "-" + home.getFileName();
        String path = Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH");
        tmux(Stream.concat(
                        Stream.of(
                                "new-session",
                                "-d",
                                "-x",
                                "80",
                                "-y",
                                "24",
                                "-c",
                                home.toString(),
                                "env",
                                "HOME=" + home,
                                "PATH=" + path,
                                "PS1=$ ",
                                "LC_ALL=C.UTF-8",
                                "KAGAMI_CDS=off",
                                "KAGAMI_HISTORY="),
                        Stream.of(shell))
                .toArray(String[]::new));
        awaitLine("$");
    }

    Tmux type(String text) {
        tmux("send-keys", "-l", "--", text);
        return this;
    }

    /** @param key as tmux names it, such as {@code Tab} or {@code C-c} */
    Tmux press(String key) {
        tmux("send-keys", key);
        return this;
    }

    Tmux enter(String line) {
        return type(line).press("Enter");
    }

    void paste(String text) {
        tmux("set-buffer", text);
        tmux("paste-buffer", "-p");
    }

    void resize(int columns, int rows) {
        tmux("resize-window", "-x", String.valueOf(columns), "-y", String.valueOf(rows));
    }

    /** Whether the terminal echoes input, which a line editor switches off. */
    boolean echoes() {
        String device = tmux("display-message", "-p", "#{pane_tty}").strip();
        return Cli.run("sh", List.of("-c", "stty -a <\"$0\"", device))
                .ok()
                .out()
                .contains(" echo ");
    }

    /** Waits until the visible rows, without trailing blanks, pass the assertion. */
    void awaitRows(Consumer<List<String>> assertion) {
        Eventually.within(SOON)
                .untilAsserted(() -> assertion.accept(
                        tmux("capture-pane", "-p").stripTrailing().lines().toList()));
    }

    /** Waits for text, which the terminal may have wrapped. */
    Tmux awaitText(String text) {
        Eventually.within(SOON).untilAsserted(() -> assertThat(tmux("capture-pane", "-p", "-J"))
                .contains(text));
        return this;
    }

    /** Waits until this is the last line. */
    Tmux awaitLine(String line) {
        Eventually.within(SOON).untilAsserted(() -> assertThat(
                        "\n" + tmux("capture-pane", "-p", "-J").stripTrailing())
                .endsWith("\n" + line));
        return this;
    }

    private String tmux(String... arguments) {
        return Cli.run(
                        "tmux",
                        Stream.concat(Stream.of("-u", "-L", socket, "-f", "/dev/null"), Stream.of(arguments))
                                .toList())
                .ok()
                .out();
    }

    @Override
    public void close() {
        tmux("kill-server");
    }
}
