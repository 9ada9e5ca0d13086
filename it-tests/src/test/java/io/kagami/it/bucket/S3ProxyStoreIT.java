package io.kagami.it.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.KeyMaterial;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3ProxyStoreIT extends S3Contract {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String LOG_CLASSES = "-Xlog:class+load:file=classes.log:none";

    private final int tlsPort = Ports.free();
    private CertificateAuthority authority;

    @Override
    S3Server start() throws Exception {
        authority = new CertificateAuthority(TestDirs.fresh("s3proxy-ca"), "bucket");
        Map<String, String> files = authority.issue("s3", "127.0.0.1").keyStore("PKCS12");
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(
                KeyStore.getInstance(
                        new File(files.get("ssl.keystore.location")), KeyMaterial.STORE_PASSWORD.toCharArray()),
                files.getOrDefault("ssl.key.password", KeyMaterial.STORE_PASSWORD)
                        .toCharArray());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        return S3Server.s3Proxy("s3proxy-store", tlsPort, tls);
    }

    /** S3Proxy asks for the body before it checks the signature, and then breaks the connection of a large one. */
    @Override
    int refusedBytes() {
        return 100;
    }

    @Test
    void anUntrustedCertificateIsRefused() {
        try (ObjectStore untrusted = open(withTls())) {
            assertFails(Kind.MISCONFIGURED, () -> untrusted.get("c/1"));
        }
    }

    @Test
    @FullTier
    void aBrokerStartsWithoutItsKeysAndBacksUpOverTlsOnceTheyAppear(@TempDir Path dir) throws Exception {
        Map<String, String> config = withTls();
        Path keys = Path.of(
                config.put("bucket.credentials", dir.resolve("credentials").toString()));
        config.put("bucket.interval.ms", "500");
        Map<String, String> trust = authority.root().trustStore("JKS");
        try (KagamiProcess kagami = KagamiProcess.stopped("bucket-tls", config)) {
            kagami.jvmOptions(List.of(
                            LOG_CLASSES,
                            "-Daws.disableEc2Metadata=true",
                            "-Daws.defaultsMode=auto",
                            "-Djavax.net.ssl.trustStore=" + trust.get("ssl.truststore.location")))
                    .start();
            Eventually.succeeds(
                    PATIENCE, () -> assertThat(kagami.http("/metrics").body()).contains("code=\"BUCKET_DENIED\""));

            Files.copy(keys, dir.resolve("credentials"));
            Eventually.succeeds(PATIENCE, () -> assertThat(store.directories())
                    .anySatisfy(prefix -> assertThat(keys(store, PointKey.directory(prefix), ""))
                            .isNotEmpty()));
            assertThat(kagami.logText()).doesNotContain(S3Server.SECRET_KEY);
            assertThat(loaded(kagami, "software.amazon.*S3Client")).isNotEmpty();
            assertThat(loaded(kagami, ".*(EC2MetadataUtils|InstanceProfile.*Provider)"))
                    .isEmpty();
        }
    }

    @Test
    @FullTier
    void aBrokerWithoutABucketLoadsNoClassOfTheSdk() throws IOException {
        try (KagamiProcess kagami = KagamiProcess.stopped("no-bucket", Map.of())) {
            kagami.jvmOptions(List.of(LOG_CLASSES)).start();
            assertThat(kagami.httpStatus("/metrics")).isEqualTo(200);
            kagami.sigterm();
            assertThat(loaded(kagami, "io.kagami.broker.Broker")).isNotEmpty();
            assertThat(loaded(kagami, "(software.amazon|org.apache.hc).*")).isEmpty();
        }
    }

    private static List<String> loaded(KagamiProcess kagami, String pattern) throws IOException {
        return Files.readAllLines(kagami.dir().resolve("classes.log")).stream()
                .map(line -> line.split(" ", 2)[0])
                .filter(name -> name.matches(pattern))
                .toList();
    }

    private Map<String, String> withTls() {
        Map<String, String> secure = new HashMap<>(settings);
        secure.put("bucket.endpoint", "https://127.0.0.1:" + tlsPort);
        return secure;
    }
}
