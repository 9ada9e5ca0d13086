package io.kagami.protocol.move;

import io.kagami.protocol.client.blocking.Refused;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Runs one command of a move inside the calling process. The broker provides it as a service, so that the CLI need not depend on the engine. */
public interface Mover {
    /**
     * Empty unless the directory has a move whose plan was accepted.
     *
     * @throws Refused if its files cannot be read
     */
    Optional<Route> find(Path dir);

    /** Blocks until the command has ended. */
    Outcome run(MoveRequest request, MoveView view);

    /**
     * Runs a further command beside the one with {@code --follow}, which must have told its view that it follows. Any thread may call it.
     *
     * @param cancelled once it is true, the command takes no further step
     */
    Outcome join(MoveRequest request, MoveView view, BooleanSupplier cancelled);

    /** Stops the running command cleanly, before the process ends. Any thread may call it. */
    void interrupt();
}
