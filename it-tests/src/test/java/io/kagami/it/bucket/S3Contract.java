package io.kagami.it.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.it.support.S3Server;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** What every S3 server does alike. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class S3Contract extends StoreContract {
    S3Server server;

    abstract S3Server start() throws Exception;

    /** The size of an upload whose refusal reaches the client. */
    abstract int refusedBytes();

    @BeforeAll
    void startServer() throws Exception {
        server = start();
    }

    @AfterAll
    void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    Map<String, String> newBucket(String name) {
        return server.newBucket(name);
    }

    @Test
    void wrongKeysAreDeniedUntilTheFileIsCorrected(@TempDir Path dir) throws IOException {
        String right = Files.readString(Path.of(settings.get("bucket.credentials")));
        Path file = Files.writeString(dir.resolve("credentials"), right.replace(S3Server.SECRET_KEY, "wrong"));
        Map<String, String> own = new HashMap<>(settings);
        own.put("bucket.credentials", file.toString());
        try (ObjectStore denied = open(own)) {
            assertFails(Kind.DENIED, () -> denied.put("c/1", List.of(ByteBuffer.allocate(refusedBytes()))));
            assertFails(Kind.DENIED, () -> denied.get("c/1"));
            assertFails(Kind.DENIED, () -> keys(denied, "c/", ""));
            assertFails(Kind.DENIED, () -> denied.delete(List.of("c/1")));

            Files.writeString(file, right);
            put(denied, "c/1", "stored");
        }
        assertThat(store.get("c/1")).isEqualTo(bytes("stored"));
    }

    @Test
    void anAbsentBucketIsNeitherEmptyNorALoss() {
        try (ObjectStore absent = open(server.settings("absent"))) {
            assertFails(Kind.MISCONFIGURED, () -> keys(absent, "c/", ""));
            assertFails(Kind.MISCONFIGURED, absent::directories);
            assertFails(Kind.MISCONFIGURED, () -> absent.get("c/1"));
        }
    }

    @Test
    void theServerChecksContentMd5() {
        assertThatThrownBy(() -> server.client()
                        .putObject(
                                put -> put.bucket(BucketConfig.of(settings).bucket())
                                        .key("backup/c/1")
                                        .contentMD5("A".repeat(22) + "=="),
                                RequestBody.fromString("changed on the way")))
                .isInstanceOf(S3Exception.class);
        assertFails(Kind.MISSING, () -> store.get("c/1"));
    }
}
