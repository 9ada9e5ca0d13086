package io.kagami.cli;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.config.ClientFile;
import io.kagami.protocol.config.MirrorMakerFile;
import io.kagami.protocol.config.TextFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/** The configs that a command sends for a mirror. Errors about them are reported with their lines, whether the CLI or the broker finds them. */
final class MirrorFile {
    private final ClientFile file;
    private final boolean brokerPaths;

    private MirrorFile(ClientFile file, boolean brokerPaths) {
        this.file = file;
        this.brokerPaths = brokerPaths;
    }

    /**
     * @param path null if there is no file
     * @param options the pairs of {@code --add-config}
     */
    static MirrorFile read(Path path, Map<String, String> options, boolean brokerPaths, Screen screen) {
        return parse(path == null ? "" : TextFile.read(path), path, options, brokerPaths, screen);
    }

    /**
     * Reads the file of a new mirror. A MirrorMaker 2 file is refused.
     *
     * @param path null if there is no file
     * @param equivalent receives the mirror file that corresponds to a MirrorMaker 2 file
     */
    static MirrorFile readNew(Path path, String mirror, boolean brokerPaths, Screen screen, PrintWriter equivalent) {
        if (path == null) {
            return parse("", null, Map.of(), brokerPaths, screen);
        }
        String text = TextFile.read(path);
        boolean json = text.stripLeading().startsWith("{");
        Optional<MirrorMakerFile> mirrorMaker = MirrorMakerFile.of(
                path, json ? ConnectorJson.settings(text, path) : MirrorMakerFile.settings(text, path), mirror);
        if (mirrorMaker.isPresent()) {
            mirrorMaker.get().mirrorFile().forEach(equivalent::println);
            List<String> problems = new ArrayList<>(mirrorMaker.get().errors());
            problems.add(
                    "The equivalent mirror file was printed. Save and review it, and pass it with --mirror-config.");
            throw new Invalid(problems);
        }
        if (json) {
            throw new Refused(path + " is JSON, but not a MirrorMaker 2 connector; write a properties file");
        }
        return parse(text, path, Map.of(), brokerPaths, screen);
    }

    private static MirrorFile parse(
            String text, Path path, Map<String, String> options, boolean brokerPaths, Screen screen) {
        ClientFile file = new ClientFile(text, path == null ? "" : path.toString(), options, brokerPaths);
        file.warnings().forEach(warning -> screen.err().println("Warning: " + warning));
        return new MirrorFile(file, brokerPaths);
    }

    boolean isEmpty() {
        return file.values().isEmpty() && file.errors().isEmpty();
    }

    boolean has(String key) {
        return file.values().containsKey(key);
    }

    /** The values with their stores, unless those are on the broker. The map is the caller's. */
    Map<String, String> configs() {
        List<String> problems = new ArrayList<>(file.errors());
        Map<String, String> configs =
                brokerPaths ? new TreeMap<>(file.values()) : StoreUpload.inline(file.values(), problems::add);
        if (!problems.isEmpty()) {
            throw new Invalid(file.locate(problems));
        }
        return configs;
    }

    /** Throws if the broker has refused the configs. Its message has one problem per line. */
    void check(short errorCode, String errorMessage) {
        if (errorCode == Errors.INVALID_CONFIG.code() && errorMessage != null) {
            throw new Invalid(file.locate(errorMessage.lines().toList()));
        }
    }

    /** The configs were refused, and nothing was stored. */
    static final class Invalid extends Refused {
        private static final long serialVersionUID = 1L;

        private final String problems;

        private Invalid(List<String> problems) {
            super("The mirror configuration is invalid (" + Wire.errorName(Errors.INVALID_CONFIG.code()) + "):\n"
                    + String.join("\n", problems));
            this.problems = String.join("\n", problems);
        }

        String problems() {
            return problems;
        }
    }
}
