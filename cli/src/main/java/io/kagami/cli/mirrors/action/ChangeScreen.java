package io.kagami.cli.mirrors.action;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.ChoiceFacts;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Findings;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The screens for a command that changes topics, and for its dry run. */
public record ChangeScreen(MirrorResponse response) {
    /** The kind of the warnings without a code. */
    private static final String WARNING = "warning";

    public List<TopicResult> accepted() {
        return response.topics().stream()
                .filter(topic -> topic.errorCode() == 0)
                .toList();
    }

    public List<TopicResult> refused() {
        return response.topics().stream()
                .filter(topic -> topic.errorCode() != 0)
                .toList();
    }

    public static String names(List<TopicResult> topics) {
        return TopicNotes.names(topics.stream().map(TopicResult::topic).toList());
    }

    /** Such as "2 topics: clicks, orders". */
    public static String counted(List<TopicResult> topics) {
        return Numbers.of(topics.size(), "topic") + ": " + names(topics);
    }

    /** False if the response has no topics to give a verdict on. */
    public boolean hasTopics() {
        return response.errorCode() == 0 && !response.topics().isEmpty();
    }

    public int exitCode() {
        return refused().isEmpty()
                        && !hasMissedCut()
                        && having(StatusCode.STOP_BLOCKED).isEmpty()
                ? ExitCode.DONE
                : ExitCode.FAILED;
    }

    /** Whether a consistent failover has made its topics writable without reaching the cut. */
    public boolean hasMissedCut() {
        return CutFacts.has(response.notices(), StatusCode.CUT_MISSED);
    }

    Answer forecast(Screen screen, Change change) {
        Answer answer = new Answer(screen);
        List<TopicResult> changed = changed();
        if (!changed.isEmpty()) {
            answer.verdict(Numbers.of(changed.size(), "topic") + " would " + change.would + ": " + names(changed));
        }
        List<TopicResult> inUse = having(StatusCode.HANDOVER_ACTIVE_GROUPS, StatusCode.HANDOVER_TARGET_GROUPS);
        if (!inUse.isEmpty()) {
            answer.verdict("Groups still consume " + counted(inUse));
        }
        answer.findings().showAllSevere();
        return complete(answer, "The command would be refused for");
    }

    /** The screen for a result, with the next command. */
    public Answer outcome(MirrorAction action, String mirror, Change change) {
        Answer answer = new Answer(action.screen);
        List<TopicResult> changed = changed();
        if (!changed.isEmpty()) {
            answer.verdict(change.verb + " " + Numbers.of(changed.size(), "topic") + " in mirror " + mirror + ": "
                    + names(changed));
        }
        complete(answer, "The command did not complete for");
        if (!changed.isEmpty()
                && refused().isEmpty()
                && change.afterwards != null
                && having(StatusCode.FROZEN_HANDOVER).isEmpty()) {
            answer.fact("From now on", change.afterwards);
        }
        List<TopicResult> paused = having(StatusCode.TOPIC_PAUSED);
        if (!refused().isEmpty() || paused.size() > 1) {
            return answer.next(action.suggest("describe", List.of(mirror), ""));
        }
        if (paused.isEmpty()) {
            return answer.next(change.nextLabel(), change.next(action, mirror));
        }
        String topics =
                CommandText.of(" --topics {topic}", mirror, paused.get(0).topic());
        return answer.next(Change.PAUSE.nextLabel(), action.suggest("resume", List.of(mirror), topics));
    }

    /** The accepted topics, without those that were in the wanted role before. */
    List<TopicResult> changed() {
        return accepted().stream().filter(topic -> !isUnchanged(topic)).toList();
    }

    private static boolean isUnchanged(TopicResult topic) {
        return has(topic, StatusCode.NOTHING_TO_RESTORE, StatusCode.ALREADY_PUSHED);
    }

    /** The accepted topics with one of these causes. */
    public List<TopicResult> having(StatusCode... codes) {
        return accepted().stream().filter(topic -> has(topic, codes)).toList();
    }

    public static boolean has(TopicResult topic, StatusCode... codes) {
        return topic.causes().stream().anyMatch(cause -> Stream.of(codes).anyMatch(cause::is));
    }

