package io.kagami.mirror.move;

import io.kagami.mirror.loop.MirrorLoop;
import io.kagami.mirror.move.core.End;
import io.kagami.mirror.move.core.MoveState;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.Mover;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.platform.Platform;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Runs the commands of one process: locks the move's directory, connects to the clusters, and has a {@link Runner} take the steps of each. */
public final class Move implements Mover {
    private static final String INTERRUPTED = "Interrupted. The same command continues the move.";

    private final EmbeddedNode nodes;
    private final InternalRecords records;

    /** Null until the first command has its directory. */
    private volatile MoveProcess process;

    private volatile boolean interrupted;

    public Move(EmbeddedNode nodes, InternalRecords records) {
        this.nodes = nodes;
        this.records = records;
    }

    @Override
    public Optional<Route> find(Path dir) {
        return Optional.ofNullable(MoveDirectory.read(dir).route());
    }

    @Override
    public Outcome run(MoveRequest request, MoveView view) {
        return connected(request, (source, target) -> {
            try (MoveDirectory directory =
                    request.changesNothing() ? MoveDirectory.scratch() : MoveDirectory.lock(request.dir())) {
                StoredMove stored = request.dir() == null ? new StoredMove() : MoveDirectory.read(request.dir());
                process = new MoveProcess(
                        directory,
                        stored,
                        new BufferNode(nodes, directory, stored, request, source, target, view),
                        new BufferNode(nodes, directory, stored.opposite(), request, target, source, view));
                try {
                    return takeSteps(MoveContext.of(request, source, target, process, records, view), () -> false);
                } finally {
                    process.close();
                    Stream.of(stored, stored.opposite())
                            .filter(direction -> !direction.hasOpenTopics())
                            .forEach(direction -> directory.forgetCredentials(direction.isBack()));
                }
            }
        });
    }

    @Override
    public Outcome join(MoveRequest request, MoveView view, BooleanSupplier cancelled) {
        if (process == null || !process.isFollowed() || request.has(Option.FOLLOW) || request.has(Option.DRY_RUN)) {
            throw new IllegalStateException("This command needs a process of its own");
        }
        return connected(
                request,
                (source, target) ->
                        takeSteps(MoveContext.of(request, source, target, process, records, view), cancelled));
    }

    /** Empty unless the process follows, and has read both clusters. Any thread may call it. */
    public Optional<MoveProcess.Reading> reading() {
        return Optional.ofNullable(process).flatMap(MoveProcess::reading);
    }

    private static Outcome connected(MoveRequest request, BiFunction<Side, Side, Outcome> command) {
        EventLoopGroup io = Transports.newGroup(1, "move");
        try (Side source = new Side("source", "--from", request.source(), io);
                Side target = new Side("target", "--to", request.target(), io)) {
            return command.apply(source, target);
        } catch (Refused e) {
            return Outcome.error(e.getMessage());
        } finally {
            io.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    private Outcome takeSteps(MoveContext move, BooleanSupplier cancelled) {
        try (Stalls stalls = new Stalls(move)) {
            if (move.request().has(Option.STATUS)) {
                stalls.watch();
            }
            move.turn().take();
            End end = awaitEnd(move, cancelled);
            Outcome outcome = move.outcome(end);
            if (!outcome.receipts().isEmpty()) {
                move.writeReceipt(end.errors());
                if (outcome.receipts().stream()
                        .map(Receipt::topic)
                        .anyMatch(move.stored().resumed()::containsKey)) {
                    move.reversed().writeReceipt(List.of());
                }
            }
            return outcome;
        } finally {
            move.turn().close();
        }
    }

    private End awaitEnd(MoveContext move, BooleanSupplier cancelled) {
        try (MirrorLoop loop = new MirrorLoop("move", Platform.current().wallClock())) {
            Runner<MoveState> runner = new Runner<>(
                    loop,
                    () -> interrupted || cancelled.getAsBoolean(),
                    new MoveRun(move),
                    MoveState.begin(move.request(), loop.elapsedMs()));
            return CompletableFuture.supplyAsync(runner::start, loop::post)
                    .thenCompose(result -> result)
                    .get()
                    .end();
        } catch (InterruptedException e) {
            interrupted = true;
            throw new Refused(INTERRUPTED, e);
        } catch (ExecutionException e) {
            throw switch (e.getCause()) {
                case Refused refused -> refused;
                case CancellationException cancellation -> new Refused(INTERRUPTED, cancellation);
                default -> new IllegalStateException("A step of the move has failed", e.getCause());
            };
        }
    }

    @Override
    public void interrupt() {
        interrupted = true;
        if (process != null) {
            process.close();
            process.directory().close();
        }
    }
}
