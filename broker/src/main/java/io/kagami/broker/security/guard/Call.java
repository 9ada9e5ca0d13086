package io.kagami.broker.security.guard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

/** A request on its way through a guard to its handler. */
public record Call(Request request, Session session, Access access, ClusterImage image, Handler handler) {
    static final short TOPIC_DENIED = Errors.TOPIC_AUTHORIZATION_FAILED.code();
    static final short GROUP_DENIED = Errors.GROUP_AUTHORIZATION_FAILED.code();

    /** An element that was removed from the request, and the error code to report for it. */
    record Rejected<T>(T element, short error) {}

    <B> B body(Class<B> type) {
        return type.cast(request.body() instanceof PrivateMessage message ? message.body() : request.body());
    }

    short version() {
        return request.version();
    }

    CompletionStage<ApiMessage> proceed() {
        return handler.handle(request, session);
    }

    /** Calls the handler, then edits its response. */
    <R extends ApiMessage> CompletionStage<ApiMessage> proceed(Class<R> type, Consumer<R> edit) {
        return proceed().thenApply(response -> {
            edit.accept(type.cast(response));
            return response;
        });
    }

    CompletionStage<ApiMessage> require(AclOperation operation, AclResource type, String name, Guard then) {
        return access.check(operation, type, name)
                ? then.check(this)
                : fail(errorOf(type), denial(operation, type, name));
    }

    CompletionStage<ApiMessage> fail(Errors error, String message) {
        return completedFuture(ErrorResponses.of(request, error, message));
    }

    String denial(AclOperation operation, AclResource type, String name) {
        return Printable.of(session.principal()) + " needs " + operation + " on " + type + " " + Printable.of(name)
                + ".";
    }

    static Errors errorOf(AclResource type) {
        return switch (type) {
            case TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
            case TRANSACTIONAL_ID -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
        };
    }

    Errors error(AclOperation operation, AclResource type, String name) {
        return access.check(operation, type, name) ? Errors.NONE : errorOf(type);
    }

    /** An unknown ID is rejected here: the topic could appear before the handler runs, and would go unchecked. */
    Errors topicError(AclOperation operation, boolean byId, Uuid id, String name) {
        Optional<String> topic = byId ? image.topic(id).map(TopicImage::name) : Optional.of(name);
        return topic.map(known -> error(operation, AclResource.TOPIC, known)).orElse(Errors.UNKNOWN_TOPIC_ID);
    }

    boolean seesTopic(String name) {
        return access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, name);
    }

    /** Removes the elements that the client has no right to, and returns them. */
    <T> List<T> removeDenied(
            Collection<T> elements, AclOperation operation, AclResource type, Function<T, String> name) {
        return map(reject(elements, element -> error(operation, type, name.apply(element))), Rejected::element);
    }

    /** Removes the elements that have an error, and returns them. */
    static <T> List<Rejected<T>> reject(Collection<T> elements, Function<T, Errors> check) {
        List<Rejected<T>> rejected = new ArrayList<>();
        List<T> kept = new ArrayList<>(elements.size());
        for (T element : elements) {
            Errors error = check.apply(element);
            if (error == Errors.NONE) {
                kept.add(element);
            } else {
                rejected.add(new Rejected<>(element, error.code()));
            }
        }
        if (!rejected.isEmpty()) {
            replace(elements, kept);
        }
        return rejected;
    }

    /** Each removal from one of Kafka's hash collections can take quadratic time, so the collection is filled again instead. */
    private static <T> void replace(Collection<T> elements, List<T> kept) {
        if (elements instanceof ImplicitLinkedHashCollection<?> hashed) {
            hashed.clear(0);
            for (T each : kept) {
                ImplicitLinkedHashCollection.Element element = (ImplicitLinkedHashCollection.Element) each;
                element.setPrev(ImplicitLinkedHashCollection.INVALID_INDEX);
                element.setNext(ImplicitLinkedHashCollection.INVALID_INDEX);
            }
        } else {
            elements.clear();
        }
        elements.addAll(kept);
    }

    static <T, R> List<R> map(Collection<T> elements, Function<T, R> mapper) {
        return elements.stream().map(mapper).toList();
    }

    static <T> List<T> filter(Collection<T> elements, Predicate<T> keep) {
        return elements.stream().filter(keep).toList();
    }

    /** The handler's results, followed by one for each denied element. */
    static <T, R> List<R> append(List<R> results, List<T> denied, Function<T, R> result) {
        return denied.isEmpty()
                ? results
                : Stream.concat(results.stream(), denied.stream().map(result)).toList();
    }
}
