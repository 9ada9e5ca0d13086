package io.kagami.broker.bucket.store;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.protocol.Causes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.NoHttpResponseException;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.profiles.ProfileProperty;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The providers of the AWS SDK's default chain, in its order. As there, the first one that has keys is kept. Thread-safe.
 *
 * <p>{@code DefaultCredentialsProvider} reports failures only as text, which can quote a profile, a token or the output of a credential process, and so must
 * not be shown. With it, the 11 failures of {@code ProviderChainIT} would get one message without AWS's error code, and an outage of STS would not be retried.
 */
final class ProviderChain {
    /** @param explanation is empty if the provider may merely be unused */
    private record Source(
            AwsCredentialsProvider provider, Function<RuntimeException, Optional<BucketException>> explanation) {}

    private final List<Source> sources = List.of(
            new Source(SystemPropertyCredentialsProvider.create(), any -> Optional.empty()),
            new Source(EnvironmentVariableCredentialsProvider.create(), any -> Optional.empty()),
            new Source(WebIdentityTokenFileCredentialsProvider.create(), ProviderChain::explainWebIdentity),
            new Source(ProfileCredentialsProvider.create(), ProviderChain::explainProfile),
            new Source(ContainerCredentialsProvider.builder().build(), ProviderChain::explainContainer),
            new Source(InstanceProfileCredentialsProvider.create(), any -> Optional.empty()));

    /** Null until a provider has had keys. */
    private volatile Source chosen;

    AwsCredentials resolve() throws BucketException {
        Source known = chosen;
        List<BucketException> causes = new ArrayList<>();
        for (Source source : known == null ? sources : List.of(known)) {
            try {
                AwsCredentials credentials = source.provider().resolveCredentials();
                chosen = source;
                return credentials;
            } catch (RuntimeException e) {
                source.explanation().apply(e).ifPresent(causes::add);
            }
        }
        throw causes.isEmpty()
                ? denied(
                        "the AWS SDK's provider chain has no credentials; check the AWS_ variables, the profile or the role")
                : causes.get(0);
    }

    void close() {
        for (Source source : sources) {
            if (source.provider() instanceof SdkAutoCloseable provider) {
                provider.close();
            }
        }
    }

    private static Optional<BucketException> explainWebIdentity(RuntimeException failure) {
        if (Causes.find(failure, FileSystemException.class).isPresent()) {
            return Optional.of(denied("the file of AWS_WEB_IDENTITY_TOKEN_FILE cannot be read"));
        }
        return explainRequest(failure, "the web identity", "");
    }

    private static Optional<BucketException> explainProfile(RuntimeException failure) {
        if (profileHas(ProfileProperty.LOGIN_SESSION)) {
            return explainRequest(failure, "the profile", "; run aws login")
                    .or(() -> Optional.of(denied("the profile has no valid session; run aws login")));
        }
        if (!profileHas(ProfileProperty.SSO_ACCOUNT_ID)) {
            return explainRequest(failure, "the profile", "");
        }
        return explainRequest(failure, "the SSO profile", "; check the profile's role, or run aws sso login")
                .or(() -> Optional.of(denied("the SSO profile has no valid session; run aws sso login")));
    }

    private static Optional<BucketException> explainContainer(RuntimeException failure) {
        boolean used = isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)
                || isSet(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI);
        return used ? Optional.of(denied("the container's credentials endpoint has issued no keys")) : Optional.empty();
    }

    /** Empty unless a request to STS, IAM Identity Center or AWS Sign-In has failed. */
    private static Optional<BucketException> explainRequest(RuntimeException failure, String user, String remedy) {
        Optional<AwsServiceException> response =
                Causes.find(failure, AwsServiceException.class).filter(e -> e.awsErrorDetails() != null);
        if (response.isPresent()) {
            return Optional.of(refused(response.get(), user, remedy));
        }
        return Causes.find(failure, IOException.class)
                .filter(ProviderChain::isNetworkFailure)
                .map(e -> new BucketException(
                        Kind.UNAVAILABLE,
                        "",
                        "STS, SSO or Sign-In does not respond to the request for the keys of " + user + " ("
                                + e.getClass().getSimpleName() + ")"));
    }

    private static BucketException refused(AwsServiceException response, String user, String remedy) {
        String name = response.awsErrorDetails().serviceName();
        String service = "Sts".equalsIgnoreCase(name) ? "STS" : "Signin".equalsIgnoreCase(name) ? "Sign-In" : "SSO";
        String code = response.awsErrorDetails().errorCode();
        String reason = service + " has refused the keys of " + user + " with "
                + (code != null && code.matches("[A-Za-z.]{1,64}") ? code : "HTTP status " + response.statusCode());
        if (response.isThrottlingException()) {
            return new BucketException(Kind.THROTTLED, "", reason);
        }
        return response.statusCode() >= 500
                ? new BucketException(Kind.UNAVAILABLE, "", reason)
                : denied(reason + remedy);
    }

    /** Other I/O errors come from a cached token or a credential process. */
    private static boolean isNetworkFailure(IOException failure) {
        return failure instanceof SocketException
                || failure instanceof UnknownHostException
                || failure instanceof InterruptedIOException
                || failure instanceof SSLException
                || failure instanceof NoHttpResponseException;
    }

    private static boolean profileHas(String property) {
        try {
            return ProfileFile.defaultProfileFile()
                    .profile(ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow())
                    .flatMap(profile -> profile.property(property))
                    .isPresent();
        } catch (RuntimeException malformed) {
            // The general message points to the profile, and does not quote it.
            return false;
        }
    }

    private static boolean isSet(SdkSystemSetting setting) {
        return setting.getStringValue().isPresent();
    }

    private static BucketException denied(String reason) {
        return new BucketException(Kind.DENIED, "", reason);
    }
}
