package io.kagami.protocol.records;

import io.kagami.protocol.JsonText;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The highest IDs in a schema registry's topic, and the records that make the registry skip the next ones. Both registries continue after the highest
 * ID that they have read, also if its schema is soft-deleted, which hides it from their listings. Not thread-safe.
 */
public final class SchemaIds {
    public static final int SKIPPED_BY_DEFAULT = 10_000;

    private static final int INFLATED_BYTES_MAX = 256 << 20;
    private static final String RESERVED_SUBJECT = "kagami-skipped-ids";
    private static final int RESERVATION_BYTES_MAX = 1 << 20;
    /** Confluent's registry counts the IDs of each context separately. */
    private static final Pattern CONTEXT = Pattern.compile(":\\.[^:]+:");

    private final Map<String, Long> highestByContext = new TreeMap<>(Map.of("", 0L));
    private boolean hasOwnRecords;
    private boolean hasForeignRecords;
    private boolean endsWithReservation;

    /**
     * Call it in offset order. Like the registries, it does not hide aborted records.
     *
     * @throws MalformedRecords if the batch is corrupt
     */
    public void replay(BatchView batch) {
        endsWithReservation = false;
        if (!batch.control()) {
            batch.forEach(INFLATED_BYTES_MAX, this::replay);
        }
    }

    private void replay(RecordView record) {
        Map<?, ?> key = object(record.key());
        boolean own = key.get("keytype") instanceof String;
        hasOwnRecords |= own;
        hasForeignRecords |= !own;
        endsWithReservation = false;
        if ("SCHEMA".equals(key.get("keytype"))
                && key.get("subject") instanceof String subject
                && object(record.value()).get("id") instanceof Long id) {
            Matcher prefix = CONTEXT.matcher(subject);
            String context = prefix.lookingAt() ? prefix.group() : "";
            highestByContext.merge(context, id, Math::max);
            endsWithReservation = subject.equals(context + RESERVED_SUBJECT);
        }
    }

    /** Whether the batch has the {@link #reservations} of one skip. It is cheap for the batches of other topics. */
    public static boolean isReservation(BatchView batch) {
        if (batch.codec() != Codec.NONE || batch.producerId() >= 0 || batch.sizeInBytes() > RESERVATION_BYTES_MAX) {
            return false;
        }
        SchemaIds ids = new SchemaIds();
        ids.replay(batch);
        return ids.endsWithReservation;
    }

    /** Whether the topic has records, and none of them is a registry's. */
    public boolean isForeign() {
        return hasForeignRecords && !hasOwnRecords;
    }

    public boolean hasForeignRecords() {
        return hasForeignRecords;
    }

    public boolean isEmpty() {
        return !hasForeignRecords && !hasOwnRecords;
    }

    /** Whether nothing has followed the last {@link #reservations}, not even the control record of another failover. */
    public boolean endsWithReservation() {
        return endsWithReservation;
    }

    /** Adds a context whose schemas may all be lost. Its name has no leading dot. */
    public void expectContext(String name) {
        endsWithReservation &= highestByContext.putIfAbsent(":." + name + ":", 0L) != null;
    }

    /** The ID that each context issues next, by its prefix, after this many are skipped. The default context is always present. */
    public Map<String, Long> nextIds(int skipped) {
        Map<String, Long> next = new TreeMap<>(highestByContext);
        next.replaceAll((context, highest) -> highest + skipped + 1);
        return next;
    }

    /** A registry's IDs have 32 bits. */
    public boolean canSkip(int count) {
        return highestByContext.values().stream().allMatch(highest -> highest < (long) Integer.MAX_VALUE - count);
    }

    /** The records that skip this many IDs in each context. */
    public List<RecordView> reservations(int count, long timestamp) {
        return highestByContext.entrySet().stream()
                .map(highest -> reservation(highest.getKey(), highest.getValue() + count, timestamp))
                .toList();
    }

    /** The ID is also the version, so that no reservation replaces another. Karapace changes its own key format if the fields of a key have another order. */
    private static RecordView reservation(String context, long id, long timestamp) {
        Map<String, Object> key = new LinkedHashMap<>();
        key.put("keytype", "SCHEMA");
        key.put("subject", context + RESERVED_SUBJECT);
        key.put("version", id);
        key.put("magic", 1);
        Map<String, Object> value = new LinkedHashMap<>();
        value.put("subject", context + RESERVED_SUBJECT);
        value.put("version", id);
        value.put("id", id);
        value.put("schema", "{\"type\":\"fixed\",\"name\":\"KagamiSkippedTo" + id + "\",\"size\":1}");
        value.put("deleted", true);
        return new RecordView(-1, timestamp, bytes(key), bytes(value), List.of());
    }

    /** The fields of a record's key or value; empty unless the bytes are a JSON object. */
    public static Map<?, ?> object(ByteBuffer bytes) {
        if (bytes == null || !bytes.hasRemaining() || bytes.get(bytes.position()) != '{') {
            return Map.of();
        }
        try {
            return (Map<?, ?>) JsonText.read(
                    StandardCharsets.UTF_8.decode(bytes.duplicate()).toString());
        } catch (IllegalArgumentException notJson) {
            return Map.of();
        }
    }

    private static ByteBuffer bytes(Map<String, Object> fields) {
        return ByteBuffer.wrap(JsonText.write(fields).getBytes(StandardCharsets.UTF_8));
    }
}
