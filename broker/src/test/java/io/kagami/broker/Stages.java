package io.kagami.broker;

import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;

/** The outcomes of the asynchronous calls between the engine and the nodes. */
public final class Stages {
    private Stages() {}

    public static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    /** The code of its refusal, or NONE. */
    public static Errors errorOf(CompletionStage<?> call) {
        return get(call.handle(
                (done, failure) -> failure == null ? Errors.NONE : Errors.forCode(Refused.codeOf(Causes.of(failure)))));
    }
}
