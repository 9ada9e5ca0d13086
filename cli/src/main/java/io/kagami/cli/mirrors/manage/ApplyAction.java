package io.kagami.cli.mirrors.manage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.StoreUpload;
import io.kagami.cli.manifest.ManifestReader;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.report.SourceReport;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Unanswered;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.config.ClientFile;
import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.config.PropertiesSyntax;
import io.kagami.protocol.config.TextFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors apply}: resolves a manifest, and sends all its mirrors in one request. */
@Command(
        name = "apply",
        customSynopsis = "kagami mirrors apply FILE [OPTIONS]",
        description = {
            "Create and configure mirrors from a YAML file.",
            "Applies all changes or none. It never deletes, truncates or fails over."
        },
        footer = {"  kagami mirrors describe --yaml > mirrors.yaml", "  kagami mirrors apply mirrors.yaml --dry-run"})
public final class ApplyAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = "FILE")
    private Path file;

    @Option(names = "--dry-run", description = "Validate the file and print the diff; change nothing.")
    private boolean dryRun;

    /** By mirror; each knows the lines of its keys. */
    private final Map<String, ClientFile> origins = new HashMap<>();

    public ApplyAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        List<MirrorDefinition> definitions;
        try {
            definitions = read();
        } catch (InvalidConfig e) {
            throw refusal(
                    new ApplyClusterMirrorsResponse(
                            Errors.INVALID_CONFIG.code(), "Nothing was applied.", List.of(), List.of()),
                    e.getMessage().lines().toList());
        }
        try (Wire wire = connect()) {
            ApplyClusterMirrorsResponse response = wire.mirrors(
                    PrivateApi.APPLY_CLUSTER_MIRRORS,
                    new ApplyClusterMirrorsRequest(definitions, dryRun),
                    ApplyClusterMirrorsResponse.class);
            if (response.errorCode() != 0) {
                throw refusal(
                        response,
                        response.mirrors().stream()
                                .flatMap(diff -> origins
                                        .get(diff.mirror())
                                        .locate(diff.errorMessage()
                                                .lines()
                                                .map(Printable::text)
                                                .toList())
                                        .stream())
                                .toList());
            }
            report(wire, response);
            return ExitCode.DONE;
        } catch (Unanswered e) {
            throw new Refused(
                    e.getMessage()
                            + " The file was applied completely or not at all. It is safe to repeat the command.",
                    e);
        }
    }

    private List<MirrorDefinition> read() {
        List<MirrorDefinition> definitions = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (ManifestReader.Mirror mirror : ManifestReader.read(TextFile.read(file), file.toString())) {
            try {
                definitions.add(resolve(mirror));
            } catch (InvalidConfig e) {
                problems.add(e.getMessage());
            }
        }
        requireNone(problems);
        return definitions;
    }

    private MirrorDefinition resolve(ManifestReader.Mirror mirror) {
        ClientFile resolved =
                new ClientFile(PropertiesSyntax.of(mirror.configs(), mirror.where()), Map.of(), mirror.brokerPaths());
        origins.put(mirror.name(), resolved);
        resolved.warnings().forEach(this::warn);
        List<String> problems = new ArrayList<>(resolved.errors());
        Map<String, String> configs = mirror.brokerPaths()
                ? new TreeMap<>(resolved.values())
                : StoreUpload.inline(resolved.values(), problems::add);
        for (String key : mirror.kept()) {
            String translated = configs.put(key, null);
            if (translated != null && !translated.isEmpty()) {
                problems.add(key + " is also set by librdkafka's keys; remove it");
            }
        }
        requireNone(resolved.locate(problems));
        return new MirrorDefinition(mirror.name(), configs);
    }

    private static void requireNone(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new InvalidConfig(String.join("\n", problems));
        }
    }

    private Refused refusal(ApplyClusterMirrorsResponse response, List<String> problems) {
        if (json) {
            printJson(new ApplyView(response, dryRun).json(problems));
        }
        return new Refused(Stream.concat(
                        Stream.of(Wire.sentence(response.errorCode(), response.errorMessage())), problems.stream())
                .collect(Collectors.joining("\n")));
    }

    private void report(Wire wire, ApplyClusterMirrorsResponse response) {
        ApplyView view = new ApplyView(response, dryRun);
        if (json) {
            printJson(view.json(List.of()));
        } else {
            print(view.lines());
        }
        for (MirrorDiff diff : response.mirrors()) {
            // The check of the source repeats the warnings about globs.
            Set<String> warnings = new LinkedHashSet<>(diff.warnings());
            if (!dryRun && !diff.changes().isEmpty()) {
                warnings.addAll(SourceReport.of(wire, diff.mirror(), context()).warnings());
            }
            warnings.forEach(warning -> warn("mirror " + diff.mirror() + ": " + warning));
        }
    }

    private void warn(String warning) {
        screen.printError("Warning: " + Printable.text(warning));
    }
}
