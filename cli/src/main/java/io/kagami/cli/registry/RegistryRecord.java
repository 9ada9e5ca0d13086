package io.kagami.cli.registry;

import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.records.SchemaIds;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One record of a schema registry's topic. */
public sealed interface RegistryRecord {
    /** A version of a subject. */
    record Version(String subject, long number) {
        private static final Pattern CONTEXT = Pattern.compile(":\\.[^:]+:");

        /** The subject's prefix, or empty for the default context. Confluent's registry counts the IDs of each context separately. */
        String context() {
            Matcher prefix = CONTEXT.matcher(subject);
            return prefix.lookingAt() ? prefix.group() : "";
        }
    }

    /**
     * A registration, or the soft deletion that repeats it.
     *
     * @param traits what else makes a registry give the same text another ID
     */
    record Schema(Version version, long id, String text, List<Version> references, Map<String, Object> traits)
            implements RegistryRecord {}

    /** The permanent deletion of a version. */
    record Tombstone(Version version) implements RegistryRecord {}

    /** The deletion of all versions of a subject. */
    record SubjectDeletion(String subject) implements RegistryRecord {}

    /** A config, a mode or a no-op. */
    record Other() implements RegistryRecord {}

    /** Empty if no registry would accept the record. */
    static Optional<RegistryRecord> parse(RecordView record) {
        Map<?, ?> key = SchemaIds.object(record.key());
        if (!(key.get("keytype") instanceof String type)) {
            return Optional.empty();
        }
        return switch (type) {
            case "SCHEMA" ->
                version(key)
                        .flatMap(version -> record.value() == null
                                ? Optional.of(new Tombstone(version))
                                : schema(version, SchemaIds.object(record.value())));
            case "DELETE_SUBJECT", "CLEAR_SUBJECT" ->
                Optional.of(
                        record.value() != null && key.get("subject") instanceof String subject
                                ? new SubjectDeletion(subject)
                                : new Other());
            default -> Optional.of(new Other());
        };
    }

    private static Optional<Version> version(Map<?, ?> fields) {
        return fields.get("subject") instanceof String subject && fields.get("version") instanceof Long number
                ? Optional.of(new Version(subject, number))
                : Optional.empty();
    }

    private static Optional<RegistryRecord> schema(Version version, Map<?, ?> value) {
        List<Version> references = value.get("references") instanceof List<?> list
                ? list.stream()
                        .flatMap(each -> each instanceof Map<?, ?> fields ? version(fields).stream() : null)
                        .toList()
                : List.of();
        return value.get("id") instanceof Long id
                ? Optional.of(new Schema(
                        version, id, Objects.toString(value.get("schema"), ""), references, SchemaTraits.of(value)))
                : Optional.empty();
    }
}
