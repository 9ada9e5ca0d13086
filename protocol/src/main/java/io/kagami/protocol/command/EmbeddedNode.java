package io.kagami.protocol.command;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;

/** Runs a single node inside the calling process. The broker provides it as a service, so that the CLI need not depend on the broker. */
public interface EmbeddedNode {
    /** A node that serves clients. */
    interface Running extends AutoCloseable {
        /** The port of its only listener. */
        int port();

        @Override
        void close();
    }

    /**
     * Blocks until the node serves clients.
     *
     * @param configs those of a server file
     * @param log receives the log of the whole process from now on
     * @param onFatal told of a bug, after which it must end the process
     */
    Running start(Map<String, String> configs, Path log, Consumer<String> onFatal) throws IOException;
}
