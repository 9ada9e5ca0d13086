package io.kagami.it.support;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** An S3 server on 127.0.0.1, with static keys and without telemetry. Closing it deletes its objects. */
public final class S3Server implements AutoCloseable {
    public static final String ACCESS_KEY = "kagami-test-id";
    public static final String SECRET_KEY = "kagami-test-secret";

    static {
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    private final Path dir;
    private final Path data;
    private final Path credentials;
    private final URI endpoint;
    private final S3Client client;
    private AutoCloseable server;
    /** Null unless it is SeaweedFS. */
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
        return s3Proxy(name, builder -> builder.secureEndpoint(URI.create("https://127.0.0.1:" + tlsPort))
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
        if (!Cli.works("sh", "-c", "command -v weed")) {
            String reason = "weed is not installed";
            Announce.skipped("a test against SeaweedFS", reason);
            Assumptions.abort(reason);
        }
        S3Server s3 = new S3Server(name);
        Process weed = new ProcessBuilder(s3.weedCommand())
                .directory(s3.dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(s3.dir.resolve("weed.log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(weed::destroyForcibly));
        s3.process = weed;
        s3.server = () -> weed.destroyForcibly().waitFor();
        // The gateway responds before the volume server has registered.
        Eventually.within(Duration.ofSeconds(60))
                .failFast("weed has exited; see " + s3.dir, () -> !weed.isAlive())
                .ignoreExceptions()
                .untilAsserted(() -> {
                    if (s3.client.listBuckets().buckets().isEmpty()) {
                        s3.newBucket("ready");
                    }
                    s3.client.putObject(put -> put.bucket("ready").key("probe"), RequestBody.fromBytes(new byte[4096]));
                });
        return s3;
    }

    private List<String> weedCommand() throws IOException {
        Files.writeString(
                dir.resolve("s3.json"),
                """
                {"identities": [{"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]}]}
                """
                        .formatted(ACCESS_KEY, SECRET_KEY));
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
