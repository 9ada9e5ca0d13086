package io.kagami.cli.mirrors.role;

import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.mirrors.report.Outage;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.Findings;
import io.kagami.cli.view.GapFacts;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.OffsetFacts;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The screen for the dry run of a failover or a drain. */
final class StopPreview {
    private final ChangeScreen change;
    private final boolean drain;
    private final Optional<Notice> outage;
    private final Map<String, StopForecast> forecasts = new LinkedHashMap<>();
    /** One for each topic of a consistent failover; otherwise empty. */
    private final List<Notice> cuts;

    StopPreview(MirrorResponse response, boolean drain) {
        this.change = new ChangeScreen(response);
        this.drain = drain;
        this.outage = response.notices().stream()
                .filter(notice -> notice.is(StatusCode.STOP_WITHOUT_SOURCE) || notice.is(StatusCode.FROZEN_FAILOVER))
                .findAny();
        this.cuts = change.accepted().stream()
                .flatMap(topic -> topic.causes().stream())
                .filter(cause -> cause.is(StatusCode.CUT_FORECAST))
                .toList();
        change.accepted().forEach(topic -> topic.causes()
                .forEach(cause -> StopForecast.of(cause).ifPresent(each -> forecasts.put(topic.topic(), each))));
    }

    /** False if no topic would be stopped, and for a broker that sends only text. */
    boolean hasFigures() {
        return !forecasts.isEmpty();
    }

    boolean lacksQuorum() {
        return Outage.lacksQuorum(change.response().notices());
    }

    boolean isOutage() {
        return outage.isPresent();
    }

    Answer answer(Screen screen) {
        Answer answer = new Answer(screen);
        List<TopicResult> blocked = change.having(StatusCode.DRAIN_BLOCKED, StatusCode.STOP_BLOCKED);
        List<TopicResult> stopped = change.accepted().stream()
                .filter(topic -> forecasts.containsKey(topic.topic())
                        && !ChangeScreen.has(topic, StatusCode.DRAIN_BLOCKED, StatusCode.STOP_BLOCKED))
                .toList();
        if (CutFacts.has(change.response().notices(), StatusCode.CUT_NOT_USED)) {
            answer.verdict(CutFacts.NOT_USED);
        }
        outage.ifPresent(notice -> answer.verdict(Outage.verdict(notice)));
        answer.verdict(verdict(blocked));
        if (!change.refused().isEmpty()) {
            answer.verdict("It would be refused for " + ChangeScreen.counted(change.refused()));
        }
        change.addChoice(answer);
        if (!stopped.isEmpty() && !lacksQuorum()) {
            addCost(answer, stopped, drain && !blocked.isEmpty());
        }
        // An outage has its time in the verdict. Any other state of the source, such as a wrong cluster ID, is a
        // finding.
        outage.filter(notice -> !notice.values().containsKey("since"))
                .map(notice -> notice.values().get("source"))
                .ifPresent(state -> answer.fact("Source", Printable.text(state)));
        change.addRefusals(answer.findings());
        blocked.forEach(topic -> addFindings(answer.findings(), topic));
        answer.findings().markAsReasons();
        answer.findings().showAllSevere();
        change.addWarnings(
                answer.findings(),
                notice -> !notice.is(StatusCode.STOP_WITHOUT_SOURCE) && !notice.is(StatusCode.CUT_COUNTED));
        change.accepted().forEach(topic -> addFindings(answer.findings(), topic));
        return answer;
    }

    private String verdict(List<TopicResult> blocked) {
        if (lacksQuorum()) {
            return Outage.NO_QUORUM;
        }
        String scope = change.refused().isEmpty() ? "" : " for " + Numbers.of(forecasts.size(), "topic");
        if (!drain && !blocked.isEmpty()) {
            return "The failover would not finish now for " + ChangeScreen.counted(blocked);
        } else if (!drain) {
            return (cuts.isEmpty() ? "A" : "A consistent") + " failover is possible" + scope
                    + (isOutage() ? "." : ". The source responds, so consider a drain instead.");
        }
        if (isOutage()) {
            return "A drain cannot finish without the source; a failover can.";
        }
        return blocked.isEmpty()
                ? "A drain is possible" + scope
                        + (change.having(StatusCode.DRAIN_AWAITS_QUIET).isEmpty()
                                ? "."
                                : " if the applications have left the source.")
                : "The drain is blocked for " + ChangeScreen.counted(blocked);
    }