    /** Adds the topics that do not change, the cost and the findings. */
    private Answer complete(Answer answer, String failure) {
        List<TopicResult> paused = having(StatusCode.TOPIC_PAUSED);
        if (!paused.isEmpty()) {
            answer.verdict(Numbers.of(paused.size(), "topic") + (paused.size() == 1 ? " stays" : " stay") + " paused: "
                    + names(paused));
        }
        List<TopicResult> unchanged = accepted().stream()
                .filter(topic -> isUnchanged(topic) && !has(topic, StatusCode.TOPIC_PAUSED))
                .toList();
        if (!unchanged.isEmpty()) {
            answer.verdict("Nothing changes for " + counted(unchanged));
        }
        if (!refused().isEmpty()) {
            answer.verdict(failure + " " + counted(refused()));
        }
        addChoice(answer);
        addTruncation(answer);
        Findings findings = answer.findings();
        findings.concern(response.topics().stream().map(TopicResult::topic).toList());
        addRefusals(findings);
        addWarnings(findings, notice -> true);
        addNotes(findings, accepted());
        return answer;
    }

    /** Adds what a failover has taken from the mirror's configs. */
    public void addChoice(Answer answer) {
        ChoiceFacts.add(answer, StoredFailover.of(response.notices()));
    }

    private void addTruncation(Answer answer) {
        List<TopicResult> topics = having(StatusCode.RESTORE_TRUNCATES);
        List<Optional<Long>> offsets = topics.stream()
                .flatMap(topic -> topic.causes().stream())
                .filter(cause -> cause.is(StatusCode.RESTORE_TRUNCATES))
                .map(cause -> cause.number("offsets"))
                .toList();
        if (!offsets.isEmpty() && offsets.stream().allMatch(Optional::isPresent)) {
            long total = offsets.stream().mapToLong(Optional::orElseThrow).sum();
            answer.fact(
                    "Truncation",
                    Numbers.count(total) + (total == 1 ? " offset" : " offsets") + " that the source does not have, in "
                            + Numbers.of(topics.size(), "topic"));
        }
    }

    public void addRefusals(Findings findings) {
        for (TopicResult topic : refused()) {
            if (topic.causes().isEmpty()) {
                findings.add(
                        Wire.errorName(topic.errorCode()),
                        topic.topic(),
                        Wire.sentence(topic.errorCode(), topic.errorMessage()));
            }
            reasons(topic).forEach(cause -> findings.add(topic.topic(), cause));
        }
        findings.markAsReasons();
    }

    /** A drain's timeout repeats its obstacles, unless they are applications, which have their own remedies. */
    private static List<Notice> reasons(TopicResult topic) {
        List<Notice> causes = topic.causes();
        if (causes.stream().noneMatch(cause -> cause.is(StatusCode.NOT_DRAINED))) {
            return causes;
        }
        boolean inUse = causes.stream().anyMatch(ForwardedTopic::isUnmoved);
        return causes.stream()
                .filter(cause -> cause.is(StatusCode.NOT_DRAINED) != inUse)
                .toList();
    }

    /** @param shown selects among the warnings that have a code */
    public void addWarnings(Findings findings, Predicate<Notice> shown) {
        List<String> withoutCode = new ArrayList<>(response.warnings());
        // A full screen omits its last findings, so the worst come first.
        for (Notice notice : response.notices().stream()
                .sorted(Comparator.comparing(Consequence::of))
                .toList()) {
            withoutCode.remove(notice.text());
            if (shown.test(notice) && !notice.is(StatusCode.FAILOVER_STORED)) {
                findings.addWarning(notice);
            }
        }
        withoutCode.forEach(text -> findings.add(WARNING, null, "Warning: " + text));
    }

    /** Adds the causes of each topic, or its message if it has none. */
    public static void addNotes(Findings findings, List<TopicResult> topics) {
        PlanLines.addTo(findings, topics);
        topics.stream()
                .filter(topic -> topic.causes().isEmpty() && topic.errorMessage() != null)
                .forEach(topic -> findings.add("note", topic.topic(), topic.errorMessage()));
    }
}
