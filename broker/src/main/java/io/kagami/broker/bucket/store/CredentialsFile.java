package io.kagami.broker.bucket.store;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.config.TextFile;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileProperty;

/** Reads the keys of an AWS credentials file. Unlike the SDK's provider, it follows no setting that runs a program or asks a server. */
final class CredentialsFile {
    private static final int BYTES_MAX = 1 << 20;
    private static final String SUBJECT = "the credentials file";

    private CredentialsFile() {}

    /** Uses the default profile, or the only one. */
    static AwsCredentials read(Path file) throws BucketException {
        Map<String, Profile> profiles = profiles(file);
        Profile chosen = profiles.size() == 1 ? profiles.values().iterator().next() : profiles.get("default");
        Map<String, String> keys = chosen == null ? Map.of() : chosen.properties();
        String id = keys.getOrDefault(ProfileProperty.AWS_ACCESS_KEY_ID, "");
        String secret = keys.getOrDefault(ProfileProperty.AWS_SECRET_ACCESS_KEY, "");
        String token = keys.getOrDefault(ProfileProperty.AWS_SESSION_TOKEN, "");
        if (id.isEmpty() || secret.isEmpty()) {
            throw failure("needs aws_access_key_id and aws_secret_access_key in its [default] profile");
        }
        // The SDK keeps quotes, and joins an indented line to the value above it.
        if (Stream.of(id, secret, token).anyMatch(key -> key.matches("(?s)([\"']).*\\1|.*\n.*"))) {
            throw failure(
                    "has a key in quotes or on several lines; write it after the = without quotes, and indent no line");
        }
        return token.isEmpty()
                ? AwsBasicCredentials.create(id, secret)
                : AwsSessionCredentials.create(id, secret, token);
    }

    private static Map<String, Profile> profiles(Path file) throws BucketException {
        try {
            return ProfileFile.builder()
                    .content(TextFile.read(file, SUBJECT, BYTES_MAX))
                    .type(ProfileFile.Type.CREDENTIALS)
                    .build()
                    .profiles();
        } catch (InvalidConfig e) {
            throw new BucketException(Kind.DENIED, "", e.getMessage());
        } catch (IllegalArgumentException e) {
            // The SDK names the line, but does not quote it.
            throw failure(
                    "needs a [default] line, and below it key = value lines without an indent: " + e.getMessage());
        }
    }

    private static BucketException failure(String reason) {
        return new BucketException(Kind.DENIED, "", SUBJECT + " " + reason);
    }
}
