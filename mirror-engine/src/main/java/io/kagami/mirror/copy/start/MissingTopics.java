package io.kagami.mirror.copy.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.FailoverStore.Table;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source topics that are neither mirrored nor excluded. A failover must name them, and its coordinator may never
 * have reached the source, so they are stored. Used on the mirror's loop only.
 */
public final class MissingTopics {
    private static final Logger LOG = LoggerFactory.getLogger(MissingTopics.class);
    private static final String ROW = "n";
    private static final String SEPARATOR = ",";

    /** So many of the longest names fit into one write. */
    private static final int STORED_MAX = 20_000;

    private final MirrorContext mirror;
    private final Flow flow;

    /** Null until this coordinator has read the source's topics. */
    private List<String> found;

    /** Null while the row's content is unknown. */
    private List<String> stored;

    private boolean storing;

    MissingTopics(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = mirror.flow();
    }

    /** As of the last listing of the source, so a topic may have been started since. */
    public CompletableFuture<List<String>> read() {
        return found == null ? load() : completedFuture(found);
    }

    private CompletableFuture<List<String>> load() {
        return flow.on(mirror.failovers().load(mirror.name(), Table.MISSING_TOPICS))
                .thenApply(rows -> rows.containsKey(ROW)
                        ? List.of(UTF_8.decode(rows.get(ROW)).toString().split(SEPARATOR, -1))
                        : List.of());
    }

    /** The next call makes up for a failed write. */
    void update(List<String> names) {
        found = names;
        store();
    }

    private void store() {
        List<String> wanted = found.subList(0, Math.min(found.size(), STORED_MAX));
        if (storing || wanted.equals(stored)) {
            return;
        }
        storing = true;
        mirror.onLoop(
                stored == null ? load() : write(wanted),
                current -> {
                    storing = false;
                    stored = current;
                    store();
                },
                failure -> {
                    storing = false;
                    stored = null;
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot store the names of unmirrored topics; retrying at the next metadata refresh");
                });
    }

    private CompletableFuture<List<String>> write(List<String> names) {
        ByteBuffer row = names.isEmpty()
                ? null
                : ByteBuffer.wrap(String.join(SEPARATOR, names).getBytes(UTF_8));
        return flow.on(mirror.failovers()
                        .write(mirror.name(), Table.MISSING_TOPICS, Collections.singletonMap(ROW, row)))
                .thenApply(written -> names);
    }
}
