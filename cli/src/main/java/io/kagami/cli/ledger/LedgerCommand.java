package io.kagami.cli.ledger;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.option.TopicFilter;
import io.kagami.cli.salvage.ImportedFiles;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Ledger;
import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.CommandText;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami ledger}: what mirrors could not copy, and what was cut. */
@Command(
        name = "ledger",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "Show the loss ledger: offset ranges that were truncated or could"
                + " not be mirrored, where they are kept, and the unclean elections and recoveries of this cluster.",
        footer = {
            "  kagami ledger --mirror prod",
            "  kagami ledger --mirror prod --acknowledge",
            "  kagami ledger --topics 'orders.*' --json"
        })
public final class LedgerCommand implements Callable<Integer> {
    @Option(
            names = "--mirror",
            paramLabel = "NAME",
            description = "Mirror name, also of a deleted mirror (default: all).")
    private String mirror;

    @Option(
            names = "--topics",
            paramLabel = "TOPIC",
            description = "Topic names or regexes, comma-separated (default: all).")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--damaged", description = "Only entries of damaged records.")
    private boolean damaged;

    @Option(
            names = "--acknowledge",
            description =
                    "Acknowledge the listed entries. They stay in the ledger, but no longer cause warnings. With --damaged, consumers skip the lost records.")
    private boolean acknowledge;

