package io.kagami.sim.fault;

import io.kagami.broker.tools.recover.RecoverAccess;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Loses every node but one voter for good, and follows the manual's steps for {@code kagami storage recover}. */
public final class MajorityLoss {
    private static final int DISK_CHANGES_MAX = 30;

    private MajorityLoss() {}

    /** No fault may be active. Returns when the survivor is ready, as the whole cluster. */
    public static void recoverOn(World world, Node survivor) {
        RandomGenerator random = world.scheduler().newRandom();
        world.note("FAULT", "only " + survivor + " survives");
        world.nodes().stream().filter(node -> node != survivor).forEach(node -> node.machine()
                .losePower());
        survivor.stop().join();
        survivor.machine().drives().forEach(drive -> drive.volume().sync());
        boolean finished = false;
        while (!finished) {
            survivor.machine().crashAt(random.nextInt(DISK_CHANGES_MAX), survivor.machine()::losePower);
            finished = runCommand(survivor);
        }
        survivor.machine().crashAt(0, null);
        survivor.start();
        world.await(Faults.RECOVERY_MS, survivor::ready, () -> "The recovered node does not start");
    }

    /** Returns false if the machine crashed meanwhile. */
    private static boolean runCommand(Node survivor) {
        MachineProcess command = survivor.machine().newProcess("recover");
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        CompletableFuture<Integer> exitCode = command.start(
                "main",
                () -> RecoverAccess.run(
                        new PrintStream(output, true, StandardCharsets.UTF_8), "--config", Node.CONFIG, "--yes"));
        CompletableFuture.anyOf(exitCode, command.exited()).join();
        command.kill();
        Violation.require(
                exitCode.getNow(0) == 0,
                Invariant.PROGRESS,
                () -> "The recovery failed: " + output.toString(StandardCharsets.UTF_8));
        return exitCode.isDone();
    }
}
