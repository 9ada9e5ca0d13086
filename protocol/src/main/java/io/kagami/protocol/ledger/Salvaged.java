package io.kagami.protocol.ledger;

import io.kagami.protocol.status.KeptId;
import java.util.Optional;

/**
 * Where the records of a ledger entry were put: in a kept range, or in a file on one node.
 *
 * @param broker the node that has the file; {@link #ALL_REPLICAS} for a range
 * @param path of the file, or the range's {@link KeptId}
 * @param sha256 of the file's bytes, in hex; empty for a range
 */
public record Salvaged(int broker, String path, String sha256, long bytes) {
    public static final int ALL_REPLICAS = -1;

    public static Salvaged of(KeptId id, long bytes) {
        return new Salvaged(ALL_REPLICAS, id.toString(), "", bytes);
    }

    public Optional<KeptId> keptId() {
        return broker == ALL_REPLICAS ? KeptId.parse(path) : Optional.empty();
    }
}
