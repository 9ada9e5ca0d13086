package io.kagami.cli.users;

import io.kagami.cli.file.FileReason;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.config.TextFile;
import io.kagami.protocol.security.ScramCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;

/**
 * A text file with credentials.
 *
 * @param modifiedMs the time of reading, for a pipe
 */
record InputFile(String name, String text, long modifiedMs) {
    private static final int BYTES_MAX = 48 << 20;

    static InputFile read(Path file) {
        String name = Printable.text(file.toString());
        try {
            long modifiedMs = Files.isRegularFile(file)
                    ? Files.getLastModifiedTime(file).toMillis()
                    : InstantSource.system().millis();
            InputFile input = new InputFile(name, TextFile.read(file, name, BYTES_MAX), modifiedMs);
            if (input.text().isBlank()) {
                throw input.refused("is empty. Check the command that has produced it.");
            }
            return input;
        } catch (IOException e) {
            throw new Refused(name + " cannot be read: " + FileReason.of(e), e);
        }
    }

    /** @param predicate continues a sentence that begins with the file's name */
    Refused refused(String predicate) {
        return new Refused(name + " " + predicate + " Nothing was changed.");
    }

    /** For a format without an end mark, in which a truncated value can look valid. */
    void requireLastLineBreak() {
        if (!text.substring(Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1)
                .isBlank()) {
            throw refused("ends within a line, so it may be truncated. Export it again, or add the final line break.");
        }
    }

    /** @param where such as " in line 3", or empty for the whole file */
    Object json(String json, String where) {
        try {
            return JsonText.read(json);
        } catch (IllegalArgumentException quotesTheText) {
            throw refused("has truncated or invalid JSON" + where + ", or more than one JSON value. Export it again.");
        }
    }

    /** Follows the keys through nested maps. Returns null if one is absent. */
    static Object at(Object tree, String... keys) {
        Object value = tree;
        for (String key : keys) {
            value = value instanceof Map<?, ?> map ? map.get(key) : null;
        }
        return value;
    }

    /** Empty unless the keys lead to a string or an integer. */
    static String textAt(Object tree, String... keys) {
        Object value = at(tree, keys);
        return value instanceof String || value instanceof Long ? value.toString() : "";
    }

    /** The SCRAM entries of a map of configs. */
    static Map<String, String> credentialsIn(Map<?, ?> configs) {
        Map<String, String> credentials = new TreeMap<>();
        configs.forEach((key, value) -> {
            if (ScramCredentials.isScram(key.toString())) {
                credentials.put(key.toString(), String.valueOf(value));
            }
        });
        return credentials;
    }

    @Override
    public String toString() {
        return name;
    }
}
