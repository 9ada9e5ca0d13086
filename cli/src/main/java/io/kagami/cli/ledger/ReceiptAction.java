package io.kagami.cli.ledger;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors receipt}: the last failover or handover of each topic. */
@Command(
        name = "receipt",
        customSynopsis = "kagami mirrors receipt NAME [OPTIONS]",
        description = {
            "Show the failover report: what was mirrored and what was lost.",
            "If a topic was handed over since, it shows that handover."
        },
        footer = {"  kagami mirrors receipt prod", "  kagami mirrors receipt prod --topics orders --json"})
public final class ReceiptAction extends MirrorAction {
    private static final String OFFSETS_LEGEND =
            "MIRRORED-TO is the offset after the last mirrored record. END-OFFSET also"
                    + " includes the control records written at failover.";

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(names = "--by-partition", description = "Show the offsets of every partition.")
    private boolean byPartition;

    public ReceiptAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        Predicate<String> shown = selection.filter();
        try (Wire wire = connect()) {
            return receipt(wire, shown);
        }
    }

    private int receipt(Wire wire, Predicate<String> shown) {
        Ledger ledger = new Ledger(wire, screen::printError);
        if (json) {
            Map<Object, Object> byTopic = new TreeMap<>();
            ledger.receiptsAsJson(mirror, shown, receipt -> byTopic.put(receipt.get("topic"), receipt));
            printJson(List.copyOf(byTopic.values()));
            return ExitCode.DONE;
        }
        Map<String, Receipt> last = ReceiptSummary.latest(ledger, mirror, shown);
        if (last.isEmpty()) {
            requireKnown(wire, ledger, mirror);
            screen.err()
                    .println("No failover report: no " + (selection.isAll() ? "" : "selected ") + "topic of mirror "
                            + mirror + " has been stopped.");
        } else {
            List<Receipt> handovers =
                    last.values().stream().filter(Receipt::handover).toList();
            last.values().removeIf(Receipt::handover);
            if (!last.isEmpty()) {
                printFailovers(last, isConcise() ? mirroredAgain(last.keySet()) : List.of());
            }
            if (!handovers.isEmpty()) {
                print(last.isEmpty() ? List.of() : List.of(""));
                printHandovers(handovers);
            }
        }
        return ExitCode.DONE;
    }

    private void printHandovers(List<Receipt> receipts) {
        if (byPartition || !screen.live()) {
            print(HandoverReceipts.table(receipts).lines());
        }
        HandoverReceipts.summary(receipts)
                .forEach(line -> screen.fit(line).forEach(screen.terminal().out()::println));
    }

    /** The topics that were restored or started since their receipt. The ledger outlives its mirror. */
    private List<String> mirroredAgain(Set<String> topics) {
        return lookUp(wire ->
                        exists(wire, mirror) ? wire.describeMirrors(List.of(mirror)) : List.<MirrorDescription>of())
                .orElse(List.of())
                .stream()
                .flatMap(described -> TopicSummary.mirrored(described).stream())
                .filter(topic -> topic.role() != TopicSummary.Role.STOPPED && topics.contains(topic.name()))
                .map(TopicSummary::name)
                .sorted()
                .toList();
    }

    /** Shows the latest failover. Topics that are mirrored again, as after a drill, count only if there are no others. */
    private Answer summary(Map<String, Receipt> last, List<String> mirroredAgain) {
        Map<String, Receipt> current = new TreeMap<>(last);
        mirroredAgain.forEach(current::remove);
        List<ReceiptSummary> failovers = ReceiptSummary.byFailover(current.isEmpty() ? last : current);
        Answer answer = failovers.get(0).answer(screen);
        ReceiptSummary.addEarlier(answer, failovers.subList(1, failovers.size()));
        return mirroredAgain.isEmpty()
                ? answer
                : answer.fact(
                        "Mirrored again",
                        TopicNotes.names(mirroredAgain)
                                + (current.isEmpty() ? "" : "; not counted above, but shown with --verbose"));
    }

    private void printFailovers(Map<String, Receipt> last, List<String> mirroredAgain) {
        String offsets = suggest("receipt", List.of(mirror), given("--topics", "--exclude") + " --by-partition");
        if (isConcise() && byPartition) {
            print(summary(last, mirroredAgain).lines(0));
            print(List.of(""));
            print(LedgerRows.offsets(last.values()).lines());
            printNote(OFFSETS_LEGEND + " A + means that the source may have had more records.");
        } else if (isConcise()) {
            print(summary(last, mirroredAgain).next("For the offsets", offsets).lines(0));
        } else if (screen.live() && !byPartition) {
            ReceiptSummary.byFailover(last).forEach(failover -> print(failover.lines(screen)));
            print(List.of("For offsets, run: " + offsets));
        } else {
            print(LedgerRows.receipts(last.values()).lines());
            last.forEach((topic, receipt) -> {
                LedgerRows.offsetsAge(receipt)
                        .map(Printable::text)
                        .ifPresent((hasFixedLayout() ? screen.err() : screen.out())::println);
                receipt.differences()
                        .forEach(text ->
                                screen.out().println(Printable.text(topic + " differs from the source: " + text)));
            });
            printNote(OFFSETS_LEGEND);
        }
        if (!isConcise()) {
            last.values().stream()
                    .flatMap(receipt -> ReceiptSummary.registryWarning(receipt).stream())
                    .forEach(warning -> screen.printError("Warning: " + Printable.text(warning.text(context()))));
        }
    }

    private static boolean exists(Wire wire, String mirror) {
        return wire
                .mirrors(
                        PrivateApi.LIST_CLUSTER_MIRRORS,
                        new ListClusterMirrorsRequest(),
                        ListClusterMirrorsResponse.class)
                .mirrors()
                .stream()
                .anyMatch(each -> each.mirror().equals(mirror));
    }

    /** A mirror that was deleted is known by what the ledger has of it. */
    static void requireKnown(Wire wire, Ledger ledger, String mirror) {
        boolean[] known = {exists(wire, mirror)};
        if (!known[0]) {
            ledger.receipts(mirror, topic -> true, receipt -> known[0] = true);
        }
        if (!known[0]) {
            ledger.entries(mirror, topic -> true, entry -> known[0] = true);
        }
        if (!known[0]) {
            throw new Refused("There is no mirror " + mirror
                    + ", and the ledger has no entries for it. List mirrors with: kagami mirrors list");
        }
    }
}
