package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.mirrors.action.OperationAction;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;

/** What a failover and a drain share: their screens lead with the topics that become writable, and the loss. */
abstract class StopAction extends OperationAction {
    private final boolean drain;

    StopAction(Screen screen, Clusters clusters, boolean drain) {
        super(screen, clusters, PrivateApi.STOP_MIRROR_TOPICS, Change.STOP);
        this.drain = drain;
    }

    @Override
    protected Answer forecast(MirrorResponse response) {
        StopPreview preview = new StopPreview(response, drain);
        return preview.hasFigures() || preview.lacksQuorum()
                ? preview.answer(screen)
                : refusedCut(response).orElseGet(() -> super.forecast(response));
    }

    private Optional<Answer> refusedCut(MirrorResponse response) {
        String ofAll = suggest(
                "failover", List.of(mirror), " --topics all --consistent" + given("--offset-gap") + " --dry-run");
        String kept = given("--topics", "--exclude", "--force", "--offset-gap");
        return CutRefusal.of(response)
                .map(refusal ->
                        refusal.answer(screen, flags -> suggest("failover", List.of(mirror), kept + flags), ofAll));
    }

    @Override
    protected boolean isFutile(MirrorResponse preview) {
        return super.isFutile(preview) || CutRefusal.of(preview).isPresent();
    }

    @Override
    protected boolean statesConsequence(MirrorResponse response) {
        return !new StopPreview(response, drain).lacksQuorum()
                && new ChangeScreen(response).having(StatusCode.STOP_BLOCKED).isEmpty();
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
        return refusedCut(response).orElseGet(() -> stopped(response));
    }

    private Answer stopped(MirrorResponse response) {
        ChangeScreen change = new ChangeScreen(response);
        StopResult result = new StopResult(change, spec.name());
        if (!result.hasFigures()) {
            return super.outcome(response);
        }
        Answer answer = result.answer(screen, mirror, this::lookUp);
        return result.hasTimedOut()
                ? answer.next("Once that is fixed", repetition())
                : answer.next(suggest(result.nextSubcommand(), List.of(mirror), ""));
    }
}
