package io.kagami.protocol.records;

import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Recognizes the topic in which Confluent's Schema Registry or Karapace stores its schemas. */
public final class RegistryTopics {
    public static final String DEFAULT_NAME = "_schemas";

    /** The registry's plug-ins name their own topics after it, with a suffix. */
    private static final Pattern NAME = Pattern.compile("(?i)(?!.*_acl$).*(schemas|schema.?registry|karapace).*");

    /** Early releases of Karapace put the type last. */
    private static final ByteBuffer KEY_START = ascii("{\"keytype\":\"SCHEMA\",");

    private static final ByteBuffer KEY_END = ascii(",\"keytype\":\"SCHEMA\"}");

    private RegistryTopics() {}

    /** A guess for callers that do not read the records. Both registries create a compacted topic with one partition. */
    public static boolean isLikely(String name, int partitions, boolean compacted) {
        return name.equals(DEFAULT_NAME)
                || (partitions == 1 && compacted && NAME.matcher(name).matches());
    }

    /** Whether this is the key of a registered schema. It is cheap enough to test every record of any topic. */
    public static boolean isSchemaKey(ByteBuffer key) {
        return key != null
                && key.remaining() > KEY_START.remaining()
                && (key.slice(key.position(), KEY_START.remaining()).equals(KEY_START)
                        || key.slice(key.limit() - KEY_END.remaining(), KEY_END.remaining())
                                .equals(KEY_END));
    }

    private static ByteBuffer ascii(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)).asReadOnlyBuffer();
    }

    /** What a registry needs before it starts on a topic that has become writable. A drain loses no schema. */
    public static Notice notReady(String topic, boolean drained) {
        return drained
                ? Consequence.DIFFERS.mark(StatusCode.REGISTRY_NOT_READY.of(
                        "name", topic, "reason", "has a control record at its end after the drain"))
                : StatusCode.REGISTRY_NOT_READY.of(
                        "name", topic, "reason", "can give the IDs of lost schemas to new ones");
    }
}
