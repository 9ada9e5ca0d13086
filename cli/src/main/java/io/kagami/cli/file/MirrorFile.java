package io.kagami.cli.file;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.config.ClientFile;
import io.kagami.protocol.config.KeyReview;
import io.kagami.protocol.config.MirrorMakerFile;
import io.kagami.protocol.config.PropertiesSyntax;
import io.kagami.protocol.config.TextFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/** The configs that a command sends for a mirror. Errors about them are reported with their lines, whether the CLI or the broker finds them. */
public final class MirrorFile {
    private final ClientFile file;
    private final boolean brokerPaths;

    private MirrorFile(PropertiesSyntax syntax, Map<String, String> options, boolean brokerPaths, Screen screen) {
        file = new ClientFile(syntax, options, brokerPaths);
        file.warnings().forEach(warning -> screen.printError("Warning: " + warning));
        this.brokerPaths = brokerPaths;
    }

    /**
     * @param path null if there is no file
     * @param options the pairs of {@code --add-config}
     */
    public static MirrorFile read(Path path, Map<String, String> options, boolean brokerPaths, Screen screen) {
        String text = path == null ? "" : TextFile.read(path);
        return new MirrorFile(
                PropertiesSyntax.ofClient(text, Objects.toString(path, "")), options, brokerPaths, screen);
    }

    /**
     * Reads the file of a new mirror. A MirrorMaker 2 file is refused.
     *
     * @param path null if there is no file
     * @param equivalent receives the mirror file that corresponds to a MirrorMaker 2 file
     */
    public static MirrorFile readNew(
            Path path, String mirror, boolean brokerPaths, Screen screen, PrintWriter equivalent) {
        if (path == null) {
            return read(null, Map.of(), brokerPaths, screen);
        }
        String text = TextFile.read(path);
        if (text.stripLeading().startsWith("{")) {
            MirrorMakerFile.of(path, ConnectorJson.settings(text, path), mirror)
                    .ifPresent(file -> refuse(file, equivalent));
            throw new Refused(path + " is JSON, but not a MirrorMaker 2 connector; write a properties file");
        }
        PropertiesSyntax syntax = PropertiesSyntax.ofClient(text, path.toString());
        MirrorMakerFile.of(path, syntax.validEntries(), mirror).ifPresent(file -> refuse(file, equivalent));
        return new MirrorFile(syntax, Map.of(), brokerPaths, screen);
    }

    private static void refuse(MirrorMakerFile file, PrintWriter equivalent) {
        file.mirrorFile().forEach(equivalent::println);
        List<String> problems = new ArrayList<>(file.errors());
        problems.add("The equivalent mirror file was printed. Save and review it, and pass it with --mirror-config.");
        throw new Invalid(problems);
    }

    public boolean has(String key) {
        return file.values().containsKey(key);
    }

    /** The values with their stores, unless those are on the broker. The map is the caller's. */
    public Map<String, String> configs() {
        List<String> problems = new ArrayList<>(file.errors());
        Map<String, String> configs =
                brokerPaths ? new TreeMap<>(file.values()) : StoreUpload.inline(file.values(), problems::add);
        if (!problems.isEmpty()) {
            // The broker will not see this file, and a mistyped key may be the cause.
            problems.addAll(KeyReview.ofSecurityKeys(configs).errors());
            throw new Invalid(file.locate(problems));
        }
        return configs;
    }

    /** Throws if the broker has refused the configs. Its message has one problem per line. */
    public void check(short errorCode, String errorMessage) {
        if (errorCode == Errors.INVALID_CONFIG.code() && errorMessage != null) {
            throw new Invalid(file.locate(errorMessage.lines().toList()));
        }
    }

    /** The configs were refused, and nothing was stored. */
    public static final class Invalid extends Refused {
        private static final long serialVersionUID = 1L;

        private final String problems;

        private Invalid(List<String> problems) {
            super("The mirror configuration is invalid (" + Wire.errorName(Errors.INVALID_CONFIG.code()) + "):\n"
                    + String.join("\n", problems));
            this.problems = String.join("\n", problems);
        }

        public String problems() {
            return problems;
        }
    }
}
