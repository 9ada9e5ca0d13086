package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.PatternLoop;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.mirror.core.BoundedRegex;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Starts the admin requests that carry patterns on the {@link PatternLoop}. The patterns of a mirror command are first tried on this cluster's
 * topics, so that expensive ones never reach the mirror's loop. A command with only names or {@code all} never waits here.
 */
public final class PatternAdmission implements Handler {
    private final Handler handler;
    private final PatternLoop patterns;
    private final Supplier<ClusterImage> image;

    public PatternAdmission(Handler handler, PatternLoop patterns, Supplier<ClusterImage> image) {
        this.handler = handler;
        this.patterns = patterns;
        this.image = image;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        List<String> words = request.body() instanceof PrivateMessage message ? patternsOf(message) : List.of();
        if (words.isEmpty() && !altersClientMetrics(request.body())) {
            return handler.handle(request, session);
        }
        return patterns.submit(session, PatternLoop.WAIT_MS, budget -> {
                    try {
                        for (BoundedRegex regex : TopicSelector.admit(words)) {
                            image.get().topics().keySet().forEach(topic -> budget.matches(regex, topic));
                        }
                    } catch (IllegalArgumentException e) {
                        return refuse(request, Errors.INVALID_REQUEST, "--topics or --exclude: " + e.getMessage());
                    }
                    return handler.handle(request, session);
                })
                .exceptionally(failure -> Causes.of(failure) instanceof ShardUnavailable busy
                        ? refuse(request, Errors.REQUEST_TIMED_OUT, busy.getMessage())
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(Function.identity());
    }

    private static CompletionStage<ApiMessage> refuse(Request request, Errors error, String message) {
        return CompletableFuture.completedFuture(ErrorResponses.of(request, error, Printable.text(message)));
    }

    private static List<String> patternsOf(PrivateMessage message) {
        Object body = message.body() instanceof PlanClusterMirrorRequest plan ? plan.start() : message.body();
        if (!(body instanceof MirrorTopicsRequest command)) {
            return List.of();
        }
        List<String> words = Stream.concat(
                        command.topics().stream()
                                .filter(word -> word.equals(TopicSelector.ALL) || !TopicSelector.plainName(word)),
                        command.exclude().stream())
                .toList();
        return words.equals(List.of(TopicSelector.ALL)) ? List.of() : words;
    }

    private static boolean altersClientMetrics(ApiMessage body) {
        byte type = ConfigResource.Type.CLIENT_METRICS.id();
        return (body instanceof AlterConfigsRequestData whole
                        && whole.resources().stream().anyMatch(resource -> resource.resourceType() == type))
                || (body instanceof IncrementalAlterConfigsRequestData edits
                        && edits.resources().stream().anyMatch(resource -> resource.resourceType() == type));
    }
}