    private void addCost(Answer answer, List<TopicResult> stopped, boolean afterTimeout) {
        Map<String, FailoverLoss> losses = new LinkedHashMap<>();
        stopped.forEach(
                topic -> losses.put(topic.topic(), forecasts.get(topic.topic()).loss()));
        int partitions = losses.keySet().stream()
                .mapToInt(topic -> forecasts.get(topic).partitions())
                .sum();
        answer.fact(
                "Topics",
                stopped.size() + " (" + Numbers.of(partitions, "partition") + ") "
                        + (stopped.size() == 1 ? "becomes" : "become") + " writable"
                        + (afterTimeout ? " after the timeout" : "") + ": " + ChangeScreen.names(stopped));
        if (drain) {
            FailoverLoss lag = LossFacts.total(losses.values());
            answer.fact(
                    "Records lost",
                    "none; the drain waits for lag 0 (now " + Numbers.count(lag.exact() ? lag.records() : -1) + ")");
            answer.fact("Afterwards", "writes to the source are no longer mirrored");
        } else {
            LossFacts.addLoss(answer, losses);
            if (!cuts.isEmpty()) {
                CutFacts.addForecast(answer, cuts);
            }
            OffsetFacts.add(answer, stopped.stream().flatMap(this::offsets).toList());
            CutFacts.addAssumption(
                    answer, !cuts.isEmpty() && CutFacts.has(change.response().notices(), StatusCode.CUT_COUNTED));
        }
        GapFacts.addForecast(answer, stopped.stream().flatMap(topic -> topic.causes().stream()));
        List<TopicResult> forwarded = stopped.stream()
                .filter(topic -> ChangeScreen.has(topic, StatusCode.FORWARD_ENDS))
                .toList();
        if (!forwarded.isEmpty()) {
            answer.fact(
                    "Forwarding",
                    "ends for " + ChangeScreen.names(forwarded) + "; producers on this cluster keep running");
        }
    }

    private Stream<OffsetFacts.Topic> offsets(TopicResult topic) {
        StopForecast forecast = forecasts.get(topic.topic());
        return Stream.ofNullable(forecast.offsetsAgeMs())
                .map(ageMs -> new OffsetFacts.Topic(
                        ageMs, forecast.unread(), ChangeScreen.has(topic, StatusCode.CUT_FORECAST)));
    }

    private void addFindings(Findings findings, TopicResult topic) {
        StopForecast forecast = forecasts.get(topic.topic());
        if (forecast == null) {
            ChangeScreen.addNotes(findings, List.of(topic));
            return;
        }
        topic.causes().stream()
                .filter(cause -> !cause.is(StatusCode.STOP_FORECAST) && !cause.is(StatusCode.FORWARD_ENDS))
                .filter(cause -> !cause.is(StatusCode.CUT_FORECAST))
                .filter(cause -> !cause.is(StatusCode.STOP_BLOCKED) || !lacksQuorum())
                .filter(cause -> !cause.is(StatusCode.OFFSET_GAP_FORECAST))
                .filter(cause -> !isOutage() || !Outage.explains(cause))
                .forEach(cause -> Outage.addFinding(findings, topic.topic(), cause, isOutage()));
        forecast.findings().forEach((name, text) -> {
            List<Consequence> consequences =
                    switch (name) {
                        case StopForecast.DIFFERENCES -> forecast.consequences();
                        case StopForecast.FAILED -> List.of(Consequence.LOSES);
                        default -> List.of();
                    };
            String kind = name + consequences;
            findings.add(kind, topic.topic(), text);
            consequences.forEach(consequence -> findings.setConsequence(kind, consequence));
        });
    }
}
