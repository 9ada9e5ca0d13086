package io.kagami.broker.config.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.Broker;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The environments of Kafka's container images. A test writes one as {@code NAME=value & NAME=value}. */
class ImageConfigTest {
    private static final String SASL =
            "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:9092 & KAFKA_CLIENT_USERS=billing,audit";
    private static final String TLS = "KAFKA_CFG_LISTENERS=SSL://127.0.0.1:9092";
    private static final String CLUSTER =
            "KAFKA_CFG_LISTENERS=APPS://127.0.0.1:1,INTERNAL://127.0.0.1:2,CONTROLLER://127.0.0.1:3"
                    + " & KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=APPS:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"
                    + " & KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER & KAFKA_CFG_INTER_BROKER_LISTENER_NAME=INTERNAL"
                    + " & KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:3,2@127.0.0.1:4 & KAFKA_CLIENT_PASSWORDS=s3cret-app";

    @TempDir
    Path root;

    private final List<String> warnings = new ArrayList<>();
    private ImageConfig image;

    @BeforeEach
    void layOut() throws IOException {
        write("etc/kagami/kagami.properties", Files.readString(Path.of("../docker/kagami.properties")));
        write("etc/kafka/secrets/creds", "s3cret${a:b}\n");
    }

    private Path write(String inImage, String text) throws IOException {
        Path file = root.resolve(inImage);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private void mount(String... points) throws IOException {
        Files.write(
                write("proc/self/mountinfo", ""),
                Stream.of(points)
                        .map(point -> "9 1 8:1 /v " + point + (point.contains(" ") ? "" : " rw") + " - ext4 /dev/a rw")
                        .toList());
    }

    private String inRoot(String text) {
        return text.replace("ROOT/", root + "/");
    }

    private BrokerConfig load(String variables, String... overrides) throws IOException {
        Map<String, String> environment = new HashMap<>();
        Stream.of(inRoot(variables).split(" & "))
                .map(variable -> variable.split("=", 2))
                .forEach(variable -> environment.put(variable[0], variable[1]));
        warnings.clear();
        image = new ImageConfig(root, environment, warnings::add);
        return image.load(null, Stream.of(overrides).map(ConfigOverride::parse).toList(), BrokerConfigReader::load);
    }

    private static String value(BrokerConfig config, String key) {
        return config.shown().get(key).inFile();
    }

    private static Map<String, Object> jaas(BrokerConfig config, String prefix) {
        Password entry = new Password(value(config, "listener.name." + prefix + ".sasl.jaas.config"));
        return Map.copyOf(JaasContext.loadClientContext(Map.of("sasl.jaas.config", entry))
                .configurationEntries()
                .get(0)
                .getOptions());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "KAFKA_NUM_PARTITIONS=3 | num.partitions | 3",
                "KAFKA_BUCKET_ENCRYPTION=aws:kms | bucket.encryption | aws:kms",
                "KAFKA_BUCKET_KMS_KEY_ID=alias/backup | bucket.kms.key.id | alias/backup",
                "KAFKA_BROKER_ID=2 | node.id | 2",
                "KAFKA_CFG_NUM_PARTITIONS=4 & KAFKA_NUM_PARTITIONS= | num.partitions | 4",
                "KAFKA_KRAFT_CLUSTER_ID=abc | cluster.id | abc",
                "CLUSTER_ID=abc | cluster.id | abc",
                "CLUSTER_ID=abc & KAFKA_CLUSTER_ID=def | cluster.id | def",
                "KAFKA_ADVERTISED_LISTENERS=HOST://a:1 & ALLOW_PLAINTEXT_LISTENER=yes | listeners | HOST://0.0.0.0:1",
                "KAFKA_CFG_ADVERTISED_LISTENERS=SSL://a:1 & KAFKA_CFG_SSL_KEYSTORE_LOCATION=k | listeners | SSL://0.0.0.0:1",
                "KAFKA_LISTENERS=HOST://127.0.0.1:1 | listener.security.protocol.map | HOST:PLAINTEXT",
                "KAFKA_LISTENERS=HOST://127.0.0.1:1,\\ NETWORK://127.0.0.1:9464 | metrics.listener | ''",
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT & KAFKA_ALLOW_PLAINTEXT=true | listeners | PLAINTEXT://:9092",
                "KAFKA_LOG_DIR=ROOT/other | log.dirs | ROOT/other",
                "KAFKA_LOG_DIR=ROOT/log4j & KAFKA_CFG_NODE_ID=1 | log.dirs | ROOT/data",
                "KAFKA_LISTENERS=HOST://127.0.0.1:1 & KAFKA_PORT=2 | listeners | HOST://127.0.0.1:1",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_SECURITY_PROTOCOL=SSL | listeners | SSL://127.0.0.1:1",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_LISTENER_NAME_SSL_SSL_KEY_CREDENTIALS=creds | listener.name.ssl.ssl.key.password | s3cret${a:b}",
                "KAFKA_AUDIT_LOG_FILE=ROOT/audit | audit.log.file | ROOT/audit",
                "KAFKA_CONFIG_PROVIDERS=d & KAFKA_CONFIG_PROVIDERS_D_CLASS=org.apache.kafka.common.config.provider.DirectoryConfigProvider"
                        + " & KAFKA_BROKER_RACK=${d:ROOT/etc/kafka/secrets:creds} | broker.rack | s3cret${a:b}",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_SSL_KEYSTORE_FILENAME=k.jks | ssl.keystore.location | ROOT/etc/kafka/secrets/k.jks",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_SSL_KEY_CREDENTIALS=creds | ssl.key.password | s3cret${a:b}",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_SSL_KEY_CREDENTIALS=none & KAFKA_SSL_KEY_PASSWORD=a\\b | ssl.key.password | a\\b",
                "KAFKA_LISTENERS=SSL://127.0.0.1:1 & KAFKA_SSL_KEY_PASSWORD_FILE=ROOT/etc/kafka/secrets/creds | ssl.key.password | s3cret${a:b}",
                "KAFKA_LISTENERS=SASL_SSL://127.0.0.1:1 & KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG=x"
                        + " | listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config | x",
                "KAFKA_LISTENERS=SASL_SSL://127.0.0.1:1 & KAFKA_LISTENER_NAME_SASL_SSL_SCRAM_SHA_256_SASL_JAAS_CONFIG=x"
                        + " | listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config | x",
                "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:1,C://127.0.0.1:2 & KAFKA_CONTROLLER_LISTENER_NAMES=C"
                        + " & KAFKA_INITIAL_CONTROLLERS=1@127.0.0.1:2:5L6g3nShT-eMCtK--X86sw,2@127.0.0.1:3:AL6g3nShT-eMCtK--X86sw"
                        + " | controller.quorum.voters | 1@127.0.0.1:2,2@127.0.0.1:3"
            })
    void variablesBecomeConfigs(String variables, String key, String expected) throws IOException {
        assertThat(value(load(variables), key)).isEqualTo(inRoot(expected));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "KAFKA_CFG_NUM_PARTITIONS=many | KAFKA_CFG_NUM_PARTITIONS",
                "KAFKA_CFG_NUM_PARTITON=1 | KAFKA_CFG_NUM_PARTITON",
                "KAFKA_CFG_NODE_ID=1 & KAFKA_NODE_ID=2 | KAFKA_CFG_NODE_ID and KAFKA_NODE_ID",
                "KAFKA_BROKER_ID=1 & KAFKA_NODE_ID=2 | KAFKA_BROKER_ID",
                "KAFKA_ADVERTISED_HOST_NAME=kafka | KAFKA_ADVERTISED_LISTENERS",
                "KAFKA_SECURITY_PROTOCOL=SSL | KAFKA_SECURITY_PROTOCOL",
                "ALLOW_PLAINTEXT_LISTENER=sure | ALLOW_PLAINTEXT_LISTENER",
                "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092 | KAFKA_ALLOW_PLAINTEXT",
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=HOST:SSL,NETWORK:PLAINTEXT | KAFKA_ALLOW_PLAINTEXT",
                "KAFKA_LISTENERS=PLAINTEXT://:1 & ALLOW_PLAINTEXT_LISTENER=yes & KAFKA_ALLOW_PLAINTEXT=false | KAFKA_ALLOW_PLAINTEXT",
                "KAFKA_LOG_DIRS=ROOT/etc/kafka/secrets/creds/data | KAFKA_LOG_DIRS",
                "KAFKA_SSL_KEY_CREDENTIALS=s3cret | KAFKA_SSL_KEY_CREDENTIALS",
                "KAFKA_CLIENT_PASSWORDS_FILE=s3cret | KAFKA_CLIENT_PASSWORDS_FILE",
                "KAFKA_CLIENT_USERS=a & KAFKA_CLIENT_PASSWORDS=s3cret | KAFKA_CLIENT_PASSWORDS",
                "KAFKA_CERTIFICATE_PASSWORD=s3cret | KAFKA_CERTIFICATE_PASSWORD",
                "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://127.0.0.1:9092 | KAFKA_CLIENT_PASSWORDS",
                SASL + " & KAFKA_CLIENT_PASSWORDS=s3cret | KAFKA_CLIENT_PASSWORDS",
                CLUSTER + " & KAFKA_CONTROLLER_PASSWORD=s3cret | KAFKA_INTER_BROKER_PASSWORD",
                CLUSTER + " & KAFKA_INTER_BROKER_PASSWORD=s3cret | KAFKA_CONTROLLER_PASSWORD",
                TLS + " | KAFKA_TLS_TYPE",
                TLS + " & KAFKA_TLS_TYPE=DER | KAFKA_TLS_TYPE",
                TLS + " & KAFKA_TLS_CLIENT_AUTH=yes | KAFKA_TLS_CLIENT_AUTH",
                TLS + " & KAFKA_TLS_CLIENT_AUTH=required & KAFKA_CFG_SSL_CLIENT_AUTH=none | KAFKA_TLS_CLIENT_AUTH",
                TLS
                        + " & KAFKA_CFG_SSL_KEYSTORE_LOCATION=k & KAFKA_TLS_OTHER_CLIENT_AUTH=required | KAFKA_TLS_OTHER_CLIENT_AUTH"
            })
    void anErrorNamesTheVariableAndNoSecret(String variables, String named) {
        assertThatThrownBy(() -> load(variables))
                .isInstanceOfSatisfying(
                        ConfigFault.class,
                        fault -> assertThat(image.withVariables(fault.getMessage()))
                                .contains(named)
                                .doesNotContain("--override", "s3cret"));
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA_VERSION=4, 0",
        "KAFKA_PORT=tcp://10.0.0.1:9092, 0",
        "KAFKA_UI_SERVICE_HOST=10.0.0.1, 0",
        "KAFKA_PORT_9092_TCP_PROTO=tcp, 0",
        "KAFKA_FILE_PORT=tcp://10.0.0.1:1, 0",
        "KAFKA_JMX_PORT=9101, 1",
        "KAFKA_LOG4J_LOGGERS=a=b, 1",
        "KAFKA_ENABLE_KRAFT=yes, 1"
    })
    void otherVariablesAreNoConfigs(String variable, int notices) throws IOException {
        assertThat(load(variable).shown()).isEqualTo(load("A=b").shown());
        load(variable);
        assertThat(warnings).hasSize(notices);
    }

    @Test
    void theCommandLineTakesPrecedenceAndAlsoNeedsConsentToPlaintext() throws IOException {
        assertThat(load("KAFKA_NODE_ID=2", "node.id=3").nodeId()).isEqualTo(3);
        assertThat(value(load("KAFKA_ADVERTISED_LISTENERS=HOST://a:9092,NETWORK://b:19092"), "allow.plaintext"))
                .isEqualTo("true");
        assertThatThrownBy(() -> load("A=b", "listeners=PLAINTEXT://:9092")).isInstanceOf(ConfigFault.class);
        assertThat(load("KAFKA_ALLOW_PLAINTEXT=true", "listeners=PLAINTEXT://:9092")
                        .listeners())
                .hasSize(1);
    }

    @Test
    void aControllerNeedsNoProtocolMap() throws IOException {
        BrokerConfig config = load("KAFKA_NODE_ID=5 & KAFKA_PROCESS_ROLES=controller"
                + " & KAFKA_LISTENERS=CONTROLLER://127.0.0.1:1 & KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER"
                + " & KAFKA_CONTROLLER_QUORUM_VOTERS=5@127.0.0.1:1");
        assertThat(config.cluster().voters()).containsOnlyKeys(5);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                " user_a=\"x\\\\y\"\n user_b=\"z\";",
                " \\ user_a=\"x\\\\\\\\y\" \\ user_b=\"z\";",
                " \\\n  user_a=\\\"x\\\\\\\\y\\\" \\\n  user_b=\"z\";"
            })
    void backslashesOutsideQuotesMarkAJaasValueForAPropertiesFile(String options) throws IOException {
        BrokerConfig config = load("KAFKA_LISTENERS=SASL_PLAINTEXT://127.0.0.1:1 & KAFKA_SASL_ENABLED_MECHANISMS=PLAIN"
                + " & KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG="
                + "org.apache.kafka.common.security.plain.PlainLoginModule required" + options);
        assertThat(jaas(config, "sasl_plaintext.plain")).isEqualTo(Map.of("user_a", "x\\y", "user_b", "z"));
    }

    @Test
    void eachOfBitnamisUsersIsAdmittedOnlyOnItsListeners() throws IOException {
        BrokerConfig config = load(CLUSTER + " & KAFKA_INTER_BROKER_USER=peer & KAFKA_INTER_BROKER_PASSWORD=a\"b\\"
                + " & KAFKA_CONTROLLER_PASSWORD_FILE=ROOT/etc/kafka/secrets/creds"
                + " & KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512");
        assertThat(jaas(config, "apps.plain")).isEqualTo(Map.of("user_user", "s3cret-app"));
        assertThat(jaas(config, "internal.scram-sha-512")).isEqualTo(Map.of("username", "peer", "password", "a\"b\\"));
        assertThat(jaas(config, "controller.plain"))
                .containsOnlyKeys("username", "password", "user_controller_user")
                .containsEntry("password", "s3cret${a:b}");
        assertThat(config.security().controller().orElseThrow().mechanisms()).containsExactly("PLAIN");
        assertThat(image.scramUsers().get("user")).containsOnlyKeys("SCRAM-SHA-256", "SCRAM-SHA-512");
        assertThat(image.scramUsers().get("peer")).containsOnlyKeys("SCRAM-SHA-512");
        assertThat(image.scramUsers()).hasSize(2);
    }

    @Test
    void bitnamisTlsRequiresClientCertificatesByDefault() throws IOException {
        Path keys = write("opt/bitnami/kafka/config/certs/kafka.keystore.jks", "");
        Path trust = write("bitnami/kafka/config/certs/kafka.truststore.jks", "");
        assertThat(load(TLS + " & KAFKA_CERTIFICATE_PASSWORD=p")
                        .security()
                        .listeners()
                        .get(0)
                        .tls())
                .containsEntry("ssl.client.auth", "required")
                .containsEntry("ssl.keystore.location", keys.toString())
                .containsEntry("ssl.truststore.location", trust.toString())
                .containsEntry("ssl.truststore.password", "p");
        assertThat(value(load(TLS + " & KAFKA_TLS_SSL_CLIENT_AUTH=none"), "listener.name.ssl.ssl.client.auth"))
                .isEqualTo("none");
    }

    @Test
    void aMountedFileReplacesTheImagesAndIsNeverSilentlyIgnored() throws IOException {
        write("bitnami/kafka/config/server.properties", "node.id=8\n");
        assertThatThrownBy(() -> load("A=b")).hasMessageContaining("KAFKA_MOUNTED_CONF_DIR");
        assertThat(load("KAFKA_KRAFT_CLUSTER_ID=abc").nodeId()).isEqualTo(8);
        write("mnt/shared/config/server.properties", "node.id=9\n");
        assertThat(load("A=b").nodeId()).isEqualTo(9);
        assertThat(image.load(write("own", "node.id=10\n"), List.of(), BrokerConfigReader::load)
                        .nodeId())
                .isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource({
        "/tmp, data",
        "/bitnami/kafka/config, data",
        "/var/lib/kafka/data ro, data",
        "/var/lib/kafka/data, var/lib/kafka/data",
        "/var/lib/kafka, var/lib/kafka/data",
        "/bitnami, bitnami/kafka/data",
        "/bitnami/kafka, bitnami/kafka/data",
        "/tmp/kraft-combined-logs, tmp/kraft-combined-logs",
        "/tmp/kafka-logs, tmp/kafka-logs"
    })
    void theDataGoesToTheMountedVolume(String volume, String directory) throws IOException {
        mount("/", "/data", volume);
        assertThat(load("A=b").logDirs()).containsExactly(root.resolve(directory));
        assertThat(warnings).isEmpty();
    }

    @Test
    void ofSeveralVolumesTheOneWithDataIsUsed() throws IOException {
        mount("/bitnami", "/var/lib/kafka/data");
        assertThatThrownBy(() -> load("A=b")).hasMessageContaining("KAFKA_LOG_DIRS");
        Path used = write("bitnami/kafka/data/" + Broker.PORTS_FILE, "").getParent();
        assertThat(load("A=b").logDirs()).containsExactly(used);
    }

    @Test
    void aNodeKeepsItsDataDirectoryWithAWarning() throws IOException {
        Path own = write("data/" + Broker.PORTS_FILE, "").getParent();
        assertThat(load("KAFKA_LOG_DIR=ROOT/other").logDirs()).containsExactly(own);
        assertThat(warnings).singleElement().asString().contains("KAFKA_LOG_DIR ");
        mount("/data", "/var/lib/kafka/data");
        assertThat(load("A=b").logDirs()).containsExactly(own);
        assertThat(warnings).singleElement().asString().contains("/var/lib/kafka/data");
    }

    @ParameterizedTest
    @CsvSource({
        "/var/lib/kafka/data, KAFKA_LOG_DIRS=ROOT/tmp/kraft-combined-logs, 1",
        "/data, KAFKA_LOG_DIRS=ROOT/var/lib/kafka/data, 1",
        "/data, KAFKA_METADATA_LOG_DIR=ROOT/metadata, 1",
        "/var/lib/kafka/data, KAFKA_LOG_DIRS=ROOT/var/lib/kafka/data/logs, 0"
    })
    void dataBesideAVolumeGetsAWarning(String volume, String variable, int count) throws IOException {
        mount("/", volume);
        load(variable);
        assertThat(warnings).hasSize(count).allMatch(warning -> warning.contains(volume));
    }

    @ParameterizedTest
    @ValueSource(strings = {"opt/kafka/config/server.properties", "etc/kafka/kafka.properties"})
    void aFileInTheDirectoryOfAnotherImageNeverGivesWayToTheOpenDefaults(String path) throws IOException {
        write(path, "listeners=SASL_SSL://:9092");
        assertThatThrownBy(() -> load("A=b")).isInstanceOf(ConfigFault.class).hasMessageContaining(path);
        load("KAFKA_LISTENERS=HOST://127.0.0.1:1");
        assertThat(warnings).singleElement().asString().contains(path);
    }

    @Test
    void anErrorInAMountedFileSuggestsNoVariable() throws IOException {
        write("mnt/shared/config/server.properties", "num.partitions=many");
        assertThatThrownBy(() -> load("A=b"))
                .isInstanceOfSatisfying(
                        ConfigFault.class,
                        fault -> assertThat(image.withVariables(fault.getMessage()))
                                .contains("server.properties:1")
                                .doesNotContain("KAFKA_"));
    }

    @Test
    void onlyAnUnusedJvmVariablePointsToTheJvmOptions() throws IOException {
        load("KAFKA_KRAFT_VERSION=1");
        assertThat(warnings).last().asString().contains("KAFKA_KRAFT_VERSION").doesNotContain("KAGAMI_JVM_OPTS");
        load("KAFKA_JMX_PORT=1");
        assertThat(warnings).last().asString().contains("KAFKA_JMX_PORT", "KAGAMI_JVM_OPTS");
    }
}
