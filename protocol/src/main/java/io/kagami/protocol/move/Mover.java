package io.kagami.protocol.move;

import io.kagami.protocol.client.blocking.Refused;
import java.nio.file.Path;
import java.util.Optional;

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

    /** Stops the running command cleanly, before the process ends. Any thread may call it. */
    void interrupt();
}
