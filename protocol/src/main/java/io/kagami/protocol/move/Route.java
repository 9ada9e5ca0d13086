package io.kagami.protocol.move;

import java.nio.file.Path;

/** The two clusters of a move. */
public record Route(Cluster source, Cluster target) {
    /** @param file of the client, or null */
    public record Cluster(String id, String servers, Path file) {}
}
