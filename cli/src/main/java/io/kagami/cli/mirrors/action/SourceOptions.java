package io.kagami.cli.mirrors.action;

import io.kagami.cli.file.MirrorFile;
import io.kagami.cli.view.Screen;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options that define a new mirror. */
public final class SourceOptions {
    private static final String BOOTSTRAP = "bootstrap.servers";
    private static final String START_POSITION = "topics.start.position";

    @Option(names = "--source", paramLabel = "HOST:PORT", description = "Bootstrap servers of the source cluster.")
    private String source;

    @Option(
            names = "--mirror-config",
            paramLabel = "FILE",
            description = "Mirror configs and the source's client properties.")
    private Path mirrorConfig;

    @Option(names = "--broker-paths", description = "Read trust and key stores on the broker, not locally.")
    private boolean brokerPaths;

    @Option(
            names = "--start-position",
            paramLabel = "FROM",
            description = "Where new topics begin: earliest (default), latest, or a time such as 2025-01-31T08:00:00Z.")
    private String startPosition;

    public boolean definesMirror() {
        return mirrorConfig != null || source != null;
    }

    public MirrorFile read(MirrorAction action, String mirror) {
        action.require(definesMirror() || !brokerPaths, "--broker-paths requires --source or --mirror-config");
        action.require(
                definesMirror() || startPosition == null,
                "--start-position requires --source or --mirror-config; for an existing mirror, set " + START_POSITION
                        + " with kagami configs");
        Screen screen = action.screen;
        return MirrorFile.readNew(mirrorConfig, mirror, brokerPaths, screen, action.json ? screen.err() : screen.out());
    }

    /** The file's configs together with those that the options set. */
    public Map<String, String> configs(MirrorAction action, MirrorFile file) {
        action.require(
                source == null || !file.has(BOOTSTRAP),
                "--source and " + BOOTSTRAP + " in --mirror-config " + mirrorConfig
                        + " both specify the source; use only one");
        action.require(
                startPosition == null || !file.has(START_POSITION),
                "--start-position and " + START_POSITION + " in --mirror-config " + mirrorConfig
                        + " both specify the start position; use only one");
        if (source == null && !file.has(BOOTSTRAP)) {
            // The broker refuses it, and names all other problems of the file as well.
            action.screen
                    .err()
                    .println("kagami: " + mirrorConfig + " does not specify the source: set " + BOOTSTRAP
                            + " or use --source");
        }
        Map<String, String> configs = file.configs();
        if (source != null) {
            configs.put(BOOTSTRAP, source);
        }
        if (startPosition != null) {
            configs.put(START_POSITION, startPosition);
        }
        return configs;
    }
}
