package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.MirrorFile;
import io.kagami.cli.file.StoreUpload;
import io.kagami.cli.mirrors.report.SourceReport;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.config.PropertiesFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code kagami configs}: shows and changes settings of topics, brokers and mirrors while they run, with the options of Kafka's own tool. */
abstract class ConfigsCommand extends AdminCommand {
    @Command(
            name = "configs",
            description =
                    "Describe or alter the configs of a topic, broker or mirror. Changes take effect without a restart.",
            customSynopsis = "kagami configs [COMMAND | ACTION] [OPTIONS]",
            footer = {
                "  kagami configs describe --topic orders --all",
                "  kagami configs alter --topic orders --add-config retention.ms=604800000",
                "  kagami configs describe --entity-type cluster-mirrors --entity-name prod"
            })
    static final class Flags extends ConfigsCommand {
        @ArgGroup(heading = "%nActions:%n")
        private Action action = new Action();

        Flags(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean altering() {
            require(action.describe || action.alter, "Missing command: describe or alter.");
            return action.alter;
        }
    }

    private static final class Action {
        @Option(names = "--describe", description = "The flag form of describe.")
        boolean describe;

        @Option(names = "--alter", description = "The flag form of alter.")
        boolean alter;
    }

    @Command(
            name = "describe",
            description = "Show the configs that are set dynamically.",
            footer = "  kagami configs describe --topic orders --all")
    static final class Describe extends ConfigsCommand {
        Describe(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean altering() {
            return false;
        }
    }

    @Command(
            name = "alter",
            description = "Set or delete configs.",
            footer = "  kagami configs alter --topic orders --add-config retention.ms=604800000")
    static final class Alter extends ConfigsCommand {
        Alter(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean altering() {
            return true;
        }
    }

    /** What has settings; the names are those of Kafka's tool. */
    private enum Entity {
        TOPICS("topics", "topic", (byte) 2),
        BROKERS("brokers", "broker", (byte) 4),
        MIRRORS("cluster-mirrors", "mirror", MirrorResource.TYPE);

        private final String plural;
        private final String one;
        private final byte type;

        Entity(String plural, String one, byte type) {
            this.plural = plural;
            this.one = one;
            this.type = type;
        }

        @Override
        public String toString() {
            return plural;
        }
    }

    @Option(names = "--entity-type", paramLabel = "TYPE", description = "One of: ${COMPLETION-CANDIDATES}.")
    private Entity entity;

    @Option(names = "--entity-name", paramLabel = "NAME", description = "Topic name, mirror name or broker id.")
    private String name;

    @Option(names = "--topic", paramLabel = "NAME", description = "Short for --entity-type topics --entity-name NAME.")
    private String topic;

    @Option(names = "--entity-default", description = "With brokers: the cluster-wide default config.")
    private boolean ofAll;

    @Option(
            names = "--add-config",
            paramLabel = "KEY=VALUE,...",
            description = "With alter: configs to set. Put a value that contains commas in brackets: k=[a,b].")
    private String add;

    @Option(
            names = "--add-config-file",
            paramLabel = "FILE",
            description = "With alter: a properties file of configs to set.")
    private Path addFile;

    @Option(names = "--broker-paths", description = "With alter of a mirror: " + StoreUpload.OPTION_HELP)
    private boolean brokerPaths;

    @Option(
            names = "--delete-config",
            paramLabel = "KEY",
            split = ",",
            description = "With alter: configs to reset to their defaults.")
    private List<String> delete = new ArrayList<>();

    @Option(names = "--all", description = "With describe: include static and default configs.")
    private boolean all;

    /** Null unless the entity is a mirror. */
    private MirrorFile mirrorFile;

    ConfigsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    abstract boolean altering();

    @Override
    final int run() {
        boolean altering = altering();
        if (topic != null) {
            require(entity == null && name == null, "--topic replaces --entity-type and --entity-name");
            entity = Entity.TOPICS;
            name = topic;
        }
        require(entity != null, "--entity-type is missing: topics, brokers or cluster-mirrors");
        require(!brokerPaths || (altering && entity == Entity.MIRRORS), "--broker-paths requires alter of a mirror");
        require(name != null || ofAll, "--entity-name is missing: specify the " + entity.one);
        require(name == null || !ofAll, "--entity-name and --entity-default cannot be used together");
        require(!ofAll || entity == Entity.BROKERS, "--entity-default requires --entity-type brokers");
        boolean changes = add != null || addFile != null || !delete.isEmpty();
        require(!altering || changes, "alter requires --add-config, --add-config-file or --delete-config");
        require(altering || !changes, "--add-config, --add-config-file and --delete-config require alter");
        require(!altering || !all, "--all requires describe");
        Map<String, String> pairs = pairs(add == null ? "" : add);
        mirrorFile = entity == Entity.MIRRORS ? MirrorFile.read(addFile, pairs, brokerPaths, screen) : null;
        Map<String, String> wanted = mirrorFile != null ? mirrorFile.configs() : fileWith(pairs);
        try (Wire wire = connection.connect(clusters)) {
            return altering ? alter(wire, wanted) : describe(wire);
        }
    }