    @Option(
            names = "--lost-objects",
            description =
                    "Also acknowledge lost offloaded objects. Consumers skip those that are still missing. May lose data.")
    private boolean lostObjects;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Option(names = "--verbose", description = "In a terminal, print every entry instead of a summary.")
    private boolean verbose;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    public LedgerCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        if (lostObjects && !acknowledge) {
            throw new ParameterException(spec.commandLine(), "--lost-objects requires --acknowledge");
        }
        Predicate<String> wanted = wanted();
        List<ListedEntry> entries = new ArrayList<>();
        try (Wire wire = connection.connect(clusters)) {
            Ledger ledger = new Ledger(wire, screen::printError);
            ledger.entries(mirror, wanted, entries::add);
            if (entries.isEmpty() && mirror != null) {
                ReceiptAction.requireKnown(wire, ledger, mirror);
            }
            entries.removeIf(entry -> damaged && entry.value().kind() != LedgerEntry.Kind.DAMAGED);
            new ImportedFiles(wire).relocate(entries, screen::printError);
            if (screen.live() && !json && !verbose) {
                Answer answer = acknowledge ? acknowledgement(ledger, entries) : listing(entries);
                answer.lines(0).forEach(screen.out()::println);
            } else if (acknowledge) {
                acknowledge(ledger, entries);
            } else {
                print(entries);
            }
        }
        if (acknowledge) {
            refuseUnselected(LedgerSummary.unacknowledged(entries).stream()
                    .filter(entry -> isOwn(entry) && !isSelected(entry))
                    .map(ListedEntry::value)
                    .toList());
        }
        return ExitCode.DONE;
    }

    private void refuseUnselected(List<LedgerEntry> left) {
        int onDisk = (int) left.stream().filter(entry -> entry.object() == null).count();
        List<String> reasons = new ArrayList<>();
        if (onDisk > 0) {
            reasons.add("Not acknowledged: " + LedgerSummary.count(onDisk, "")
                    + " of damaged records. To let consumers skip them, run: "
                    + suggest(mirror, " --damaged --acknowledge"));
        }
        if (left.size() > onDisk) {
            reasons.add(
                    "Not acknowledged: " + LedgerSummary.count(left.size() - onDisk, "")
                            + " of lost offloaded objects. Restore the objects if you can, for example from their versions, and wait until the check no longer"
                            + " reports DAMAGE_PENDING. Then add --lost-objects. Consumers skip the offsets of an object that is still missing for good.");
        }
        if (!reasons.isEmpty()) {
            throw new Refused(String.join("\n", reasons));
        }
    }

    private Answer listing(List<ListedEntry> entries) {
        Answer answer = new LedgerSummary(screen, mirror).listing(entries, damaged || !topics.isEmpty());
        List<ListedEntry> open = LedgerSummary.unacknowledged(entries);
        if (open.stream().anyMatch(this::isOwn)) {
            return answer.next(
                    "After a review", suggest(mirror, damaged ? " --damaged --acknowledge" : " --acknowledge"));
        }
        return entries.isEmpty() && mirror != null
                ? answer.next(connection.suggest(CommandText.of("mirrors receipt {mirror}", mirror)))
                : withClusterEntries(answer, open);
    }

    private Answer acknowledgement(Ledger ledger, List<ListedEntry> entries) {
        List<ListedEntry> own = entries.stream().filter(this::isSelected).toList();
        List<ListedEntry> open = LedgerSummary.unacknowledged(own);
        ledger.acknowledge(own);
        Answer answer = new LedgerSummary(screen, mirror)
                .acknowledgement(
                        open.stream().filter(entry -> entry.isAcknowledged()).toList());
        return withClusterEntries(answer, LedgerSummary.unacknowledged(entries));
    }

    /** Entries of the whole cluster are listed for every mirror, but {@code --mirror} does not acknowledge them. */
    private Answer withClusterEntries(Answer answer, List<ListedEntry> open) {
        int count = (int) open.stream().filter(entry -> !isOwn(entry)).count();
        return count == 0
                ? answer
                : answer.fact(
                                "Still open",
                                LedgerSummary.count(count, "")
                                        + " of the whole cluster; to acknowledge, leave out --mirror")
                        .next(suggest(null, ""));
    }

    private boolean isOwn(ListedEntry entry) {
        return mirror == null || mirror.equals(entry.value().mirror());
    }

    /** Acknowledging damage or a lost object lets consumers skip records, so a routine clean-up must include neither. */
    private boolean isSelected(ListedEntry entry) {
        LedgerEntry value = entry.value();
        return isOwn(entry)
                && (value.object() != null ? lostObjects : value.kind() != LedgerEntry.Kind.DAMAGED || damaged);
    }

    /** This command with the same topics. */
    private String suggest(String ofMirror, String options) {
        String selection = topics.stream()
                .map(each -> " --topics" + (each.startsWith("-") ? "=" : " ") + CommandText.quoted(each))
                .collect(Collectors.joining());
        String command = ofMirror == null ? "ledger" : CommandText.of("ledger --mirror {mirror}", ofMirror);
        return connection.suggest(command + selection + options);
    }

    /** The entries are printed even after a failure, because some may be acknowledged by then. */
    private void acknowledge(Ledger ledger, List<ListedEntry> entries) {

        int count;
        try {
            count = ledger.acknowledge(entries.stream().filter(this::isSelected).toList());
        } finally {
            print(entries);
        }
        screen.err().println("Acknowledged " + count + (count == 1 ? " entry." : " entries."));
        if (!LedgerSummary.unacknowledged(entries).stream().allMatch(this::isOwn)) {
            screen.err().println("To acknowledge the entries of the whole cluster too, leave out --mirror.");
        }
    }

    private void print(List<ListedEntry> entries) {
        if (json) {
            screen.out()
                    .println(Json.write(entries.stream().map(ListedEntry::json).toList()));
        } else if (entries.isEmpty() && damaged) {
            screen.err().println("No entries of damaged records.");
        } else if (entries.isEmpty()) {
            screen.err()
                    .println("No entries: no truncation or offset gap was recorded. For the lag at "
                            + "failover, run: kagami mirrors receipt NAME");
        } else if (screen.live()) {
            entries.forEach(new LedgerView(screen)::print);
        } else {
            LedgerRows.entries(entries).lines().forEach(screen.out()::println);
        }
    }

    private Predicate<String> wanted() {
        List<String> words = TopicFilter.split(topics);
        if (words.isEmpty() || words.contains("all")) {
            return topic -> true;
        }
        return TopicFilter.anyOf(words, spec);
    }
}
