package io.kagami.protocol.config;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;

/** Parses the syntax of {@link Properties}, keeps line numbers, and reports the mistakes that the syntax hides. */
public final class PropertiesSyntax {
    /** A value before config providers are resolved, and its {@code file:line}. */
    public record Entry(String value, String where) {}

    private static final Pattern ESCAPE = Pattern.compile("\\\\(.)", Pattern.DOTALL);
    private static final String INTENDED_ESCAPES = "tnrfu\\=:#!\"' \n";
    private static final Pattern KEY_WITHOUT_VALUE =
            Pattern.compile("[a-z]+\\.[a-z0-9.]+|([a-z]+|[\\w>-]+[._][\\w.>-]+)\\s*[=:][\\s\\\\]*");
    private static final Pattern JAAS_STRING = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[\u00a0\u2007\u202f]");
    private static final String CONTINUE =
            "If a value spans several lines, end each but the last with a backslash, with no space after it.";

    /** The name of the file, escaped. */
    final String name;

    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    PropertiesSyntax(String text, String file) {
        name = ConfigText.escape(file);
        ListIterator<String> lines = text.lines().toList().listIterator();
        while (lines.hasNext()) {
            String line = lines.next().stripLeading();
            if (line.isEmpty() || line.startsWith("#") || line.startsWith("!")) {
                continue;
            }
            String where = name + ":" + lines.nextIndex();
            StringBuilder logical = new StringBuilder(line);
            while (continues(line) && lines.hasNext()) {
                line = lines.next();
                logical.append('\n').append(line);
            }
            if (logical.lastIndexOf("-----BEGIN ") > logical.lastIndexOf("-----END ")) {
                errors.add(where + ": the PEM value ends before its END line. " + CONTINUE);
                while (lines.hasNext() && !line.contains("-----END ")) {
                    line = lines.next();
                }
            } else {
                parse(logical.toString(), where);
            }
        }
        entries.forEach(this::checkJaas);
    }

    /** Parses a client or mirror file, which may have librdkafka's syntax for credentials. */
    public static PropertiesSyntax ofClient(String text, String file) {
        List<String> warnings = new ArrayList<>();
        PropertiesSyntax syntax = new PropertiesSyntax(Librdkafka.escapeCredentials(text, file, warnings), file);
        syntax.warnings.addAll(0, warnings);
        return syntax;
    }

    /** Entries that were parsed from another syntax. */
    public static PropertiesSyntax of(Map<String, Entry> entries, String origin) {
        PropertiesSyntax syntax = new PropertiesSyntax("", origin);
        syntax.entries.putAll(entries);
        return syntax;
    }

    /** Empty after a syntax error, when fragments of a secret may look like keys. */
    public Map<String, Entry> validEntries() {
        return errors.isEmpty() ? entries : Map.of();
    }

    Map<String, Entry> entries() {
        return entries;
    }

    List<String> errors() {
        return errors;
    }

    List<String> warnings() {
        return warnings;
    }

    private void parse(String line, String where) {
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(line));
        } catch (IOException | IllegalArgumentException e) {
            errors.add(where + ": malformed \\u sequence; write \\\\ for a literal backslash");
            return;
        }
        for (String key : parsed.stringPropertyNames()) {
            String value = parsed.getProperty(key).strip();
            if (value.isEmpty() && !KEY_WITHOUT_VALUE.matcher(line.strip()).matches()) {
                errors.add(where + ": expected key=value. " + CONTINUE);
                continue;
            }
            checkBackslashes(line, key, value, where);
            Entry earlier = entries.put(key, new Entry(value, where));
            if (earlier != null) {
                warnings.add(where + ": " + ConfigText.key(key) + " is also set at " + earlier.where()
                        + "; the last value is used");
            }
        }
    }

    private void checkBackslashes(String line, String key, String value, String where) {
        ESCAPE.matcher(line)
                .results()
                .map(escape -> escape.group(1))
                .filter(escaped -> !INTENDED_ESCAPES.contains(escaped))
                .findFirst()
                .map(escaped -> ConfigText.hasPublicValue(key)
                        ? " is read as " + ConfigText.escape(value) + "; write \\\\" + ConfigText.escape(escaped)
                                + " to keep the backslash"
                        : " has a backslash that properties syntax drops; write \\\\ to keep it")
                .ifPresent(text -> warnings.add(where + ": " + ConfigText.key(key) + text));
    }

    private void checkJaas(String key, Entry entry) {
        String value = entry.value();
        boolean beginsEntry = value.contains(".") || value.contains(" ");
        boolean mayEndInReference = value.endsWith("}");
        if (!key.endsWith("sasl.jaas.config")) {
            return;
        }
        if (NO_BREAK_SPACE.matcher(JAAS_STRING.matcher(value).replaceAll("")).find()) {
            errors.add(entry.where() + ": " + ConfigText.key(key)
                    + " has a no-break space, as text from a web page does; replace it with a space");
        } else if (beginsEntry && !value.contains(";") && !mayEndInReference) {
            errors.add(entry.where() + ": " + ConfigText.key(key) + " does not end with a semicolon. " + CONTINUE);
        }
    }

    static boolean continues(String line) {
        int end = line.length();
        while (end > 0 && line.charAt(end - 1) == '\\') {
            end--;
        }
        return (line.length() - end) % 2 == 1;
    }
}
