package io.kagami.mirror.move;

import io.kagami.mirror.loop.MirrorLoop;
import io.kagami.mirror.move.core.End;
import io.kagami.mirror.move.core.MoveState;
import io.kagami.mirror.operation.Runner;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.Mover;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.platform.Platform;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Runs one command of a move: locks its directory, connects to the clusters, and has a {@link Runner} take the steps. */
public final class Move implements Mover {
    private final EmbeddedNode nodes;

    /** Null until the command has its directory. */
    private volatile BufferNode node;

    private volatile MoveDirectory locked;
    private volatile boolean interrupted;

    public Move(EmbeddedNode nodes) {
        this.nodes = nodes;
    }

    @Override
    public Optional<Route> find(Path dir) {
        return Optional.ofNullable(MoveDirectory.read(dir).route());
    }

    @Override
    public Outcome run(MoveRequest request, MoveView view) {
        EventLoopGroup io = Transports.newGroup(1, "move");
        try (MoveDirectory directory =
                        request.has(Option.DRY_RUN) ? MoveDirectory.scratch() : MoveDirectory.lock(request.dir());
                Side source = new Side("source", "--from", request.source(), io);
                Side target = new Side("target", "--to", request.target(), io)) {
            locked = directory;
            StoredMove stored = request.dir() == null ? new StoredMove() : MoveDirectory.read(request.dir());
            node = new BufferNode(nodes, directory, request, source, target, view);
            try {
                return takeSteps(new MoveContext(request, source, target, directory, stored, node, view));
            } finally {
                node.close();
                if (!stored.hasOpenTopics()) {
                    directory.forgetCredentials();
                }
            }
        } catch (Refused e) {
            return Outcome.error(e.getMessage());
        } finally {
            io.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    private Outcome takeSteps(MoveContext move) {
        End end;
        try (MirrorLoop loop = new MirrorLoop("move", Platform.current().wallClock())) {
            Runner<MoveState> runner = new Runner<>(
                    loop, () -> interrupted, new MoveRun(move), MoveState.begin(move.request(), loop.elapsedMs()));
            end = CompletableFuture.supplyAsync(runner::start, loop::post)
                    .thenCompose(result -> result)
                    .get()
                    .end();
        } catch (InterruptedException | CancellationException e) {
            interrupted = true;
            throw new Refused("Interrupted. The same command continues the move.", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Refused refused
                    ? refused
                    : new IllegalStateException("A step of the move has failed", e.getCause());
        }
        Outcome outcome = move.outcome(end);
        if (!outcome.receipts().isEmpty()) {
            move.writeReceipt(end.errors());
        }
        return outcome;
    }

    @Override
    public void interrupt() {
        interrupted = true;
        if (node != null) {
            node.close();
        }
        if (locked != null) {
            locked.close();
        }
    }
}
