package io.kagami.protocol.config;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** A server, mirror or client properties file, with its config providers resolved in this process. */
public final class PropertiesFile {
    private static final String OVERRIDE = "--override";
    private static final Pattern SHELL_VARIABLE = Pattern.compile("\\$\\{[A-Za-z_]\\w*}");

    private final String name;
    private final Map<String, String> written = new LinkedHashMap<>();
    private final Map<String, String> origins = new HashMap<>();
    private final Map<String, String> values = new LinkedHashMap<>();
    private final Set<String> overridden;
    private final List<String> warnings;
    private final List<String> errors;

    private PropertiesFile(
            PropertiesSyntax syntax,
            Map<String, String> overrides,
            UnaryOperator<String> originOf,
            BiPredicate<String, String> literal) {
        name = syntax.name;
        warnings = new ArrayList<>(syntax.warnings());
        syntax.entries().forEach((key, entry) -> {
            written.put(key, entry.value());
            origins.put(key, entry.where());
        });
        written.putAll(overrides);
        overridden = Set.copyOf(overrides.keySet());
        overrides.keySet().forEach(key -> origins.put(key, originOf.apply(key)));

        errors = new ArrayList<>(syntax.errors());
        ConfigProviders providers = new ConfigProviders(written);
        written.forEach((key, value) -> {
            String subject = (name.isEmpty() ? "" : where(key) + ": ") + ConfigText.key(key) + ": ";
            if (literal.test(key, value)) {
                values.put(key, value);
            } else if (!ConfigProviders.isDeclaration(key)) {
                int errorsBefore = errors.size();
                String resolved = providers.resolve(value, error -> errors.add(subject + error));
                if (errors.size() == errorsBefore) {
                    values.put(key, resolved.strip());
                }
                if (SHELL_VARIABLE.matcher(value).find()) {
                    warnings.add(subject + "${NAME} is taken literally; write ${env:NAME} for an environment variable");
                }
            }
        });
        // After a syntax error, fragments of a secret may look like keys, so callers must not report them.
        if (!syntax.errors().isEmpty()) {
            requireValid();
        }
    }

    private PropertiesFile requireValid() {
        if (!errors.isEmpty()) {
            throw new InvalidConfig(String.join("\n", errors));
        }
        return this;
    }

    /** @throws InvalidConfig with every problem of the file */
    public static PropertiesFile read(Path file) {
        return read(file, Map.of(), (key, value) -> false);
    }

    /**
     * @param overrides values of {@code --override}, which replace those of the file and may use its providers
     * @param literal selects, by key and value, the entries whose references are not resolved
     * @throws InvalidConfig with every problem of the file
     */
    public static PropertiesFile read(Path file, Map<String, String> overrides, BiPredicate<String, String> literal) {
        return readResolvable(file, overrides, key -> OVERRIDE, literal).requireValid();
    }

    /**
     * Like {@link #read(Path, Map, BiPredicate)}, but omits keys with unresolved references from {@link #values}. The caller must report
     * {@link #unresolved} together with its own errors.
     *
     * @param originOf where the override of a key comes from
     */
    public static PropertiesFile readResolvable(
            Path file,
            Map<String, String> overrides,
            UnaryOperator<String> originOf,
            BiPredicate<String, String> literal) {
        return new PropertiesFile(
                new PropertiesSyntax(TextFile.read(file), file.toString()), overrides, originOf, literal);
    }

    /**
     * Reads selected keys of another program's file as leniently as {@link Properties} does. Other entries are neither checked nor resolved.
     *
     * @throws InvalidConfig if the file cannot be read or a selected value cannot be resolved
     */
    public static Map<String, String> readSelected(Path file, Predicate<String> selected) {
        String text = TextFile.read(file);
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
        } catch (IOException | IllegalArgumentException e) {
            throw new InvalidConfig(ConfigText.escape(file.toString()) + ": " + e.getMessage(), e);
        }
        Map<String, String> configs = new HashMap<>();
        for (String key : properties.stringPropertyNames()) {
            if (selected.test(key) || ConfigProviders.isDeclaration(key)) {
                configs.put(key, properties.getProperty(key).strip());
            }
        }
        return resolve(configs);
    }

    /** Reads text as if it were the file {@code name}. */
    public static PropertiesFile parse(String text, String name) {
        return of(new PropertiesSyntax(text, name));
    }

    static PropertiesFile of(PropertiesSyntax syntax) {
        return new PropertiesFile(syntax, Map.of(), key -> OVERRIDE, (key, value) -> false).requireValid();
    }

    /**
     * Treats values from the command line as {@link #values} treats those of a file. Null values are kept.
     *
     * @throws InvalidConfig with every unresolved reference
     */
    public static Map<String, String> resolve(Map<String, String> configs) {
        return new PropertiesFile(new PropertiesSyntax("", ""), configs, key -> OVERRIDE, (key, value) -> value == null)
                .requireValid()
                .values();
    }

    /** Stripped and resolved values in file order, without the {@code config.providers} keys. Unmodifiable. */
    public Map<String, String> values() {
        return Collections.unmodifiableMap(values);
    }

    /** The value before its references were resolved, or null if the key is not set. */
    public String written(String key) {
        return written.get(key);
    }

    /** Empty unless a config provider has supplied the value. */
    public Optional<Reference> reference(String key) {
        if (written.get(key).strip().equals(values.get(key).strip())) {
            return Optional.empty();
        }
        Map<String, String> configs = new HashMap<>(written);
        configs.keySet().removeIf(other -> !other.equals(key) && !ConfigProviders.isDeclaration(other));
        return Optional.of(new Reference(key, configs));
    }

    /** Resolves a value again at each call, which may read files and throw {@link InvalidConfig}. */
    public record Reference(String key, Map<String, String> configs) implements Supplier<String> {
        @Override
        public String get() {
            return resolve(configs).get(key);
        }

        @Override
        public String toString() {
            return key;
        }
    }

    public boolean isOverridden(String key) {
        return overridden.contains(key);
    }

    /** {@code file:line}, or only the file if the key is not set. */
    public String where(String key) {
        return origins.getOrDefault(key, name);
    }

    /** Each begins with its {@code file:line}. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** One error per unresolved reference. Empty unless the file came from {@link #readResolvable}. */
    public List<String> unresolved() {
        return List.copyOf(errors);
    }
}
