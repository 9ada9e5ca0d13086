package io.kagami.cli.salvage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Ledger;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors salvage}: saves the records that only the source of a stopped topic has, and says where the files are. */
@Command(
        name = "salvage",
        customSynopsis = "kagami mirrors salvage NAME --topics=TOPICS [OPTIONS]",
        description = {
            "Save the records that only a stopped topic's source has.",
            "It changes no topic on either cluster, and a repeat saves only what is new."
        },
        footer = {"  kagami mirrors salvage prod --topics all"})
public final class SalvageAction extends MirrorAction {
    private static final Duration REQUEST_TIME = Duration.ofMinutes(3);

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    /** The last result of each topic. */
    private final Map<String, TopicResult> results = new TreeMap<>();

    private final Map<String, Long> saved = new TreeMap<>();

    public SalvageAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        selection.requireTopics();
        TailFiles files = new TailFiles();
        String clusterId;
        try (Wire wire = connect(REQUEST_TIME)) {
            saveAll(wire);
            clusterId = wire.metadata(List.of()).clusterId();
            // The ledger also has the files of interrupted commands and of failed pushes.
            new Ledger(wire, screen::printError).entries(mirror, saved::containsKey, entry -> {
                TopicResult result = results.get(entry.value().topic());
                files.add(
                        entry,
                        value(result, "stopId").orElse(-1L),
                        value(result, "firstMark").orElseThrow(),
                        value(result, "endMark").orElseThrow());
            });
        }
        boolean ok = results.values().stream().allMatch(result -> result.errorCode() == 0);
        if (json) {
            List<TopicResult> totals =
                    results.values().stream().map(this::withTotal).toList();
            Map<String, Object> map = MirrorResult.ofTopics(this, mirror, false)
                    .resultJson(new MirrorResponse((short) 0, null, totals, List.of()), ok);
            map.put("clusterId", clusterId);
            map.put("records", records());
            map.put("files", files.json());
            printJson(map);
        } else {
            printFiles(files, clusterId);
        }
        TopicNotes notes = new TopicNotes();
        notes.addAll(
                results.values().stream()
                        .filter(result -> result.errorCode() != 0 || files.has(result.topic()))
                        .sorted(Comparator.comparing(result -> result.errorCode() == 0))
                        .toList(),
                (result, context) -> result.causes().isEmpty()
                        ? Stream.of(Wire.sentence(result.errorCode(), result.errorMessage()))
                        : result.causes().stream()
                                .filter(cause ->
                                        !cause.is(StatusCode.TAIL_SAVED) && !cause.is(StatusCode.TAIL_RECOMPUTED))
                                .map(cause -> cause.text(context)),
                context());
        notes.lines("kagami: topic ").forEach(screen::printError);
        return ok ? ExitCode.DONE : ExitCode.FAILED;
    }

    private void saveAll(Wire wire) {
        LivePanel panel = new LivePanel(screen);
        try {
            for (List<String> topics = selection.topics(); !topics.isEmpty(); ) {
                MirrorResponse response = change(
                        wire,
                        PrivateApi.SALVAGE_MIRROR_TOPICS,
                        new MirrorTopicsRequest(mirror, topics, selection.exclude(), List.of()));
                if (response.errorCode() != 0) {
                    throw MirrorResult.ofTopics(this, mirror, false)
                            .refusal(response.errorCode(), response.errorMessage());
                }
                for (TopicResult result : response.topics()) {
                    results.put(result.topic(), result);
                    value(result, "records").ifPresent(records -> saved.merge(result.topic(), records, Long::sum));
                }
                topics = response.topics().stream()
                        .filter(SalvageAction::continues)
                        .map(TopicResult::topic)
                        .toList();
                if (!json && !topics.isEmpty()) {
                    panel.draw(List.of("Saved " + Numbers.of(records(), "record") + " so far."));
                }
            }
        } finally {
            panel.erase();
        }
    }

    /** A topic with a failed partition continues for as long as its other partitions advance. */
    private static boolean continues(TopicResult result) {
        return result.causes().stream().anyMatch(cause -> cause.is(StatusCode.TAIL_CONTINUES))
                && (result.errorCode() == 0 || value(result, "records").orElse(0L) > 0);
    }

    private static Optional<Long> value(TopicResult result, String name) {
        return result.causes().stream()
                .filter(cause -> cause.is(StatusCode.TAIL_SAVED))
                .flatMap(cause -> Stream.ofNullable(cause.values().get(name)))
                .map(Long::valueOf)
                .findAny();
    }

    private long records() {
        return saved.values().stream().mapToLong(Long::longValue).sum();
    }

    private TopicResult withTotal(TopicResult last) {
        List<Notice> causes = last.causes().stream()
                .map(cause -> cause.is(StatusCode.TAIL_SAVED) ? cause.with("records", saved.get(last.topic())) : cause)
                .toList();
        return causes.isEmpty() ? last : new TopicResult(last.topic(), last.errorCode(), Notice.join(causes), causes);
    }

    private void printFiles(TailFiles files, String clusterId) {
        print(screen.fit(
                saved.isEmpty()
                        ? "No stopped topic of mirror " + mirror + " was compared with the source."
                        : "Saved " + Numbers.of(records(), "new record") + " of "
                                + Numbers.of(saved.size(), "stopped topic") + "."));
        Predicate<String> recomputed =
                topic -> results.get(topic).causes().stream().anyMatch(cause -> cause.is(StatusCode.TAIL_RECOMPUTED));
        List<String> commands = files.commands(this::suggest, clusterId, recomputed);
        if (results.keySet().stream().filter(files::has).anyMatch(recomputed)) {
            print(screen.fit("Note: " + StatusCode.TAIL_RECOMPUTED.of().text() + "."));
        }
        if (!commands.isEmpty()) {
            print(
                    screen.fit(
                            "To append the saved records, run these commands in this order. They skip what they have already written."));
            print(commands);
        }
    }
}
