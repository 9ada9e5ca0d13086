package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.protocol.JsonText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;

/** One run of the distribution's {@code kagami move --json}, in the background. */
public final class RunningMove implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(8);

    private final Process process;
    private final Path out;
    private final Path err;

    /**
     * @param logs receives what the command prints
     * @param launcher a command that ends by executing its further arguments, or empty
     */
    public RunningMove(Path logs, List<String> launcher, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(Checkout.distribution().resolve("bin/kagami").toString(), "move", "--json"));
        command.addAll(arguments);
        out = Files.createTempFile(logs, "move", ".out");
        err = Files.createTempFile(logs, "move", ".err");
        Announce.say("kagami move " + String.join(" ", arguments) + " 2>" + err);
        process = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-move"));
    }

    public long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Waits for an assertion, and gives up as soon as the command has ended. */
    public void await(ThrowingRunnable assertion) {
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .failFast(() ->
                        assertThat(isAlive()).as("still running: %s", printed()).isTrue())
                .untilAsserted(assertion);
    }

    /** Waits for the command's end, and returns its result. */
    public Map<?, ?> awaitExit(int exitCode, String state) {
        Eventually.within(PATIENCE)
                .alias("the end of the command that writes " + err)
                .until(() -> !isAlive());
        assertThat(process.exitValue()).as("exit code: %s", printed()).isEqualTo(exitCode);
        Map<?, ?> result = (Map<?, ?>) JsonText.read(Checkout.read(out));
        assertThat(result.get("state")).isEqualTo(state);
        return result;
    }

    public void kill9() {
        assertThat(isAlive()).as("still running: %s", printed()).isTrue();
        close();
    }

    private String printed() {
        return Checkout.read(err) + Checkout.read(out);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
