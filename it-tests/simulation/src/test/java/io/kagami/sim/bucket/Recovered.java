package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.tools.bucket.BucketCommand;
import io.kagami.log.disk.FileDisk;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A standalone node that {@code kagami bucket recover} fills from the {@link SimBucket}. */
public final class Recovered {
    public final Node node;
    public final Applications applications;

    private final World world;

    /** @param settings of its server file, with those of the bucket */
    public Recovered(World world, String name, Map<String, String> settings) {
        this.world = world;
        this.node = world.newOtherCluster(name, Node.PORT, settings);
        this.applications = new Applications(world, List.of(node.address(Node.PORT)));
        node.settings().keySet().removeAll(List.of("cluster.id", "controller.quorum.voters"));
    }

    /** Recovers the point, which must succeed, and starts the node. */
    public Recovered open(PointKey point, String... options) {
        Operator.CliResult result = recover(point, options);
        Violation.require(result.exitCode() == 0, Invariant.BUCKET_POINT, () -> point + " does not open: " + result);
        start();
        return this;
    }

    public Operator.CliResult recover(PointKey point, String... options) {
        return run(
                "recover",
                Stream.concat(Stream.of("--cluster", point.prefix(), "--at", point.path()), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Runs {@code kagami bucket SUBCOMMAND --config FILE OPTIONS} on the node's machine. The exit code is -1 if the machine crashes. */
    public Operator.CliResult run(String subcommand, String... options) {
        node.writeConfig();
        String[] line = Stream.concat(Stream.of(subcommand, "--config", Node.CONFIG), Stream.of(options))
                .toArray(String[]::new);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        MachineProcess command = node.machine().newProcess(subcommand);
        CompletableFuture<Integer> exitCode = command.start(
                "main",
                () -> BucketCommand.run(
                        line,
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        command.files().mapped(new FileDisk())));
        CompletableFuture.anyOf(exitCode, command.exited()).join();
        command.kill();
        var result = new Operator.CliResult(
                exitCode.getNow(-1), out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
        world.note(node.machine(), String.join(" ", line) + ": " + result);
        return result;
    }

    /** Empty while it is frozen and needs nothing in the bucket. The node must be ready. */
    String prefix() {
        return node.cluster().image().bucket().prefix();
    }

    public void start() {
        node.start();
        world.await(Faults.RECOVERY_MS, node::ready, () -> "The recovered node does not start");
    }
}
