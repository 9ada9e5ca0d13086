package io.kagami.protocol.client.admin;

import io.kagami.protocol.Causes;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.protocol.Errors;

/**
 * The value or the error for one key of a request.
 *
 * @param value null after an error, and for requests that return nothing
 * @param message the broker's, or null; it is neither bounded nor escaped
 * @param failure why no broker returned a result for the key; null if one did
 */
public record Result<V>(V value, short errorCode, String message, Throwable failure) {
    private static final class Omitted extends UnknownServerException {
        private static final long serialVersionUID = 1L;

        Omitted() {
            super("the response omits a requested result");
        }
    }

    public static <V> Result<V> of(V value) {
        return new Result<>(value, Errors.NONE.code(), null, null);
    }

    /** The value is read only if the code is NONE. */
    static <V> Result<V> of(short errorCode, String message, Supplier<V> value) {
        return new Result<>(errorCode == 0 ? value.get() : null, errorCode, message, null);
    }

    static Result<Void> status(short errorCode, String message) {
        return new Result<>(null, errorCode, message, null);
    }

    /** The error is that of a Kafka exception, and otherwise NETWORK_EXCEPTION. */
    public static <V> Result<V> failed(Throwable failure) {
        Throwable cause = Causes.of(failure);
        Errors error = cause instanceof ApiException ? Errors.forException(cause) : Errors.NETWORK_EXCEPTION;
        return new Result<>(null, error.code(), null, cause);
    }

    static <V> Result<V> omitted() {
        return failed(new Omitted());
    }

    public boolean ok() {
        return errorCode == 0;
    }

    /** Whether the broker responded, but without a result for the key. */
    public boolean isOmitted() {
        return failure instanceof Omitted;
    }

    public Errors error() {
        return Errors.forCode(errorCode);
    }

    /** The failure's message, or the name of the broker's error. */
    public String reason() {
        return failure == null
                ? error().name()
                : Objects.requireNonNullElse(
                        failure.getMessage(), failure.getClass().getSimpleName());
    }
}
