package io.kagami.broker.bucket.store;

import io.kagami.broker.config.BucketConfig;
import io.kagami.protocol.platform.Platform;
import java.net.URI;
import java.time.Duration;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The SDK's client and its credentials. The first request builds the client, which takes a second that a start should not wait for. */
final class S3Session {
    static final int ATTEMPTS = 5;

    /** A larger upload waits for the server's consent. Otherwise a refusal would appear as a broken connection. */
    private static final long EXPECT_CONTINUE_BYTES = 64 << 10;

    private record Request(Call call, AwsCredentials credentials) {}

    /** The synchronous client signs and sends on the calling thread. */
    private static final ThreadLocal<Request> CURRENT = new ThreadLocal<>();

    private final BucketConfig config;
    private final Duration timeout;
    private final Duration backoff;
    private S3Transport transport;
    private S3Client client;
    private ProviderChain chain;
    private boolean closed;

    /** @param backoff before the second attempt */
    S3Session(BucketConfig config, Duration timeout, Duration backoff) {
        this.config = config;
        this.timeout = timeout;
        this.backoff = backoff;
    }

    /** @param operation S3's name for the request */
    <T> T send(Call call, String operation, String key, Function<S3Client, T> request) throws BucketException {
        AwsCredentials credentials = credentials();
        CURRENT.set(new Request(call, credentials));
        try {
            return request.apply(client());
        } catch (RuntimeException e) {
            throw new S3Failures(config, credentials).translate(operation, key, e);
        } finally {
            CURRENT.remove();
        }
    }

    synchronized void close() {
        closed = true;
        if (transport != null) {
            transport.close();
        }
        if (client != null) {
            client.close();
        }
        if (chain != null) {
            chain.close();
        }
    }

    private AwsCredentials credentials() throws BucketException {
        if (!config.credentials().equals(BucketConfig.CHAIN)) {
            return CredentialsFile.read(Platform.current().path(config.credentials()));
        }
        return chain().resolve();
    }

    private synchronized ProviderChain chain() {
        if (chain == null) {
            chain = new ProviderChain();
        }
        return chain;
    }

    private synchronized S3Client client() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
        if (transport == null) {
            transport = new S3Transport(timeout, () -> CURRENT.get().call());
        }
        if (client == null) {
            client = build();
        }
        return client;
    }

    /** Sets the region and the defaults mode, because the SDK would otherwise ask the instance metadata for them. */
    private S3Client build() {
        AwsCredentialsProvider credentials = () -> CURRENT.get().credentials();
        Duration backoffMax = timeout.dividedBy(6);
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(transport)
                .region(Region.of(config.region()))
                .defaultsMode(DefaultsMode.STANDARD)
                .credentialsProvider(credentials)
                .putAuthScheme(new Md5Signing())
                .disableS3ExpressSessionAuth(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.pathStyleAccessEnabled(config.pathStyle())
                        .expectContinueThresholdInBytes(EXPECT_CONTINUE_BYTES))
                .overrideConfiguration(sdk -> sdk.defaultProfileFile(
                                ProfileFile.aggregator().build())
                        .addExecutionInterceptor(new GoogleGenerations())
                        .retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(ATTEMPTS)
                                .doNotRetryWhen(retry -> hasExpiredKeys(retry.failure()))
                                .backoffStrategy(BackoffStrategy.exponentialDelay(backoff, backoffMax))
                                .throttlingBackoffStrategy(
                                        BackoffStrategy.exponentialDelay(backoff.multipliedBy(5), backoffMax))
                                .build()));
        if (!config.endpoint().isEmpty()) {
            builder.endpointOverride(URI.create(config.endpoint()));
        }
        return builder.build();
    }

    /** The SDK would retry with new keys, but all attempts of a request have the same ones. */
    private static boolean hasExpiredKeys(Throwable failure) {
        return failure instanceof AwsServiceException refusal && refusal.isAuthenticationError();
    }
}
