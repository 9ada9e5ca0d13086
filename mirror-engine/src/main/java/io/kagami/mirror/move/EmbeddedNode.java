package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Runs a single node inside this process. It has no listener, so nobody else can reach its records and credentials. */
public interface EmbeddedNode {
    interface Running extends AutoCloseable {
        /** Serves a mirror request. */
        CompletionStage<Body> serve(PrivateApi api, Body request);

        /** Deletes the node's copy of a topic that is mirrored and not pushed. */
        CompletionStage<?> deleteTopic(String name);

        @Override
        void close();
    }

    /**
     * Blocks until the node serves requests.
     *
     * @param configs those of a server file
     * @param log receives the log of the whole process from now on
     * @param onFatal told of a bug, after which it must end the process
     */
    Running start(Map<String, String> configs, Path log, Consumer<String> onFatal) throws IOException;
}