    private Map<String, String> fileWith(Map<String, String> pairs) {
        Map<String, String> configs = new TreeMap<>();
        if (addFile != null) {
            PropertiesFile file = PropertiesFile.read(addFile);
            file.warnings().forEach(warning -> screen.err().println("Warning: " + warning));
            configs.putAll(file.values());
        }
        configs.putAll(pairs);
        return configs;
    }

    private void checkAltered(Wire wire, short errorCode, String errorMessage) {
        if (mirrorFile != null) {
            mirrorFile.check(errorCode, errorMessage);
        }
        wire.check(errorCode, errorMessage, "Cannot alter " + named());
    }

    private Map<String, String> pairs(String text) {
        try {
            return PropertiesFile.resolve(ConfigPairs.parse(text));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--add-config: " + e.getMessage(), e);
        }
    }

    private String resource() {
        return ofAll ? "" : name;
    }

    private String named() {
        return ofAll ? "all brokers" : entity.one + " " + name;
    }

    /** A broker's own settings are known to that broker alone. */
    private <T> T ask(Wire wire, Call<T> call) {
        if (entity == Entity.BROKERS && !ofAll && name.matches("\\d{1,9}")) {
            int id = Integer.parseInt(name);
            if (wire.metadata(List.of()).node(id).isPresent()) {
                return wire.call(id, call);
            }
        }
        return wire.callAny(call);
    }

    private int describe(Wire wire) {
        Result<List<ConfigEntry>> result = ask(wire, ConfigCalls.describe(entity.type, List.of(resource()), null))
                .get(resource());
        List<ConfigEntry> shown = wire.value(result, "Cannot describe " + named()).stream()
                .filter(each -> all || setHere(each.source()))
                .sorted(Comparator.comparing(ConfigEntry::name))
                .toList();
        if (json) {
            screen.out()
                    .println(Json.write(
                            shown.stream().map(ConfigsCommand::jsonOf).toList()));
        } else if (shown.isEmpty()) {
            screen.err().println("No dynamic configs are set for " + named() + "; --all shows the defaults.");
        } else {
            Table table = new Table("KEY", "VALUE", "FROM");
            shown.forEach(each -> table.row(each.name(), value(each), from(each.source())));
            table.lines().forEach(screen.out()::println);
        }
        return ExitCode.DONE;
    }

    private static ConfigJson jsonOf(ConfigEntry config) {
        return new ConfigJson(config.name(), config.value(), from(config.source()), config.readOnly());
    }

    private record AlteredJson(
            String entityType,
            String entityName,
            boolean ok,
            List<String> warnings,
            @Inline SourceReport.SourceJson source) {}

    private record ConfigJson(String key, String value, String from, boolean readOnly) {}

    private static String value(ConfigEntry config) {
        return config.sensitive() ? "(hidden)" : config.value() == null ? "" : config.value();
    }

    /** By Kafka's number for who has set a value. */
    private static String from(byte source) {
        return switch (source) {
            case 1 -> "topic";
            case 2 -> "broker";
            case 3 -> "all brokers";
            case 4 -> "file";
            case 5 -> "default";
            case MirrorResource.SOURCE -> "mirror";
            default -> "source " + source;
        };
    }

    private static boolean setHere(byte source) {
        return source != 4 && source != 5;
    }

    private int alter(Wire wire, Map<String, String> wanted) {
        boolean tooLong = wanted.values().stream()
                .anyMatch(value -> value.getBytes(StandardCharsets.UTF_8).length > Short.MAX_VALUE);
        String message = entity == Entity.MIRRORS && tooLong ? alterMirror(wire, wanted) : alterConfigs(wire, wanted);
        List<String> notes = message == null ? List.of() : message.lines().toList();
        if (!json) {
            screen.out().println("Completed updating config for " + named() + ".");
            notes.forEach(note -> screen.out().println("  " + Printable.text(note)));
        }
        AlteredJson result = new AlteredJson(entity.plural, name, true, notes, null);
        if (entity == Entity.MIRRORS) {
            SourceReport report = SourceReport.of(wire, name, connection.context());
            result = new AlteredJson(entity.plural, name, true, report.warningsAfter(notes), report.json());
            report.print(screen, json);
        }
        if (json) {
            screen.out().println(Json.write(result));
        }
        return ExitCode.DONE;
    }

    /** For values that Kafka's request cannot carry, such as a large trust store. Returns the broker's note, or null. */
    private String alterMirror(Wire wire, Map<String, String> wanted) {
        Map<String, String> changes = new TreeMap<>(wanted);
        delete.forEach(key -> changes.put(key, null));
        MirrorResponse response = wire.mirrors(
                PrivateApi.ALTER_CLUSTER_MIRROR, new AlterClusterMirrorRequest(name, changes), MirrorResponse.class);
        checkAltered(wire, response.errorCode(), response.errorMessage());
        return response.errorMessage();
    }

    /** Returns the broker's note, or null. */
    private String alterConfigs(Wire wire, Map<String, String> wanted) {
        Result<Void> result = ask(wire, ConfigCalls.alter(entity.type, resource(), wanted, delete, false));
        checkAltered(wire, result.errorCode(), result.message());
        return result.message();
    }
}
