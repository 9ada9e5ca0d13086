package io.kagami.broker.bucket.store;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;

/** A bucket request failed, or an object is not what was stored. The message names the object, and has no secret. */
public final class BucketException extends IOException {
    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** The bucket works, and lacks the object. */
        MISSING,
        DAMAGED,
        /** A later release has written the object. */
        UNSUPPORTED,
        DENIED,
        THROTTLED,
        /** An outage or a timeout. A write may still take effect. */
        UNAVAILABLE,
        /** The bucket does not exist, or the settings cannot work. */
        MISCONFIGURED
    }

    private final Kind kind;
    private final String key;

    public BucketException(Kind kind, String key, String reason) {
        super(key.isEmpty() ? reason : key + ": " + reason);
        this.kind = kind;
        this.key = key;
    }

    public Kind kind() {
        return kind;
    }

    /** Empty if the failure concerns no single object. */
    public String key() {
        return key;
    }

    public Notice notice() {
        return switch (kind) {
            case MISSING -> StatusCode.BUCKET_OBJECT_MISSING.of("key", key);
            case DAMAGED -> StatusCode.BUCKET_OBJECT_DAMAGED.of("reason", getMessage());
            case UNSUPPORTED -> StatusCode.BUCKET_OBJECT_UNSUPPORTED.of("key", key);
            case DENIED -> StatusCode.BUCKET_DENIED.of("reason", getMessage());
            case THROTTLED -> StatusCode.BUCKET_THROTTLED.of("reason", getMessage());
            case UNAVAILABLE -> StatusCode.BUCKET_UNAVAILABLE.of("reason", getMessage());
            case MISCONFIGURED -> StatusCode.BUCKET_MISCONFIGURED.of("reason", getMessage());
        };
    }

    /** Whether the object is at fault, and not the bucket. */
    public boolean isLoss() {
        return kind == Kind.MISSING || kind == Kind.DAMAGED;
    }

    /** Throws this failure unless it {@link #isLoss}. */
    public BucketException requireLoss() throws BucketException {
        if (!isLoss()) {
            throw this;
        }
        return this;
    }
}
