package io.kagami.cli.mirrors.kept;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.mirrors.action.OperationWait;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.MirrorOperation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors accept}. It sends the IDs of the items that it has listed, so a later mistake is not accepted with them. */
@Command(
        name = "accept",
        customSynopsis = "kagami mirrors accept [NAME] --topics TOPICS [OPTIONS]",
        description = {
            "Finish an intended change, and delete the records kept for it.",
            "'kagami mirrors kept' lists them. Without NAME, delete the kept",
            "records that belong to no mirror."
        },
        footer = {
            "  kagami mirrors accept prod --topics orders --dry-run",
            "  kagami mirrors accept prod --topics orders --cause UNDONE"
        })
public final class AcceptAction extends MirrorAction {
    @Parameters(index = "0", arity = "0..1", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(
            names = "--cause",
            paramLabel = "CAUSE",
            split = ",",
            description = "Accept only the rows with these causes, such as UNDONE.")
    private List<KeptItem.Cause> causes;

    @Option(names = "--dry-run", description = "Preview the result and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = Confirmation.REQUIRED_YES)
    private boolean yes;

    public AcceptAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        selection.requireTopics();
        KeptList list;
        try (Wire wire = connect(Confirmation.PREVIEW_TIME)) {
            list = KeptList.read(wire, Objects.requireNonNullElse(mirror, ""), selection);
        }
        list.warnings().forEach(this::printNote);
        return accept(causes == null ? list : list.only(causes));
    }

    private int accept(KeptList list) {
        // An obstacle can end before the request arrives, so a request without --yes is always confirmed first.
        boolean futile = !yes && list.items().stream().allMatch(item -> item.obstacle() != null);
        if (dryRun || futile || list.items().isEmpty()) {
            return printUnchanged(list);
        }
        if (!yes) {
            Confirmation.requireTerminal(screen, "Accepting a change deletes the records that are kept for it");
            list.lines(screen.terminal()).forEach(screen.terminal().out()::println);
            Confirmation.ask(screen, consequence(list), onCluster("Delete these records"));
        }
        MirrorResponse response = send(list);
        return MirrorResult.ofTopics(this, mirror == null ? "(none)" : mirror, false)
                .print(response, Change.ACCEPT.verb());
    }

    private int printUnchanged(KeptList list) {
        // An accept acts on what is listed, so an incomplete list fails only if it has nothing.
        boolean ok = (list.gaps().isEmpty() || !list.items().isEmpty())
                && list.items().stream().allMatch(item -> item.obstacle() == null);
        if (json) {
            printJson(dryRun ? new DryRunJson(list.json(), ok, true) : new UnchangedJson(list.json(), ok, List.of()));
        } else {
            print(list.lines(screen));
            if (!list.items().isEmpty()) {
                print(List.of(""));
                print(screen.fit(
                        dryRun
                                ? consequence(list) + " This was a dry run; nothing was changed."
                                : "Nothing was changed."));
            }
        }
        return ok ? ExitCode.DONE : ExitCode.FAILED;
    }

    private static String consequence(KeptList list) {
        Map<String, List<String>> topics = list.items().stream()
                .collect(Collectors.groupingBy(
                        item -> item.cause().effect(),
                        LinkedHashMap::new,
                        Collectors.mapping(KeptItem::topic, Collectors.toList())));
        return topics.entrySet().stream()
                        .map(each -> "For "
                                + TopicNotes.names(
                                        each.getValue().stream().distinct().toList()) + ", the command " + each.getKey()
                                + ". ")
                        .collect(Collectors.joining())
                + "This cluster may have the only copy of these records.";
    }

    private MirrorResponse send(KeptList list) {
        String id = MirrorOperation.newId();
        MirrorTopicsRequest request = new MirrorTopicsRequest(
                        list.mirror(), selection.topics(), selection.exclude(), List.of(), id, null, null)
                .withKeptIds(list.items().stream()
                        .flatMap(item -> item.ids().stream())
                        .toList());
        if (mirror == null) {
            try (Wire wire = connect(Confirmation.PREVIEW_TIME)) {
                return change(wire, PrivateApi.ACCEPT_MIRROR_TOPICS, request);
            }
        }
        try (Wire wire = connect(OperationWait.REQUEST_TIMEOUT)) {
            return new OperationWait(
                            mirror,
                            id,
                            this::connect,
                            new OperationView(screen, json, mirror, topic -> false),
                            suggest("wait", List.of(mirror, id), ""))
                    .run(wire, PrivateApi.ACCEPT_MIRROR_TOPICS, request, screen.err());
        }
    }

    private record DryRunJson(@Inline KeptList.KeptJson kept, boolean ok, boolean dryRun) {}

    private record UnchangedJson(@Inline KeptList.KeptJson kept, boolean ok, List<String> topics) {}
}
