package io.kagami.it.support;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import org.junit.jupiter.api.Assumptions;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

/** An S3 server on 127.0.0.1, with static keys and without telemetry. Closing it deletes its objects. */
public final class S3Server implements AutoCloseable {
    public static final String ACCESS_KEY = "kagami-test-id";
    public static final String SECRET_KEY = "kagami-test-secret";

    /** The only key of MinIO's KMS. */
    public static final String KMS_KEY = "kagami-test-key";

    static {
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    private final Path dir;
    private final Path data;
    private final Path credentials;
    private final URI endpoint;
    private final S3Client client;
    private AutoCloseable server;
    /** Null if it runs in this JVM. */
    private Process process;

    private S3Server(String name) throws IOException {
        dir = TestDirs.fresh(name).toAbsolutePath();
        data = Files.createDirectory(dir.resolve("data"));
        credentials = Files.writeString(
                dir.resolve("credentials"),
                "[default]\naws_access_key_id = " + ACCESS_KEY + "\naws_secret_access_key = " + SECRET_KEY + "\n");
        endpoint = URI.create("http://127.0.0.1:" + Ports.free());
        client = client(endpoint);
    }

    /** The plain SDK, for a proxy in front of a server. */
    public static S3Client client(URI endpoint) {
        return S3Client.builder()
                .endpointOverride(endpoint)
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .build();
    }

    /** Runs in this JVM, and has no object lock. */
    public static S3Server s3Proxy(String name) throws Exception {
        return s3Proxy(name, builder -> {});
    }

    /** Also listens with TLS on another port. */
    public static S3Server s3Proxy(String name, int tlsPort, SSLContext tls) throws Exception {
        return s3Proxy(
                name,
                builder -> builder.secureEndpoint(URI.create("https://127.0.0.1:" + tlsPort))
                        .sslContext(tls));
    }

    private static S3Server s3Proxy(String name, Consumer<S3Proxy.Builder> options) throws Exception {
        S3Server s3 = new S3Server(name);
        S3Proxy.Builder builder = S3Proxy.builder()
                .blobStore(new FilesystemNio2BlobStore(s3.data.toString()))
                .endpoint(s3.endpoint)
                .awsAuthentication(AuthenticationType.AWS_V4, ACCESS_KEY, SECRET_KEY)
                .metricsEnabled(false)
                .stopTimeout(0);
        options.accept(builder);
        S3Proxy proxy = builder.build();
        proxy.start();
        s3.server = proxy::stop;
        return s3;
    }

    /** Runs {@code weed} from the PATH, or skips the test. */
    public static S3Server seaweedFs(String name) throws IOException {
        requireInstalled("weed", "SeaweedFS");
        S3Server s3 = new S3Server(name);
        s3.run(s3.weedCommand(), Map.of());
        return s3;
    }

    /** Runs {@code minio} from the PATH, or skips the test. */
    public static S3Server minio(String name) throws IOException {
        requireInstalled("minio", "MinIO");
        S3Server s3 = new S3Server(name);
        s3.run(
                List.of(
                        "minio",
                        "server",
                        "--address",
                        s3.endpoint.getAuthority(),
                        "--certs-dir",
                        "certs",
                        s3.data.toString()),
                Map.of(
                        "MINIO_ROOT_USER",
                        ACCESS_KEY,
                        "MINIO_ROOT_PASSWORD",
                        SECRET_KEY,
                        "MINIO_KMS_SECRET_KEY",
                        KMS_KEY + ":" + Base64.getEncoder().encodeToString(new byte[32]),
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_CALLHOME_ENABLE",
                        "off"));
        return s3;
    }

    private static void requireInstalled(String program, String product) {
        if (!Cli.works("sh", "-c", "command -v " + program)) {
            String reason = program + " is not installed";
            Announce.skipped("a test against " + product, reason);
            Assumptions.abort(reason);
        }
    }

    private void run(List<String> command, Map<String, String> environment) throws IOException {
        String program = command.get(0);
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve(program + ".log").toFile());
        builder.environment().putAll(environment);
        Process started = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly));
        process = started;
        server = () -> started.destroyForcibly().waitFor();
        // SeaweedFS's gateway responds before the volume server has registered.
        Eventually.within(Duration.ofSeconds(60))
                .failFast(program + " has exited; see " + dir, () -> !started.isAlive())
                .ignoreExceptions()
                .untilAsserted(() -> {
                    if (client.listBuckets().buckets().isEmpty()) {
                        newBucket("ready");
                    }
                    client.putObject(put -> put.bucket("ready").key("probe"), RequestBody.fromBytes(new byte[4096]));
                });
    }

    private List<String> weedCommand() throws IOException {
        Files.writeString(dir.resolve("s3.json"), """
                {"identities": [{"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]}]}
                """.formatted(ACCESS_KEY, SECRET_KEY));
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "-logtostderr",
                "server",
                "-dir=" + data,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-volume.max=500",
                "-volume.minFreeSpace=100MiB",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port=" + endpoint.getPort(),
                "-s3.port.grpc=" + Ports.free(),
                "-s3.port.iceberg=0"));
        for (String part : List.of("master", "volume", "filer")) {
            command.add("-" + part + ".port=" + Ports.free());
            command.add("-" + part + ".port.grpc=" + Ports.free());
        }
        return command;
    }

    /** SeaweedFS keeps its connections, but does not respond until {@link #resume}. */
    public void pause() {
        Cli.run("kill", List.of("-STOP", "" + process.pid())).ok();
    }

    public void resume() {
        Cli.run("kill", List.of("-CONT", "" + process.pid())).ok();
    }

    /** The plain SDK. */
    public S3Client client() {
        return client;
    }

    /** Returns the broker configs for the prefix {@code backup/} in it. */
    public Map<String, String> newBucket(String bucket) {
        client.createBucket(create -> create.bucket(bucket));
        return settings(bucket);
    }

    /** As {@link #newBucket}, but nobody can remove a version for a day. */
    public Map<String, String> newLockedBucket(String bucket) {
        client.createBucket(create -> create.bucket(bucket).objectLockEnabledForBucket(true));
        client.putObjectLockConfiguration(put -> put.bucket(bucket)
                .objectLockConfiguration(lock -> lock.objectLockEnabled(ObjectLockEnabled.ENABLED)
                        .rule(rule -> rule.defaultRetention(retention -> retention
                                .mode(ObjectLockRetentionMode.COMPLIANCE)
                                .days(1)))));
        return settings(bucket);
    }

    /**
     * As {@link #newLockedBucket}, with keys whose policy denies each upload that does not request {@link #KMS_KEY}. It needs MinIO, which applies
     * bucket policies only to anonymous users, so the policy is that of a session.
     */
    public Map<String, String> newLockedKmsBucket(String bucket) throws IOException {
        Map<String, String> settings = new HashMap<>(newLockedBucket(bucket));
        String policy = """
                {"Version": "2012-10-17", "Statement": [
                  {"Effect": "Allow", "Action": ["s3:ListBucket", "s3:ListBucketVersions"], "Resource": "arn:aws:s3:::BUCKET"},
                  {"Effect": "Allow", "Action": ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject"], "Resource": "arn:aws:s3:::BUCKET/backup/*"},
                  {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::BUCKET/*",
                   "Condition": {"StringNotEquals": {"s3:x-amz-server-side-encryption": "aws:kms"}}},
                  {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::BUCKET/*",
                   "Condition": {"StringNotEquals": {"s3:x-amz-server-side-encryption-aws-kms-key-id": "KEY"}}}]}
                """.replace("BUCKET", bucket).replace("KEY", KMS_KEY);
        try (StsClient sts = StsClient.builder()
                .endpointOverride(endpoint)
                .region(Region.US_EAST_1)
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)))
                .build()) {
            Credentials keys = sts.assumeRole(role -> role.roleArn(CloudMock.ROLE_ARN)
                            .roleSessionName(bucket)
                            .durationSeconds(3_600)
                            .policy(policy))
                    .credentials();
            Path file = Files.write(
                    dir.resolve(bucket + ".credentials"),
                    List.of(
                            "[default]",
                            "aws_access_key_id = " + keys.accessKeyId(),
                            "aws_secret_access_key = " + keys.secretAccessKey(),
                            "aws_session_token = " + keys.sessionToken()));
            settings.put("bucket.credentials", file.toString());
        }
        settings.put("bucket.encryption", "aws:kms");
        settings.put("bucket.kms.key.id", KMS_KEY);
        return settings;
    }

    public Map<String, String> settings(String bucket) {
        return Map.of(
                "bucket.url", "s3://" + bucket + "/backup",
                "bucket.endpoint", endpoint.toString(),
                "bucket.credentials", credentials.toString());
    }

    @Override
    public void close() {
        try (client) {
            server.close();
            TestDirs.remove(data);
        } catch (Exception e) {
            throw new IllegalStateException("cannot stop the S3 server in " + dir, e);
        }
    }
}
