package io.kagami.cli.mirrors.action;

import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LossTable;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prints the response to a command that changes a mirror.
 *
 * @param wholeMirror the command is about the mirror itself, not about topics
 * @param everyTopic print a line for each topic instead of a summary
 * @param plan the causes are those of a push, a handover or forwarding
 */
public record MirrorResult(
        Screen screen,
        String mirror,
        boolean json,
        boolean wholeMirror,
        boolean dryRun,
        boolean everyTopic,
        boolean plan) {
    public static MirrorResult ofMirror(MirrorAction action, String mirror, boolean dryRun) {
        return new MirrorResult(action.screen, mirror, action.json, true, dryRun, action.hasFixedLayout(), false);
    }

    public static MirrorResult ofTopics(MirrorAction action, String mirror, boolean dryRun) {
        return new MirrorResult(action.screen, mirror, action.json, false, dryRun, action.hasFixedLayout(), false);
    }

    public MirrorResult asPlan() {
        return new MirrorResult(screen, mirror, json, wholeMirror, dryRun, everyTopic, true);
    }

    /** Returns the exit code. */
    public int print(MirrorResponse response, String verb) {
        warnings(response).forEach(screen::printError);
        if (response.errorCode() != 0) {
            throw refusal(response);
        }
        List<TopicResult> done = succeeded(response);
        boolean ok = new ChangeScreen(response).exitCode() == ExitCode.DONE;
        if (json) {
            screen.out().println(Json.write(resultJson(response, ok)));
        }
        errors(response, "kagami: topic ").forEach(screen::printError);
        String lowerCase = verb.toLowerCase(Locale.ROOT);
        if (!json && (!done.isEmpty() || wholeMirror)) {
            (dryRun
                            ? heading(
                                    "Dry run, nothing was changed. ",
                                    "The command would have " + participle(verb),
                                    done.stream()
                                            .filter(topic -> !ChangeScreen.has(topic, StatusCode.NOTHING_TO_STOP))
                                            .toList())
                            : screen.fit(sentence(verb, done)))
                    .forEach(screen.out()::println);
            losses(done).orElseGet(() -> notes(done)).forEach(screen.out()::println);
        } else if (!json && ok) {
            screen.printError(
                    "No topic matches; none was " + (plan ? "changed" : lowerCase) + " in mirror " + mirror + ".");
        }
        return ok ? ExitCode.DONE : ExitCode.FAILED;
    }

    private static String participle(String verb) {
        if (verb.equals(Change.RECOVER.verb)) {
            return "recovered";
        }
        return verb.equals(Change.UNDO.verb) ? "undone the mistake in" : verb.toLowerCase(Locale.ROOT);
    }

    /** Prints a dry run before a prompt. Warnings and refusals come last, where they cannot scroll away. */
    public void printPreview(MirrorResponse response) {
        List<TopicResult> done = succeeded(response);
        List<String> heading = response.errorCode() != 0
                ? screen.fit("No preview is available: " + Wire.sentence(response.errorCode(), response.errorMessage()))
                : done.isEmpty() && !wholeMirror
                        ? screen.fit("Preview: no topic would be changed.")
                        : heading("", "Preview for", done);
        Stream.of(heading, notes(done), warnings(response), errors(response, "Would be refused: "))
                .flatMap(List::stream)
                .forEach(screen.terminal().out()::println);
    }

    /** A dry run leads with the topics that a drain or a failover would not stop. */
    private List<String> heading(String prefix, String verb, List<TopicResult> done) {
        Map<Boolean, List<TopicResult>> blocked =
                done.stream().collect(Collectors.partitioningBy(MirrorResult::isBlocked));
        if (blocked.get(true).isEmpty()) {
            return screen.fit(prefix + sentence(verb, done));
        }
        boolean drain = ChangeScreen.has(blocked.get(true).get(0), StatusCode.DRAIN_BLOCKED);
        List<String> lines = new ArrayList<>(screen.fit(prefix
                + sentence(drain ? "The drain is blocked for" : "The failover is blocked for", blocked.get(true))));
        if (!blocked.get(false).isEmpty()) {
            lines.addAll(screen.fit(sentence(
                    drain ? "After its timeout, it would stop only" : "It would stop only", blocked.get(false))));
        }
        return lines;
    }

    private static boolean isBlocked(TopicResult topic) {
        return ChangeScreen.has(topic, StatusCode.DRAIN_BLOCKED, StatusCode.STOP_BLOCKED);
    }

    /** Prints the JSON of a command that has failed as a whole, if JSON is wanted, and returns the exception to throw. */
    public Refused refusal(short errorCode, String errorMessage) {
        return refusal(new MirrorResponse(errorCode, errorMessage, List.of(), List.of()));
    }

    private Refused refusal(MirrorResponse response) {
        if (json) {
            screen.out().println(Json.write(resultJson(response, false)));
        }
        return new Refused("Mirror " + mirror + ": " + Wire.sentence(response.errorCode(), response.errorMessage()));
    }

    private static List<TopicResult> succeeded(MirrorResponse response) {
        return response.topics().stream()
                .filter(topic -> topic.errorCode() == 0)
                .toList();
    }

    private CommandContext context() {
        return screen.context().get().withMirror(mirror);
    }

    private List<String> warnings(MirrorResponse response) {
        Map<String, String> completed = new HashMap<>();
        response.notices().forEach(notice -> completed.put(notice.text(), notice.text(context())));
        Set<String> first = response.notices().stream()
                .filter(notice -> notice.is(StatusCode.CUT_NOT_USED))
                .map(Notice::text)
                .collect(Collectors.toSet());
        return Stream.concat(
                        Stream.ofNullable(json ? null : StoredFailover.of(response.notices()))
                                .map(stored -> "The stored choice is " + Printable.text(stored.text()) + "."),
                        response.warnings().stream()
                                .sorted(Comparator.comparing(warning -> !first.contains(warning)))
                                .map(warning -> completed.getOrDefault(warning, warning))
                                .map(warning -> "Warning: " + Printable.text(warning)))
                .toList();
    }

    private List<String> errors(MirrorResponse response, String prefix) {
        return lines(
                response.topics().stream().filter(topic -> topic.errorCode() != 0),
                prefix,
                (topic, context) -> Stream.of(
                        Wire.sentence(topic.errorCode(), context.complete(topic.errorMessage(), topic.causes()))));
    }

    /** Replaces the notes of a failover when there are too many, because the first few could omit the largest loss. */
    private Optional<List<String>> losses(List<TopicResult> done) {
        if (everyTopic || plan || done.stream().anyMatch(topic -> topic.loss() == null)) {
            return Optional.empty();
        }
        TopicNotes notes = new TopicNotes();
        Map<String, FailoverLoss> losses = new LinkedHashMap<>();
        done.forEach(topic -> {
            notes.add(topic.topic(), topic.errorMessage());
            losses.put(topic.topic(), topic.loss());
        });
        if (!notes.isTruncated()) {
            return Optional.empty();
        }
        String details =
                "For group offsets and differences, run: " + CommandText.of("kagami mirrors receipt NAME", context());
        return Optional.of(Stream.concat(LossTable.lines(screen, losses).stream(), Stream.of(details))
                .toList());
    }

    private List<String> notes(List<TopicResult> done) {
        return lines(
                        done.stream(),
                        "  ",
                        (topic, context) -> everyTopic || topic.causes().isEmpty()
                                ? Stream.ofNullable(topic.errorMessage())
                                : topic.causes().stream().map(cause -> cause.text(context)))
                .stream()
                .flatMap(line -> screen.fit(line).stream())
                .toList();
    }

    private List<String> lines(
            Stream<TopicResult> topics, String prefix, BiFunction<TopicResult, CommandContext, Stream<String>> texts) {
        if (everyTopic) {
            return topics.flatMap(topic -> texts.apply(topic, context().withTopic(topic.topic()))
                            .map(text -> prefix + topic.topic() + ": " + Printable.text(text)))
                    .toList();
        }
        TopicNotes notes = new TopicNotes();
        Map<Boolean, List<TopicResult>> planned = topics.collect(Collectors.partitioningBy(this::printsByCode));
        notes.addAll(planned.get(false), texts, context());
        return Stream.concat(PlanLines.of(planned.get(true), prefix, context()).stream(), notes.lines(prefix).stream())
                .toList();
    }

    /** Forwarded topics and the applications that keep a drain waiting must not be hidden among the notes of other topics. */
    private boolean printsByCode(TopicResult topic) {
        return isBlocked(topic)
                || topic.causes().stream()
                        .anyMatch(
                                cause -> plan || cause.is(StatusCode.FORWARD_ENDS) || ForwardedTopic.isUnmoved(cause));
    }

    private String sentence(String verb, List<TopicResult> done) {
        if (wholeMirror) {
            return verb + " mirror " + mirror + ".";
        }
        List<String> names = done.stream().map(TopicResult::topic).toList();
        return verb + " " + Numbers.of(names.size(), "topic") + " in mirror " + mirror + (names.isEmpty() ? "." : ": ")
                + (everyTopic ? String.join(", ", names) : TopicNotes.names(names));
    }

    public record ResultJson(
            String mirror,
            boolean ok,
            @IfSet boolean dryRun,
            @IfSet boolean blocked,
            @IfSet String operationId,
            String error,
            String errorMessage,
            @IfSet CutFacts.ResultJson cut,
            @IfSet boolean cutMissed,
            @IfSet StoredFailover failover,
            List<TopicJson> topics,
            List<String> warnings,
            @IfSet List<NoticeJson> notices) {}

    record TopicJson(
            String topic,
            String error,
            String errorMessage,
            @IfSet String note,
            @IfSet List<NoticeJson> causes) {
        static TopicJson of(TopicResult topic) {
            List<NoticeJson> causes = NoticeJson.of(topic.causes());
            return topic.errorCode() == 0
                    ? new TopicJson(topic.topic(), null, null, topic.errorMessage(), causes)
                    : new TopicJson(
                            topic.topic(), Wire.errorName(topic.errorCode()), topic.errorMessage(), null, causes);
        }
    }

    public ResultJson resultJson(MirrorResponse response, boolean ok) {
        return resultJson(response, ok, response.warnings());
    }

    public ResultJson resultJson(MirrorResponse response, boolean ok, List<String> warnings) {
        List<Notice> all = Stream.concat(
                        response.notices().stream(),
                        response.topics().stream().flatMap(topic -> topic.causes().stream()))
                .toList();
        return new ResultJson(
                mirror,
                ok,
                dryRun,
                dryRun && response.topics().stream().anyMatch(MirrorResult::isBlocked),
                dryRun ? null : response.operationId(),
                response.errorCode() == 0 ? null : Wire.errorName(response.errorCode()),
                response.errorMessage(),
                CutFacts.resultJson(all),
                all.stream().anyMatch(notice -> notice.is(StatusCode.CUT_MISSED)),
                StoredFailover.of(response.notices()),
                response.topics().stream().map(TopicJson::of).toList(),
                warnings,
                NoticeJson.of(response.notices()));
    }
}
