package io.kagami.cli.mirrors.role;

import io.kagami.cli.ledger.ReceiptSummary;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.StatusCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The screen for the result of a failover or a drain.
 *
 * @param noun "failover" or "drain"
 */
public record StopResult(ChangeScreen change, String noun) {
    /** Reads from the cluster; empty if that fails. */
    public interface Lookup {
        <T> Optional<T> read(Function<Wire, T> request);
    }

    /** Reads the latest receipt of each of these topics; empty if that fails. */
    private interface Receipts {
        Optional<Map<String, Receipt>> of(Predicate<String> topics);
    }

    /** False for a broker that sends only text. */
    public boolean hasFigures() {
        return change.accepted().stream().allMatch(topic -> topic.loss() != null);
    }

    /** Whether topics are still mirrored, and only because a drain has timed out. */
    boolean hasTimedOut() {
        List<TopicResult> refused = change.refused();
        return !refused.isEmpty()
                && refused.stream().allMatch(topic -> ChangeScreen.has(topic, StatusCode.NOT_DRAINED));
    }

    public String nextSubcommand() {
        return change.refused().isEmpty() ? "receipt" : "describe";
    }

    /** The screen, without the next command. */
    public Answer answer(Screen screen, String mirror, Lookup lookup) {
        List<TopicResult> refused = change.refused();
        Answer answer = new Answer(screen);
        if (CutFacts.has(change.response().notices(), StatusCode.CUT_NOT_USED)) {
            answer.verdict(CutFacts.NOT_USED);
        }
        if (!refused.isEmpty()) {
            answer.verdict("The " + noun + " did not complete for " + ChangeScreen.counted(refused));
        }
        if (change.hasMissedCut()) {
            answer.verdict(CutFacts.MISSED);
        }
        change.addChoice(answer);
        change.addRefusals(answer.findings());
        // The receipts have the details of the cut.
        change.addWarnings(
                answer.findings(),
                notice -> Stream.of(StatusCode.CUT_REACHED, StatusCode.CUT_COUNTED, StatusCode.CUT_MISSED)
                        .noneMatch(notice::is));
        // A topic that was migrated earlier must not be taken for one that this command has stopped.
        Map<Boolean, List<TopicResult>> earlier = change.accepted().stream()
                .collect(Collectors.partitioningBy(topic -> ChangeScreen.has(topic, StatusCode.ALREADY_STOPPED)));
        boolean repeated = earlier.get(false).isEmpty();
        List<TopicResult> counted = earlier.get(repeated);
        if (!counted.isEmpty()) {
            answer.verdict(Numbers.of(counted.size(), "topic") + (counted.size() == 1 ? " is" : " are")
                    + (repeated ? " already" : "") + " writable: " + ChangeScreen.names(counted));
            addCost(
                    answer,
                    counted,
                    topics -> lookup.read(
                            wire -> ReceiptSummary.latest(new Ledger(wire, screen::printError), mirror, topics)));
        }
        if (!repeated && !earlier.get(true).isEmpty()) {
            answer.fact("Stopped before", ChangeScreen.names(earlier.get(true)) + "; not changed by this command");
        }
        return hasTimedOut() ? answer.fact("Still mirrored", ChangeScreen.names(refused)) : answer;
    }

    /** The response has the loss. The group offsets and the differences are in the receipts, and otherwise only in its text. */
    private static void addCost(Answer answer, List<TopicResult> writable, Receipts source) {
        Map<String, FailoverLoss> losses = new LinkedHashMap<>();
        writable.forEach(topic -> losses.put(topic.topic(), topic.loss()));
        LossFacts.addLoss(answer, losses);
        source.of(losses::containsKey)
                // An operation that is read later may have been followed by another failover.
                .filter(receipts ->
                        losses.keySet().stream().allMatch(topic -> isOf(receipts.get(topic), losses.get(topic))))
                .ifPresentOrElse(
                        receipts -> new ReceiptSummary(receipts).addDetails(answer),
                        () -> ChangeScreen.addNotes(answer.findings(), writable));
    }

    private static boolean isOf(Receipt receipt, FailoverLoss loss) {
        return receipt != null && receipt.stoppedAtMs() == loss.stoppedAtMs();
    }
}
