package io.kagami.cli.mirrors.role;

import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** The screen for a failover that was refused as a whole because of the cut. The response repeats the cause for each topic. */
record CutRefusal(MirrorResponse response, Notice cause) {
    /** Empty if the cut has refused nothing, or if a topic has been stopped or would be. */
    static Optional<CutRefusal> of(MirrorResponse response) {
        ChangeScreen change = new ChangeScreen(response);
        if (change.accepted().stream().anyMatch(CutRefusal::changes)) {
            return Optional.empty();
        }
        return change.refused().stream()
                .flatMap(topic -> topic.causes().stream())
                .filter(cause -> cause.code().startsWith("CUT_"))
                .findFirst()
                .map(cause -> new CutRefusal(response, cause));
    }

    private static boolean changes(TopicResult topic) {
        return ChangeScreen.has(topic, StatusCode.STOP_FORECAST)
                || (topic.loss() != null && !ChangeScreen.has(topic, StatusCode.ALREADY_STOPPED));
    }

    /**
     * @param failover the same command with other flags for its mode, each preceded by a space
     * @param ofAll previews a consistent failover of all topics
     */
    Answer answer(Screen screen, UnaryOperator<String> failover, String ofAll) {
        Answer answer = new Answer(screen);
        new ChangeScreen(response).addChoice(answer);
        if (cause.is(StatusCode.CUT_DISCARDS_MUCH)) {
            answer.verdict("The cut would discard " + cause.values().get("span")
                            + " of copied records, so no topic is stopped.")
                    .verdict("Choose the failover with a flag.")
                    .next("With the cut", failover.apply(" --consistent"));
            CutFacts.addBothCosts(answer, cause);
        } else {
            answer.verdict(
                    cause.is(StatusCode.CUT_WOULD_BE_SPENT)
                            ? "The failover would cost other topics their cut, so no topic is stopped."
                            : "A consistent failover is not possible, so no topic is stopped.");
            answer.findings().add(null, cause);
        }
        if (cause.is(StatusCode.CUT_WOULD_BE_SPENT) || cause.is(StatusCode.CUT_NEEDS_TOPICS)) {
            answer.next(ofAll);
        } else {
            answer.orNext("Without the cut", failover.apply(" --covered-offsets"));
        }
        List<TopicResult> others = response.topics().stream()
                .filter(topic -> !topic.causes().contains(cause))
                .toList();
        new ChangeScreen(new MirrorResponse(response.errorCode(), null, others, List.of()))
                .addRefusals(answer.findings());
        return answer;
    }
}
