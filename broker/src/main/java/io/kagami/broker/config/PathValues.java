package io.kagami.broker.config;

import io.kagami.protocol.config.ConfigText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Detects shell syntax in the paths of a server file. It is reported, never corrected: the path may hold data. */
public final class PathValues {
    private static final Set<BrokerKey> DATA =
            Set.of(BrokerKey.LOG_DIRS, BrokerKey.LOG_DIR, BrokerKey.METADATA_LOG_DIR);
    private static final Set<BrokerKey> SINGLE = Set.of(BrokerKey.METADATA_LOG_DIR, BrokerKey.MIRROR_KEY_FILE);
    private static final Set<BrokerKey> LISTS = Set.of(
            BrokerKey.LOG_DIRS,
            BrokerKey.LOG_DIR,
            BrokerKey.MIRROR_PATHS,
            BrokerKey.MIRROR_PLUGINS,
            BrokerKey.LOGIN_PLUGINS);
    private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^}]*:[^}]*}");
    private static final Pattern QUOTE = Pattern.compile("^[\"'\u201c\u2018]|[\"'\u201d\u2019]$");
    private static final Pattern COMMENT = Pattern.compile("(^|\\s)#");

    private PathValues() {}

    /**
     * Releases without config providers created a data directory named after the reference itself. While it exists the
     * reference must stay unresolved, or the broker would start empty in another place.
     */
    static boolean namesLiteralDirectory(String key, String value) {
        return DATA.stream()
                .filter(row -> row.key().equals(key))
                .flatMap(row -> paths(row, value).stream())
                .anyMatch(path -> REFERENCE.matcher(path).find() && new File(path).isDirectory());
    }

    /** @throws java.nio.file.InvalidPathException if the file system cannot represent a path */
    static List<String> warnings(BrokerKey key, String value) {
        List<String> warnings = new ArrayList<>();
        for (String path : paths(key, value)) {
            String used = ConfigText.escape(Path.of(path).toAbsolutePath().toString());
            mistake(path)
                    .ifPresent(
                            mistake -> warnings.add(
                                    "uses the path " + used + ", because " + mistake
                                            + ". If that is not intended, stop the broker, move any files to the intended path and set that path"));
        }
        return warnings;
    }

    /** Follows links if both exist. */
    public static boolean isSameDirectory(Path one, Path other) {
        if (one.toAbsolutePath().normalize().equals(other.toAbsolutePath().normalize())) {
            return true;
        }
        try {
            return Files.isSameFile(one, other);
        } catch (IOException e) {
            // One of them does not exist yet, or fails when it is opened.
            return false;
        }
    }

    private static Optional<String> mistake(String path) {
        if (REFERENCE.matcher(path).find()) {
            return Optional.of("a reference is not resolved while a directory with its literal name exists");
        } else if (QUOTE.matcher(path).find()) {
            return Optional.of("quotes are part of the value");
        } else if (path.startsWith("~") || path.startsWith("$")) {
            return Optional.of(path.charAt(0) + " is not expanded as in a shell");
        } else if (COMMENT.matcher(path).find()) {
            return Optional.of("# starts a comment only at the beginning of a line");
        }
        return Optional.empty();
    }

    private static List<String> paths(BrokerKey key, String value) {
        if (LISTS.contains(key)) {
            return ValueRule.split(value);
        }
        return SINGLE.contains(key) ? List.of(value) : List.of();
    }
}
