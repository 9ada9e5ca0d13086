package io.kagami.cli.mirrors.action;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Findings;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The screens for a command that changes topics, and for its dry run. */
public record ChangeScreen(MirrorResponse response) {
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

    Answer forecast(Screen screen, String mirror) {
        return answer(screen, mirror, "The command would apply to", "It would be refused for");
    }

    Answer outcome(Screen screen, String mirror, String verb) {
        return answer(screen, mirror, verb, "The command did not complete for");
    }

    private Answer answer(Screen screen, String mirror, String success, String failure) {
        Answer answer = new Answer(screen);
        List<TopicResult> accepted = accepted();
        if (!accepted.isEmpty()) {
            answer.verdict(success + " " + Numbers.of(accepted.size(), "topic") + " in mirror " + mirror + ": "
                    + names(accepted));
        }
        if (!refused().isEmpty()) {
            answer.verdict(failure + " " + counted(refused()));
        }
        addRefusals(answer.findings());
        addWarnings(answer.findings(), notice -> true);
        addNotes(answer.findings(), accepted);
        return answer;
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
        for (Notice notice : response.notices()) {
            withoutCode.remove(notice.text());
            if (shown.test(notice)) {
                findings.addWarning(notice);
            }
        }
        withoutCode.forEach(text -> findings.add("warning", null, "Warning: " + text));
    }

    /** Adds the causes of each topic, or its message if it has none. */
    public static void addNotes(Findings findings, List<TopicResult> topics) {
        PlanLines.addTo(findings, topics);
        topics.stream()
                .filter(topic -> topic.causes().isEmpty() && topic.errorMessage() != null)
                .forEach(topic -> findings.add("note", topic.topic(), topic.errorMessage()));
    }
}
