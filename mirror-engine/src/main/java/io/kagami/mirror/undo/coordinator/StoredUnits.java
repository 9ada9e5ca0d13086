package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.sync.covered.RowCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the next coordinator cannot find out about an {@link UndoUnit}: its topics, because a stop forgets their producers, and for how long it has
 * waited. Before format version 11 it stores nothing. Used on the mirror's loop only.
 */
final class StoredUnits {
    private static final Logger LOG = LoggerFactory.getLogger(StoredUnits.class);

    /**
     * @param step the name of the phase that waits, or empty
     * @param sinceMs the wall-clock time of its last progress
     */
    record Wait(String step, long sinceMs) {
        static final Wait NONE = new Wait("", 0);
    }

    /** @param unit its first topic, whose row has the wait */
    private record Row(String operationId, String unit, Wait waiting) {
        ByteBuffer encode() {
            return RowCodec.encode(
                    out -> out.text(operationId).text(unit).text(waiting.step()).int64(waiting.sinceMs()));
        }

        static Row decode(ByteBuffer in) {
            return new Row(RowCodec.readText(in), RowCodec.readText(in), new Wait(RowCodec.readText(in), in.getLong()));
        }
    }

    private final MirrorContext mirror;

    /** By topic. */
    private final StoredRows<Row> rows;

    StoredUnits(MirrorContext mirror) {
        this.mirror = mirror;
        this.rows = new StoredRows<>(mirror, Table.UNDO_UNITS, Row::encode, Row::decode);
    }

    boolean isSupported() {
        return mirror.cluster().supports(Feature.FORMAT_11);
    }

    CompletableFuture<Void> load() {
        return rows.load();
    }

    /** Whether the operation has passed its review, and has formed its units. */
    boolean has(String operationId) {
        return rows.all().values().stream().anyMatch(row -> row.operationId().equals(operationId));
    }

    Optional<String> unitOf(String topic) {
        return rows.get(topic).map(Row::unit);
    }

    CompletableFuture<Void> put(String operationId, List<List<String>> units) {
        Map<String, Row> changed = new TreeMap<>();
        units.forEach(unit -> unit.forEach(topic -> changed.put(topic, new Row(operationId, unit.get(0), Wait.NONE))));
        return rows.put(isSupported() ? changed : Map.of());
    }

    Wait waitOf(String operationId, String unit) {
        return rows.get(unit)
                .filter(row -> row.operationId().equals(operationId))
                .map(Row::waiting)
                .orElse(Wait.NONE);
    }

    /** The undo does not wait for this write, whose loss changes only a successor's timeout. */
    void put(String operationId, String unit, Wait waiting) {
        if (isSupported()) {
            mirror.whenDone(
                    rows.put(Map.of(unit, new Row(operationId, unit, waiting))),
                    stored -> {},
                    failure -> LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot store for how long an undo has waited"));
        }
    }

    CompletableFuture<Void> removeIf(Predicate<String> ended) {
        return rows.load()
                .thenCompose(loaded ->
                        rows.remove(rows.all().keySet().stream().filter(ended).toList()));
    }
}
