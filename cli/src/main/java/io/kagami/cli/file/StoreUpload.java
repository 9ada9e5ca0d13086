package io.kagami.cli.file;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.security.SecurityKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Embeds the operator's key store and trust store in a mirror configuration, so that the broker does not need the files. */
public final class StoreUpload {
    public static final String OPTION_HELP =
            "read the trust store and key store on the broker, from a directory that is listed in"
                    + " mirror.allowed.paths. By default, local files are uploaded.";

    private StoreUpload() {}

    /** A copy in which each store location is replaced by the content of its file. */
    public static Map<String, String> inline(Map<String, String> configs) {
        return inline(configs, problem -> {
            throw new Refused(problem);
        });
    }

    /** @param problems receives an error for each store that cannot be read */
    public static Map<String, String> inline(Map<String, String> configs, Consumer<String> problems) {
        Map<String, String> embedded = new TreeMap<>(configs);
        for (String key : SecurityKeys.STORE_LOCATIONS) {
            String location = configs.getOrDefault(key, "");
            if (!location.isBlank() && !location.startsWith(SecurityKeys.EMBEDDED)) {
                try {
                    embedded.put(key, content(key, location));
                } catch (Refused e) {
                    problems.accept(e.getMessage());
                }
            }
        }
        return embedded;
    }

    private static String content(String key, String location) {
        try (InputStream in = Files.newInputStream(Path.of(location))) {
            byte[] content = in.readNBytes(SecurityKeys.STORE_BYTES_MAX + 1);
            if (content.length > SecurityKeys.STORE_BYTES_MAX) {
                throw new Refused(key + ": " + Printable.of(location)
                        + " is larger than 1 MiB; check that it is a key store or trust store");
            }
            return SecurityKeys.EMBEDDED + Base64.getEncoder().encodeToString(content);
        } catch (IOException e) {
            throw new Refused(
                    key + ": cannot read " + Printable.of(location) + ": " + FileReason.of(e)
                            + "; if the file is on the broker, add --broker-paths, or brokerPaths: true in YAML",
                    e);
        } catch (InvalidPathException e) {
            throw new Refused(key + " is not a path: " + e.getReason(), e);
        }
    }
}
