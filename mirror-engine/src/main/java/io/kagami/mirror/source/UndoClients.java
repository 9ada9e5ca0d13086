package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.protocol.client.ClusterClient;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The connections of the undos that have brought their own credentials. Those are stored with the operation, so every node has them for exactly as
 * long as it runs. Used on the mirror's loop only.
 */
final class UndoClients {
    /** A dry run is not stored, so its client stays for as long as it is used. */
    private static final long IDLE_MS = 30_000;

    private record Entry(ClusterClient client, long usedAtMs) {}

    private final MirrorContext mirror;
    private final Function<Map<String, String>, ClusterClient> connect;

    /** By their sealed credentials. */
    private final Map<Map<String, String>, Entry> clients = new HashMap<>();

    UndoClients(MirrorContext mirror, Function<Map<String, String>, ClusterClient> connect) {
        this.mirror = mirror;
        this.connect = connect;
    }

    private static Stream<OperationRequest> running(MirrorContext mirror) {
        return mirror.cluster().operations().of(mirror.name()).stream()
                .map(StoredOperation::request)
                .filter(Objects::nonNull)
                .filter(request -> !request.credentials().isEmpty());
    }

    /** Empty unless a running undo has stopped the topic, and has credentials. No other push may use them. */
    static Map<String, String> credentialsFor(MirrorContext mirror, String topic) {
        return !mirror.isStoppedByUndo(topic)
                ? Map.of()
                : running(mirror)
                        .filter(request -> request.selection().topics().contains(topic))
                        .map(OperationRequest::credentials)
                        .findFirst()
                        .orElse(Map.of());
    }

    ClusterClient of(Map<String, String> credentials) {
        Entry open = clients.get(credentials);
        ClusterClient client = open == null ? connect.apply(credentials) : open.client();
        clients.put(credentials, new Entry(client, mirror.executor().elapsedMs()));
        if (open == null) {
            closeWhenUnused(credentials, client);
        }
        return client;
    }

    @SuppressWarnings("ReferenceEquality") // a changed config replaces the client
    private void closeWhenUnused(Map<String, String> credentials, ClusterClient client) {
        mirror.executor().after(IDLE_MS / 6, () -> {
            Entry open = clients.get(credentials);
            if (open == null || open.client() != client) {
                return;
            } else if (mirror.executor().elapsedMs() - open.usedAtMs() < IDLE_MS
                    || running(mirror).anyMatch(request -> request.credentials().equals(credentials))) {
                closeWhenUnused(credentials, client);
            } else {
                clients.remove(credentials).client().close();
            }
        });
    }

    /** The next use connects again. */
    void closeAll() {
        clients.values().forEach(open -> open.client().close());
        clients.clear();
    }
}
