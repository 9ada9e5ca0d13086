package io.kagami.it.push;

import io.kagami.it.support.Ports;
import io.kagami.it.support.Scraped;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/** The process of {@code kagami move --follow} on one directory, over all its starts. */
public final class Follower implements AutoCloseable {
    private final MoveRun move;
    private final String listener = "http://127.0.0.1:" + Ports.free();
    private RunningMove process;

    public Follower(MoveRun move) {
        this.move = move;
    }

    /** Returns when the copy has caught up. Only the first start needs options. */
    public void start(String... options) throws IOException {
        process = spawn(Stream.concat(Stream.of("--follow", "--metrics-listener", listener), Stream.of(options))
                .toArray(String[]::new));
        process.await(() -> Scraped.of(listener + "/health/caught-up"));
    }

    /** Starts a command on the directory, which the caller must close. */
    RunningMove spawn(String... options) throws IOException {
        return new RunningMove(
                move.dir().getParent(),
                List.of(),
                Stream.concat(Stream.of("--dir", move.dir().toString()), Stream.of(options))
                        .toList());
    }

    void kill9() {
        process.kill9();
    }

    public long pid() {
        return process.pid();
    }

    /** Waits for an assertion, and gives up as soon as the process has ended. */
    public void await(ThrowingRunnable assertion) {
        process.await(assertion);
    }

    public Scraped metrics() {
        return Scraped.of(listener + "/metrics");
    }

    /** Fails if the move has a problem. */
    public Map<?, ?> status() {
        return (Map<?, ?>) move.run("--status").is(0, "STATUS").json().get("status");
    }

    /** One value of each group that has it in the status. */
    Map<Object, Object> groups(String key) {
        return ((List<?>) status().get("groups"))
                .stream()
                        .map(group -> (Map<?, ?>) group)
                        .filter(group -> group.containsKey(key))
                        .collect(Collectors.toMap(group -> group.get("group"), group -> group.get(key)));
    }

    @Override
    public void close() {
        if (process != null) {
            process.close();
        }
    }
}
