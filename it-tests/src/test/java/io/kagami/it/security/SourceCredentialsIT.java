package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.security.AuditedKagami;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredKafka;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Credentials belong to one mirror, can be changed while it runs, and are stored encrypted. */
@FullTier
class SourceCredentialsIT {
    private static final String KEY_STORE = "ssl.keystore.location";

    @AutoClose
    private static SecuredKafka source;

    @AutoClose
    private static AuditedKagami kagami;

    private static Path brokerFiles;

    @BeforeAll
    static void start() throws Exception {
        source = new SecuredKafka("credentials", "4.4.0");
        source.scramListener("SCRAM");
        source.scramListener("SECOND");
        source.listener("MTLS", "SSL", Map.of("ssl.client.auth", "required"));
        source.start();
        brokerFiles = Files.createDirectories(source.dir().resolve("broker-files"));
        kagami = new AuditedKagami("credentials", source, Map.of("mirror.allowed.paths", brokerFiles.toString()));
    }

    @Test
    void twoMirrorsUseTheirOwnCredentials() throws Exception {
        kagami.mirrorAs("alice", "of-alice", source.scramClient("SCRAM", "alice"));
        kagami.mirrorAs("bob", "of-bob", source.scramClient("SCRAM", "bob"));
        kagami.assertMirrors("of-alice");
    }

    @Test
    void aPasswordIsRotatedLive() throws Exception {
        kagami.mirrorAs("carol", "password", source.scramClient("SCRAM", "carol"));
        String password = Canary.password("rotated");
        // The mirror is changed first: the failure proves that it has dropped the old password and its sessions.
        kagami.run(
                        "configs --alter --entity-type cluster-mirrors --entity-name password --add-config",
                        "sasl.jaas.config=" + Jaas.password(Jaas.SCRAM, "carol", password))
                .ok();
        kagami.awaitStatus("password", "authentication failed");
        source.setPassword("SCRAM-SHA-512", "carol", password);
        kagami.assertMirrors("password");
    }

    @Test
    void aCertificateIsRotatedLive() throws Exception {
        kagami.mirrorAs("CN=old", "certificate", source.client("MTLS").with(keyStore("old", "PKCS12")));
        source.allow("CN=new", "certificate");
        kagami.alter("certificate", keyStore("new", "PKCS12")).ok();
        source.revoke("CN=old", "certificate", AclOperation.READ);
        kagami.assertMirrors("certificate");
        kagami.assertMirrors("certificate");
    }

    @Test
    void credentialsAreRotatedWhileTheSourceIsDown() throws Exception {
        Path keyFile = Files.copy(Path.of(keyStore("old", "PEM").get(KEY_STORE)), brokerFiles.resolve("client.pem"));
        Path caFile = Files.writeString(
                brokerFiles.resolve("ca.pem"), source.ca().root().certificatePem());
        kagami.mirrorAs(
                "CN=old",
                "down-file",
                source.client("MTLS")
                        .with("ssl.truststore.location", caFile.toString())
                        .with("ssl.keystore.type", "PEM")
                        .with(KEY_STORE, keyFile.toString()),
                "--broker-paths");
        kagami.mirrorAs("CN=old", "down-upload", source.client("MTLS").with(keyStore("old", "JKS")));
        kagami.mirrorAs("dave", "down-password", source.scramClient("SCRAM", "dave"));
        Map<String, String> password = source.setPassword("SCRAM-SHA-512", "dave", Canary.password("rotated"));
        source.allow("CN=new", "down-file");
        source.allow("CN=new", "down-upload");

        source.process().stop(1);
        try {
            kagami.awaitStatus("down-password", "connection refused");
            Files.move(Path.of(keyStore("new", "PEM").get(KEY_STORE)), keyFile, StandardCopyOption.ATOMIC_MOVE);
            kagami.alter("down-upload", keyStore("new", "JKS")).ok();
            kagami.alter("down-password", password).ok();
        } finally {
            source.process().resume(1);
        }

        source.revoke("CN=old", "down-file", AclOperation.READ);
        source.revoke("CN=old", "down-upload", AclOperation.READ);
        List.of("down-password", "down-file", "down-upload").forEach(kagami::assertMirrors);
    }

    @Test
    void aNewAddressRequiresTheSecretsAgain() throws Exception {
        ClientProperties config = source.scramClient("SCRAM", "erin");
        kagami.mirrorAs("erin", "moved", config);
        Map<String, String> address =
                Map.of("bootstrap.servers", source.endpoint("SECOND").address());

        Cli.Result refused = kagami.alter("moved", address);
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("sasl.jaas.config");
        assertThat(source.metric("SECOND", "connection-creation-total")).isZero();

        kagami.alter("moved", config.with(address).values()).ok();
        Eventually.within(AuditedKagami.PATIENCE)
                .until(() -> source.metric("SECOND", "successful-authentication-total") > 0);
        kagami.assertMirrors("moved");
    }

    @Test
    void secretsSurviveARestartAndAMissingKeyFailsOnlyTheirMirrors() throws Exception {
        Map<String, String> keyStore = keyStore("stored", "PKCS12");
        kagami.mirrorAs("CN=stored", "stored-key", source.client("MTLS").with(keyStore));
        Files.delete(Path.of(keyStore.get(KEY_STORE)));
        kagami.mirrorAs("frank", "stored-password", source.scramClient("SCRAM", "frank"));
        kagami.mirrorAs("ANONYMOUS", "no-secret", ClientProperties.of("bootstrap.servers", source.plaintext()));
        KagamiProcess broker = kagami.process();
        Path key = broker.data().resolve("cluster_metadata/mirror-secrets.key");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
                .isEqualTo("rw-------");

        broker.kill9();
        Path backup = Files.move(key, source.dir().resolve("key-backup"));
        try {
            broker.start();
            kagami.assertMirrors("no-secret");
            assertThat(kagami.run("mirrors --describe --mirror stored-password").err())
                    .contains(key.toString());
            assertThat(key).doesNotExist();
        } finally {
            Files.move(backup, key, StandardCopyOption.REPLACE_EXISTING);
            broker.restart();
        }
        kagami.assertMirrors("stored-password");
        kagami.assertMirrors("stored-key");
    }

    private static Map<String, String> keyStore(String commonName, String type) throws Exception {
        return source.ca().issue(commonName).keyStore(type);
    }
}
