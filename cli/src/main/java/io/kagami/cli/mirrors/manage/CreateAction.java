package io.kagami.cli.mirrors.manage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.MirrorFile;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.SourceOptions;
import io.kagami.cli.mirrors.report.SourceReport;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors create}: the source may be down, so connection faults are warnings. */
@Command(
        name = "create",
        customSynopsis = "kagami mirrors create NAME [OPTIONS]",
        description = {
            "Create a mirror of a source cluster.",
            "Topics that match the config topics.include start automatically. Start others with 'kagami mirrors start'."
        },
        footer = {
            "  kagami mirrors create prod --source kafka1:9092",
            "  kagami mirrors create prod --mirror-config prod.properties"
        })
public final class CreateAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private SourceOptions source;

    public CreateAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        require(source.definesMirror(), "the source is missing: specify --source HOST:PORT or --mirror-config FILE");
        MirrorResult output = MirrorResult.ofMirror(this, mirror, false);
        try {
            create(source.read(this, mirror), output);
            return ExitCode.DONE;
        } catch (MirrorFile.Invalid e) {
            if (json) {
                printJson(output.resultJson(
                        new MirrorResponse(Errors.INVALID_CONFIG.code(), e.problems(), List.of(), List.of()), false));
            }
            throw e;
        }
    }

    private void create(MirrorFile file, MirrorResult output) {
        Map<String, String> configs = source.configs(this, file);
        try (Wire wire = connect()) {
            MirrorResponse response =
                    change(wire, PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(mirror, configs));
            file.check(response.errorCode(), response.errorMessage());
            if (response.errorCode() != 0 || !json) {
                output.print(response, "Created");
            }
            SourceReport report = SourceReport.of(wire, mirror, context());
            if (json) {
                printJson(new CreatedJson(
                        output.resultJson(response, true, report.warningsAfter(response.warnings())), report.json()));
            }
            report.print(screen, json);
        }
        if (!json && !hasFixedLayout()) {
            print(nextStep(configs));
        }
    }

    private List<String> nextStep(Map<String, String> configs) {
        return configs.getOrDefault("topics.include", "").isBlank()
                ? List.of(
                        "Nothing is mirrored yet. To start:",
                        "  " + suggest(CommandText.of("mirrors start {mirror} --topics all", mirror)))
                : List.of(
                        "Topics that match topics.include start automatically. To follow them:",
                        "  " + suggest(CommandText.of("mirrors describe {mirror} --watch", mirror)));
    }

    private record CreatedJson(
            @Inline MirrorResult.ResultJson result, @Inline SourceReport.SourceJson source) {}
}
