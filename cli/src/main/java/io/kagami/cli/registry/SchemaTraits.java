package io.kagami.cli.registry;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Besides its text, these fields tell a schema from another. Releases of the registries write the same schema differently, so defaults are left out. */
final class SchemaTraits {
    private static final List<String> FIELDS = List.of("schemaType", "references", "metadata", "ruleSet");

    private SchemaTraits() {}

    static Map<String, Object> of(Map<?, ?> value) {
        Map<String, Object> traits = new HashMap<>();
        FIELDS.forEach(field -> traits.put(field, value.get(field)));
        traits.remove("schemaType", "AVRO");
        traits.computeIfPresent("metadata", (field, metadata) -> withoutCiphertexts(metadata));
        traits.replaceAll((field, each) -> withoutDefaults(each));
        traits.values().removeIf(SchemaTraits::isDefault);
        return traits;
    }

    /** Confluent's registry encrypts the sensitive properties anew for each record. */
    private static Object withoutCiphertexts(Object metadata) {
        if (!(metadata instanceof Map<?, ?> fields
                && fields.get("properties") instanceof Map<?, ?> properties
                && fields.get("sensitive") instanceof List<?> sensitive)) {
            return metadata;
        }
        Map<Object, Object> plain = new HashMap<>(properties);
        sensitive.forEach(plain::remove);
        Map<Object, Object> result = new HashMap<>(fields);
        result.put("properties", plain);
        return result;
    }

    private static Object withoutDefaults(Object value) {
        if (value instanceof Map<?, ?> fields) {
            Map<Object, Object> result = new HashMap<>(fields);
            result.replaceAll((name, each) -> withoutDefaults(each));
            result.values().removeIf(SchemaTraits::isDefault);
            return result;
        }
        return value instanceof List<?> list
                ? list.stream().map(SchemaTraits::withoutDefaults).toList()
                : value;
    }

    private static boolean isDefault(Object value) {
        return value == null
                || value.equals(false)
                || value.equals(Map.of())
                || (value instanceof Collection<?> items && items.isEmpty());
    }
}
