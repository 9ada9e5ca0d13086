package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.partition.Replica;
import io.kagami.mirror.Texts;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Runs a round's requests to this broker's bucket on threads of their own, so that the round can abandon a hung one. Thread-safe. */
public final class BucketAccess implements AccessCalls {
    static final long READ_TIMEOUT_MS = 15_000;

    interface Request<T> {
        T send(ObjectStore store) throws BucketException;
    }

    private final Optional<BucketConfig> config;
    private final Optional<ObjectStore> store;
    private final MirrorCredentials credentials;
    private final Supplier<List<Replica>> replicas;

    public BucketAccess(
            Optional<BucketConfig> config,
            Optional<ObjectStore> store,
            MirrorCredentials credentials,
            Supplier<List<Replica>> replicas) {
        this.replicas = replicas;
        this.config = config;
        this.store = store;
        this.credentials = credentials;
    }

    Optional<BucketConfig> config() {
        return config;
    }

    MirrorCredentials credentials() {
        return credentials;
    }

    String ownUrl() {
        return config.map(BucketConfig::url).orElse("");
    }

    @Override
    public CompletionStage<String> url() {
        return CompletableFuture.completedFuture(ownUrl());
    }

    Notice differsFrom(String url) {
        return StatusCode.BACKUP_URL_DIFFERS.of(
                "own",
                config.map(BucketConfig::url).orElse("not set"),
                "url",
                url.isEmpty() ? "another broker's bucket" : url);
    }

    @Override
    public CompletionStage<Optional<Notice>> probe(int coordinator, String url, String key) {
        if (!url.equals(ownUrl())) {
            return CompletableFuture.completedFuture(Optional.of(differsFrom(url)));
        }
        return send(READ_TIMEOUT_MS, bucket -> {
                    try {
                        bucket.read(key, 0, ByteBuffer.allocate(1));
                    } catch (BucketException e) {
                        if (e.kind() == BucketException.Kind.MISSING) {
                            return Optional.of(StatusCode.BACKUP_NOT_SHARED.of("coordinator", coordinator, "url", url));
                        } else if (!e.isLoss()) {
                            throw e;
                        }
                    }
                    return Optional.<Notice>empty();
                })
                .exceptionally(failure -> Optional.of(causeOf(failure)));
    }

    @Override
    public CompletionStage<Boolean> opens(String sample) {
        return send(READ_TIMEOUT_MS, bucket -> credentials.unseal(sample).isPresent());
    }

    @Override
    public CompletionStage<List<Evicted>> evicted() {
        return CompletableFuture.completedFuture(replicas.get().stream()
                .filter(replica ->
                        replica.readable() && !replica.view().evicted().isEmpty())
                .map(replica -> new Evicted(replica.id(), replica.view().localStartOffset()))
                .toList());
    }

    <T> CompletableFuture<T> send(long timeoutMs, Request<T> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Platform.current().spawn("bucket-request", () -> {
            try {
                result.complete(request.send(store.orElseThrow()));
            } catch (BucketException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return Tasks.orTimeout(result, timeoutMs)
                .exceptionallyCompose(failure -> failure instanceof TimeoutException
                        ? unavailable("no response within " + timeoutMs / 1000 + " s")
                        : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<T> unavailable(String reason) {
        return CompletableFuture.failedFuture(new BucketException(BucketException.Kind.UNAVAILABLE, "", reason));
    }

    static Notice causeOf(Throwable failure) {
        Throwable cause = Causes.of(failure);
        return cause instanceof BucketException bucket
                ? bucket.notice()
                : StatusCode.BACKUP_STEP_FAILED.of(
                        "reason", cause instanceof TimeoutException ? "it timed out" : Texts.reason(cause));
    }
}
