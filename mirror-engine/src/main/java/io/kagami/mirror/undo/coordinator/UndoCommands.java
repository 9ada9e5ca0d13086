package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.Kind;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Runs the stops, restores, pushes and handovers of one undo as ordinary stored operations, and shows what they wait for. Used on the mirror's loop only. */
record UndoCommands(UndoContext context, Operation undo, UndoProgress progress) {
    /** Completes with the results of its topics. */
    CompletableFuture<List<TopicResult>> run(Kind kind, List<String> topics, Flag... permits) {
        if (topics.isEmpty()) {
            return completedFuture(List.of());
        }
        String id = undo.request().id() + "-" + kind.name().toLowerCase(Locale.ROOT) + "-"
                + MirrorOperation.newId().substring(0, 12);
        boolean takesPatterns = kind == Kind.STOP || kind == Kind.RESTORE;
        TopicRequest selection = new TopicRequest(
                takesPatterns ? topics.stream().map(CommandText::onlyMatching).toList() : topics,
                List.of(),
                Set.of(permits));
        return follow(new OperationRequest(
                id, kind, selection, kind == Kind.HANDOVER ? undo.request().timeoutMs() : 0));
    }

    /** Waits for those that an earlier coordinator or an earlier command has begun for these topics. */
    CompletableFuture<?> awaitRunning(List<String> topics) {
        MirrorContext mirror = context.mirror();
        List<OperationRequest> running = mirror.cluster().operations().of(mirror.name()).stream()
                .map(StoredOperation::request)
                .filter(request ->
                        request != null && request.selection().permits().contains(Mark.UNDO))
                .filter(request -> topics.stream()
                        .anyMatch(name -> request.selection().topics().contains(name)
                                || request.selection().topics().contains(CommandText.onlyMatching(name))))
                .toList();
        // The topics' roles show the outcome.
        return context.flow().each(running, 1, request -> follow(request).exceptionally(failure -> List.of()));
    }

    private CompletableFuture<List<TopicResult>> follow(OperationRequest request) {
        return context.flow()
                .iterate(
                        Optional.<MirrorResponse>empty(),
                        Optional::isPresent,
                        running -> context.retry(() -> context.submit().apply(request))
                                .thenApply(status -> {
                                    progress.show(
                                            status.waitingFor() == null
                                                    ? null
                                                    : UndoProgress.detailOf(status.waitingFor()));
                                    return Optional.ofNullable(status.result());
                                }))
                .thenApply(ended -> {
                    MirrorResponse result = ended.orElseThrow();
                    progress.show(null);
                    if (result.errorCode() != 0) {
                        throw new Refused(result.errorCode(), result.errorMessage());
                    }
                    return result.topics();
                });
    }
}
