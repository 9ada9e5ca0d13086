package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.ledger.ReceiptSummary;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.StatusCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** What a failover and a drain share: their screens lead with the topics that become writable, and the loss. */
abstract class StopAction extends OperationAction {
    private final boolean drain;

    StopAction(Screen screen, Clusters clusters, boolean drain) {
        super(screen, clusters, PrivateApi.STOP_MIRROR_TOPICS, "Stopped");
        this.drain = drain;
    }

    @Override
    protected Answer forecast(MirrorResponse response) {
        StopPreview preview = new StopPreview(response, drain);
        return preview.hasFigures() || preview.lacksQuorum() ? preview.answer(screen) : super.forecast(response);
    }

    @Override
    protected boolean statesConsequence(MirrorResponse response) {
        StopPreview preview = new StopPreview(response, drain);
        return preview.hasFigures() && !preview.lacksQuorum();
    }

    @Override
    protected String afterDryRun(MirrorResponse response) {
        if (new StopPreview(response, drain).lacksQuorum()) {
            return suggest("check", List.of(mirror), given("--topics", "--exclude"));
        }
        return drain && new StopPreview(response, true).isOutage()
                ? suggest("failover", List.of(mirror), given("--topics", "--exclude"))
                : repetition();
    }

    @Override
    protected Answer outcome(MirrorResponse response) {
        ChangeScreen change = new ChangeScreen(response);
        List<TopicResult> writable = change.accepted();
        List<TopicResult> refused = change.refused();
        if (writable.stream().anyMatch(topic -> topic.loss() == null)) {
            return super.outcome(response);
        }
        Answer answer = new Answer(screen);
        if (!refused.isEmpty()) {
            answer.verdict("The " + spec.name() + " did not complete for " + ChangeScreen.counted(refused));
        }
        change.addRefusals(answer.findings());
        change.addWarnings(answer.findings(), notice -> true);
        // A topic that was migrated earlier must not be taken for one that this command has stopped.
        Map<Boolean, List<TopicResult>> earlier = writable.stream()
                .collect(Collectors.partitioningBy(
                        topic -> topic.causes().stream().anyMatch(cause -> cause.is(StatusCode.ALREADY_STOPPED))));
        boolean repeated = earlier.get(false).isEmpty();
        List<TopicResult> counted = earlier.get(repeated);
        if (!counted.isEmpty()) {
            answer.verdict(Numbers.of(counted.size(), "topic") + (counted.size() == 1 ? " is" : " are")
                    + (repeated ? " already" : "") + " writable: " + ChangeScreen.names(counted));
            addCost(answer, counted);
        }
        if (!repeated && !earlier.get(true).isEmpty()) {
            answer.fact("Stopped before", ChangeScreen.names(earlier.get(true)) + "; not changed by this command");
        }
        if (refused.isEmpty()) {
            return answer.next(suggest("receipt", List.of(mirror), ""));
        }
        boolean timedOut = refused.stream()
                .allMatch(topic -> topic.causes().stream().anyMatch(cause -> cause.is(StatusCode.NOT_DRAINED)));
        return timedOut
                ? answer.fact("Still mirrored", ChangeScreen.names(refused)).next("Once that is fixed", repetition())
                : answer.next(suggest("describe", List.of(mirror), ""));
    }

    /** The response has the loss. The group offsets and the differences are in the receipts, and otherwise only in its text. */
    private void addCost(Answer answer, List<TopicResult> writable) {
        Map<String, FailoverLoss> losses = new LinkedHashMap<>();
        writable.forEach(topic -> losses.put(topic.topic(), topic.loss()));
        LossFacts.addLoss(answer, losses);
        lookUp(wire -> ReceiptSummary.latest(wire, mirror, losses::containsKey))
                .filter(receipts -> receipts.size() == losses.size())
                .ifPresentOrElse(
                        receipts -> new ReceiptSummary(receipts).addDetails(answer),
                        () -> ChangeScreen.addNotes(answer.findings(), writable));
    }
}
