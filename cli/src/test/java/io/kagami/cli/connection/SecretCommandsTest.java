package io.kagami.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.Shell;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Secrets;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.SecretInClear;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SourceUsers;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which commands a plaintext connection to another host refuses. */
class SecretCommandsTest {
    private final StringWriter output = new StringWriter();
    private final List<ApiMessage> sent = new ArrayList<>();
    private final List<ApiMessage> refused = new ArrayList<>();

    @TempDir
    Path dir;

    private ClusterClient remotePlaintext(ClientOptions options) {
        FakeCluster cluster = new FakeCluster();
        cluster.kafka = request -> new DescribeUserScramCredentialsResponseData();
        return (ClusterClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ClusterClient.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("sendToAny") && arguments[0] instanceof ApiMessage request) {
                        if (options.isSecret().test(request)) {
                            refused.add(request);
                            return CompletableFuture.failedFuture(new SecretInClear(new Node(1, "dr", 9092)));
                        }
                        sent.add(request);
                        if (!(request instanceof DescribeUserScramCredentialsRequestData)) {
                            return CompletableFuture.failedFuture(new IOException("the test ends here"));
                        }
                    }
                    return method.invoke(cluster, arguments);
                });
    }

    private int run(String line) throws IOException {
        Files.writeString(dir.resolve("password"), "canary");
        Files.writeString(dir.resolve("mirror"), "bootstrap.servers=a:1\nssl.key.password=canary");
        Files.writeString(
                dir.resolve("yaml"),
                "mirrors:\n- name: m\n  source: a:1\n  configs:\n    ssl.key.password: ${directory:" + dir
                        + ":password}\n");
        String[] words = line.replace("DIR", dir.toString()).split(" ");
        PrintWriter writer = new PrintWriter(output, true);
        return Shell.commandLine(Screen.plain(writer, writer), this::remotePlaintext, words)
                .execute(words);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mirrors create m --mirror-config DIR/mirror",
                "mirrors plan m --mirror-config DIR/mirror",
                "mirrors apply DIR/yaml",
                "configs alter --entity-type cluster-mirrors --entity-name m --add-config-file DIR/mirror",
                "configs alter --entity-type brokers --entity-default --add-config listener.name.a.ssl.key.password=canary",
                "users create app --password-file DIR/password"
            })
    void aSecretIsSentOnlyIfTheClientFileAllowsPlaintext(String line) throws IOException {
        assertThat(run(line)).isEqualTo(1);
        assertThat(refused).as(output::toString).hasSize(1);
        assertThat(output.toString()).contains("allow.plaintext=true").doesNotContain("canary");

        int harmless = sent.size();
        Files.writeString(dir.resolve("client"), "allow.plaintext=true");
        run(line + " --command-config DIR/client");
        assertThat(refused).hasSize(1);
        assertThat(sent).hasSize(2 * harmless + 1);
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.truststore.certificates=PEM, false",
        "sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true;, false",
        "sasl.jaas.config=a.B required password=\"canary\";, true",
        "ssl.keystore.key=canary, true"
    })
    void onlyPasswordsAndKeysAreSecret(String config, boolean secret) throws IOException {
        Files.writeString(dir.resolve("other"), "bootstrap.servers=a:1\n" + config);
        run("mirrors create m --mirror-config DIR/other");
        assertThat(secret ? refused : sent).as(output::toString).hasSize(1);
    }

    @Test
    void uploadedKeyStoresAndImportedHashesAreSecret() {
        assertThat(Secrets.areIn(alter("ssl.keystore.location", SecurityKeys.EMBEDDED + "AAAA")))
                .isTrue();
        assertThat(Secrets.areIn(alter("ssl.keystore.location", "/etc/keys.p12")))
                .isFalse();
        assertThat(Secrets.areIn(alter("ssl.truststore.location", SecurityKeys.EMBEDDED + "AAAA")))
                .isFalse();
        assertThat(Secrets.areIn(alter("ssl.key.password", null))).isFalse();
        assertThat(Secrets.areIn(importOf(new SourceUsers.User("app", Map.of()))))
                .isTrue();
        assertThat(Secrets.areIn(importOf())).isFalse();
    }

    private static ApiMessage alter(String key, String value) {
        return PrivateMessages.request(
                PrivateApi.ALTER_CLUSTER_MIRROR,
                new AlterClusterMirrorRequest("m", Collections.singletonMap(key, value)));
    }

    private static ApiMessage importOf(SourceUsers.User... users) {
        SourceUsers input = new SourceUsers("prod", 0, 0, SourceUsers.Extent.ALL, List.of(users));
        return PrivateMessages.request(
                PrivateApi.IMPORT_USERS, new ImportUsersRequest(input, List.of(), false, false, false, false));
    }

    @Test
    void aMistypedWaiverIsRefused() throws IOException {
        Files.writeString(dir.resolve("client"), "allow.plaintext=yes");
        assertThat(run("users list --command-config DIR/client")).isEqualTo(1);
        assertThat(sent).isEmpty();
    }
}
