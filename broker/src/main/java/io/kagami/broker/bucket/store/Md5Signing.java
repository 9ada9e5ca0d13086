package io.kagami.broker.bucket.store;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignRequest;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignedRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.IdentityProvider;
import software.amazon.awssdk.identity.spi.IdentityProviders;

/**
 * Signature Version 4 with one hash of each body, in the signed header Content-MD5. Object lock and DeleteObjects need a checksum, and some
 * servers ignore or refuse the newer ones. The SDK's signer does not see the body, because without TLS it would hash it a second time.
 */
final class Md5Signing implements AwsV4AuthScheme, AwsV4HttpSigner {
    private final AwsV4HttpSigner standard = AwsV4HttpSigner.create();

    @Override
    public String schemeId() {
        return SCHEME_ID;
    }

    @Override
    public IdentityProvider<AwsCredentialsIdentity> identityProvider(IdentityProviders providers) {
        return providers.identityProvider(AwsCredentialsIdentity.class);
    }

    @Override
    public AwsV4HttpSigner signer() {
        return this;
    }

    @Override
    public SignedRequest sign(SignRequest<? extends AwsCredentialsIdentity> request) {
        if (request.payload().isEmpty()) {
            return standard.sign(request);
        }
        ContentStreamProvider body = request.payload().get();
        SignedRequest head = standard.sign(request.toBuilder()
                .request(request.request().toBuilder()
                        .putHeader("Content-MD5", md5(body))
                        .removeHeader("x-amz-sdk-checksum-algorithm")
                        .build())
                .payload(null)
                .putProperty(CHECKSUM_ALGORITHM, null)
                .putProperty(PAYLOAD_SIGNING_ENABLED, false)
                .putProperty(CHUNK_ENCODING_ENABLED, false)
                .build());
        return head.toBuilder().payload(body).build();
    }

    @Override
    public CompletableFuture<AsyncSignedRequest> signAsync(AsyncSignRequest<? extends AwsCredentialsIdentity> request) {
        return standard.signAsync(request);
    }

    private static String md5(ContentStreamProvider body) {
        try {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            Call.transfer(body.newStream(), new DigestOutputStream(OutputStream.nullOutputStream(), md5));
            return Base64.getEncoder().encodeToString(md5.digest());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
