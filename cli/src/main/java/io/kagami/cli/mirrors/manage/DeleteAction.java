package io.kagami.cli.mirrors.manage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors delete}: removes a mirror and keeps its topics. */
@Command(
        name = "delete",
        customSynopsis = "kagami mirrors delete NAME [OPTIONS]",
        description = {
            "Delete a mirror whose topics are all stopped.",
            "No topic may be pushed. The topics, their records and their failover reports are kept."
        },
        footer = {"  kagami mirrors delete prod"})
public final class DeleteAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Option(names = "--dry-run", description = "Preview the result and change nothing.")
    private boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    public DeleteAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        MirrorResult result = MirrorResult.ofMirror(this, mirror, dryRun);
        try (Wire wire = connect()) {
            if (dryRun) {
                return result.print(forecast(wire), "Deleted");
            }
            if (confirmation.isNeeded(this)) {
                MirrorResponse preview = forecast(wire);
                if (preview.errorCode() != 0) {
                    return result.print(preview, "Deleted");
                }
                result.printPreview(preview);
                Confirmation.ask(
                        screen,
                        "The mirror's configs and credentials are deleted.",
                        "Delete mirror " + mirror + " on " + target() + "?");
            }
            return result.print(
                    change(wire, PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror)), "Deleted");
        }
    }

    private MirrorResponse forecast(Wire wire) {
        MirrorDescription described = wire.describeMirrors(List.of(mirror)).get(0);
        if (!described.pushes().isEmpty()) {
            return notEmpty(
                    "end the push of these topics first, using the mirrors push command with --off",
                    described.pushes().stream()
                            .map(MirrorTopicDescription::topic)
                            .toList());
        }
        List<String> active = new ArrayList<>();
        List<TopicResult> kept = new ArrayList<>();
        for (TopicSummary topic : TopicSummary.mirrored(described)) {
            if (topic.role() == TopicSummary.Role.STOPPED && topic.isStopped()) {
                kept.add(new TopicResult(
                        topic.name(), (short) 0, "would be kept, with its records and its failover report"));
            } else {
                active.add(topic.name());
            }
        }
        List<Notice> suspended = Stream.ofNullable(described.health())
                .flatMap(health -> health.held().stream())
                .filter(note -> note.is(StatusCode.POLICY_SUSPENDED))
                .toList();
        List<String> warnings = suspended.stream().map(Notice::text).toList();
        return active.isEmpty()
                ? new MirrorResponse((short) 0, null, kept, warnings, null, suspended)
                : notEmpty("stop these topics first", active);
    }

    private MirrorResponse notEmpty(String remedy, List<String> topics) {
        return new MirrorResponse(
                MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code(),
                "cannot be deleted; " + remedy + ": "
                        + (hasFixedLayout() || json ? String.join(", ", topics) : TopicNotes.names(topics)),
                List.of(),
                List.of());
    }
}
