package io.kagami.broker.bucket.store;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.log.disk.FileReason;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/** Reads the keys of an AWS credentials file. Unlike the SDK's provider, it follows no setting that runs a program or asks a server. */
final class CredentialsFile {
    private static final int BYTES_MAX = 1 << 20;
    private static final String DEFAULT = "default";
    private static final Pattern PROFILE = Pattern.compile("\\[([^]]*)].*");
    private static final Pattern SETTING = Pattern.compile("(\\w+)\\h*=\\h*([\"']?)(\\p{Graph}+)\\2(\\h+[#;].*)?");

    private CredentialsFile() {}

    /** Uses the default profile, or the only one. Settings before the first profile belong to the default one. */
    static AwsCredentials read(Path file) throws BucketException {
        Map<String, Map<String, String>> profiles = new HashMap<>();
        String name = DEFAULT;
        for (String line : text(file).lines().map(String::strip).toList()) {
            Matcher profile = PROFILE.matcher(line);
            Matcher setting = SETTING.matcher(line);
            if (profile.matches()) {
                name = profile.group(1).strip();
            } else if (setting.matches()) {
                profiles.computeIfAbsent(name, any -> new HashMap<>())
                        .put(setting.group(1).toLowerCase(Locale.ROOT), setting.group(3));
            }
        }
        Map<String, String> chosen =
                profiles.size() == 1 ? profiles.values().iterator().next() : profiles.getOrDefault(DEFAULT, Map.of());
        String id = chosen.get("aws_access_key_id");
        String secret = chosen.get("aws_secret_access_key");
        String token = chosen.get("aws_session_token");
        if (id == null || secret == null) {
            throw failure("needs aws_access_key_id and aws_secret_access_key in its [default] profile");
        }
        return token == null ? AwsBasicCredentials.create(id, secret) : AwsSessionCredentials.create(id, secret, token);
    }

    private static String text(Path file) throws BucketException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(BYTES_MAX), StandardCharsets.UTF_8).replace("\uFEFF", "");
        } catch (IOException e) {
            throw failure("cannot be read: " + FileReason.of(e));
        }
    }

    private static BucketException failure(String reason) {
        return new BucketException(Kind.DENIED, "", "the credentials file " + reason);
    }
}
