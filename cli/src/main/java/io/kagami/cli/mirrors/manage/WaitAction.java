package io.kagami.cli.mirrors.manage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.mirrors.action.OperationWait;
import io.kagami.cli.mirrors.role.StopResult;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.MirrorOperation;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors wait}: follows an operation that another command has begun. */
@Command(
        name = "wait",
        customSynopsis = "kagami mirrors wait NAME ID [OPTIONS]",
        description = {"Wait for an operation and print its result.", "'kagami mirrors operations' lists the IDs."},
        footer = {"  kagami mirrors wait prod 5f1c9a7e02b4d368"})
public final class WaitAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Parameters(index = "1", paramLabel = "ID")
    private String id;

    public WaitAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        MirrorResult output = MirrorResult.ofTopics(this, mirror, false);
        try (Wire wire = connect()) {
            DescribeMirrorOperationsResponse response = wire.mirrors(
                    PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                    new DescribeMirrorOperationsRequest(mirror, id),
                    DescribeMirrorOperationsResponse.class);
            if (response.errorCode() != 0) {
                throw output.refusal(response.errorCode(), response.errorMessage());
            }
            MirrorOperation found = response.operations().stream()
                    .findAny()
                    .orElseThrow(() -> output.refusal(
                            Errors.RESOURCE_NOT_FOUND.code(),
                            "there is no such operation; `"
                                    + suggest(CommandText.of("mirrors operations {mirror}", mirror))
                                    + "` lists the recent ones"));
            MirrorResponse result = found.result() != null
                    ? found.result()
                    : new OperationWait(
                                    mirror,
                                    id,
                                    this::connect,
                                    new OperationView(screen, json, mirror, topic -> true),
                                    suggest("wait", List.of(mirror, id), ""))
                            .attach(wire);
            Change change = switch (found.kind()) {
                case START -> Change.START;
                case STOP, DRAIN -> Change.STOP;
                case RESTORE -> Change.RESTORE;
                case PUSH -> Change.PUSH_OR_OFF;
                case HANDOVER -> Change.HANDOVER;
                case UNDO -> Change.UNDO;
                case ACCEPT -> Change.ACCEPT;
                case UNKNOWN -> Change.OTHER;
            };
            ChangeScreen outcome = new ChangeScreen(result);
            if (isConcise() && outcome.hasTopics()) {
                print(answer(outcome, change, found.kind())
                        .fact("Operation", id + ", begun at " + Instant.ofEpochSecond(found.createdAtMs() / 1000))
                        .lines(0));
                return outcome.exitCode();
            }
            boolean plan = change == Change.PUSH_OR_OFF || change == Change.HANDOVER;
            return (plan ? output.asPlan() : output).print(result, change.verb());
        }
    }

    private Answer answer(ChangeScreen outcome, Change change, MirrorOperation.Kind kind) {
        StopResult stop = new StopResult(outcome, kind == MirrorOperation.Kind.DRAIN ? "drain" : "failover");
        if (change != Change.STOP || !stop.hasFigures()) {
            return outcome.outcome(this, mirror, change);
        }
        return stop.answer(screen, mirror, this::lookUp).next(suggest(stop.nextSubcommand(), List.of(mirror), ""));
    }
}
