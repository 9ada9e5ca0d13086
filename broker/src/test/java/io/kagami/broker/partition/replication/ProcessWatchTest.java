package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.ArrayDeque;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class ProcessWatchTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Queue<CompletableFuture<Connection>> attempts = new ArrayDeque<>();
    private CompletableFuture<Void> ownCheck = CompletableFuture.completedFuture(null);
    private int deaths;

    private final ProcessWatch watch = new ProcessWatch(
            () -> {
                CompletableFuture<Connection> attempt = new CompletableFuture<>();
                attempts.add(attempt);
                return attempt;
            },
            () -> ownCheck,
            () -> deaths++,
            (task, delayMs) -> tasks.add(task));

    private record Idle(Node node, CompletableFuture<ConnectionClosed> closed) implements Connection {
        @Override
        public OptionalInt version(short apiKey) {
            return OptionalInt.empty();
        }

        @Override
        public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
            throw new AssertionError("a watch sends nothing");
        }

        @Override
        public boolean open() {
            return !closed.isDone();
        }

        @Override
        public void close() {
            closed.complete(new ConnectionClosed("closed", null));
        }
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void acceptAndClose() {
        runTasks();
        Connection connection = new Idle(new Node(1, "peer", 1), new CompletableFuture<>());
        attempts.remove().complete(connection);
        runTasks();
        connection.close();
    }

    private void fail(Exception cause, int times) {
        for (int i = 0; i < times; i++) {
            runTasks();
            attempts.remove().completeExceptionally(new ConnectionClosed("no connection", cause));
        }
        runTasks();
    }

    @Test
    void twoRefusalsAfterACloseAreReportedOnce() {
        acceptAndClose();
        fail(new ConnectException(), 1);
        assertThat(deaths).isZero();
        fail(new ConnectException(), 10);
        assertThat(deaths).isOne();
    }

    @Test
    void anAddressThatNeverAcceptedAConnectionProvesNothing() {
        fail(new ConnectException(), 10);
        assertThat(deaths).isZero();
    }

    @Test
    void otherFailuresAndSingleRefusalsProveNothing() {
        acceptAndClose();
        fail(new ConnectTimeoutException(), 3);
        fail(new NoRouteToHostException(), 3);
        fail(new ConnectException(), 1);
        acceptAndClose();
        fail(new ConnectException(), 1);
        assertThat(deaths).isZero();
    }

    @Test
    void aNodeThatCannotReachTheQuorumReportsNothing() {
        acceptAndClose();
        ownCheck = CompletableFuture.failedFuture(new IllegalStateException("no quorum"));
        fail(new ConnectException(), 10);
        assertThat(deaths).isZero();
    }

    @Test
    void aClosedWatchReportsNothing() {
        acceptAndClose();
        fail(new ConnectException(), 1);
        watch.close();
        fail(new ConnectException(), 1);
        assertThat(deaths).isZero();
        assertThat(attempts).isEmpty();
    }
}
