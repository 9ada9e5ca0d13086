package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogOptions.Tiering;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BucketConfigTest {
    @Test
    void withoutAUrlThereIsNoBucket() {
        assertThat(BucketConfig.of(load())).isEmpty();
        assertThat(load("bucket.credentials=chain").warnings()).anyMatch(warning -> warning.contains("bucket.url"));
    }

    @Test
    void tieredStorageNeedsABucket() {
        assertThatThrownBy(() -> load("remote.log.storage.system.enable=true")).isInstanceOf(ConfigFault.class);
    }

    @ParameterizedTest
    @CsvSource({
        "local.retention.ms, -2, ON, 900, -1",
        "local.retention.bytes, 5, ON, 900, 5",
        "local.retention.ms, 7, ON, 7, -1",
        "remote.log.copy.disable, true, READ_ONLY, -1, -1",
        "cleanup.policy, 'delete,compact', OFF, -1, -1"
    })
    void aTopicsConfigsDecideItsTiering(String key, String value, Tiering.Mode mode, long localMs, long localBytes) {
        assertThat(TopicConfigs.logOptions(
                                Map.of("remote.storage.enable", " TRUE", key, value), Map.of("retention.ms", "900"))
                        .tiering())
                .isEqualTo(new Tiering(mode, localMs, localBytes));
    }

    @ParameterizedTest
    @CsvSource({"s3://dr.eu, ''", "s3://dr.eu/, ''", "s3://dr.eu/a/b=1/, a/b=1/"})
    void aUrlHasABucketAndAPrefix(String url, String prefix) {
        BucketConfig config = BucketConfig.of(load("bucket.url=" + url, "bucket.credentials=/absent"))
                .orElseThrow();
        assertThat(config.bucket()).isEqualTo("dr.eu");
        assertThat(config.prefix()).isEqualTo(prefix);
        assertThat(config.pathStyle()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file:/mnt/a b", "file:///mnt/a b/", "file:/mnt//a b"})
    void theSpellingsOfADirectoryAreOneUrl(String url) {
        assertThat(BucketConfig.of(Map.of("bucket.url", url)).url()).isEqualTo("file:/mnt/a b");
    }

    /** DescribeConfigs shows every value that is accepted. */
    @ParameterizedTest
    @CsvSource({
        "bucket.url, s3://id:canary@bucket",
        "bucket.url, s3://bucket/a?secret=canary",
        "bucket.url, https://canary/bucket",
        "bucket.url, s3://bucket/a/../canary",
        "bucket.url, s3://bucket//canary",
        "bucket.url, file://canary/a",
        "bucket.url, file:canary",
        "bucket.endpoint, https://id:canary@localhost",
        "bucket.endpoint, https://localhost/?canary",
        "bucket.endpoint, canary:9000",
        "bucket.region, canary/1",
        "bucket.credentials, id:canary",
        "bucket.encryption, canary",
        "bucket.encryption, aes256",
        "bucket.kms.key.id, canary+AAAA=",
        "bucket.kms.key.id, canary key",
        "bucket.history.ms, 1000"
    })
    void anInvalidValueIsRefusedWithoutBeingShown(String key, String value) {
        assertThatThrownBy(() -> load(key + "=" + value))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll("server.properties:2", key)
                .hasMessageNotContaining("canary");
    }

    @ParameterizedTest
    @CsvSource({
        "s3://bucket, bucket.encryption=AES256, bucket.kms.key.id=alias/a, bucket.kms.key.id",
        "s3://bucket, bucket.encryption=aws:kms, '', bucket.kms.key.id",
        "s3://bucket, bucket.encryption=aws:kms:dsse, bucket.kms.key.id=1234abcd-12ab, bucket.kms.key.id",
        "s3://bucket, '', bucket.kms.key.id=alias/a, bucket.kms.key.id",
        "s3://bucket, bucket.endpoint=https://s3.eu-west-1.amazonaws.com, bucket.kms.key.id=alias/a, bucket.kms.key.id",
        "file:/mnt, bucket.encryption=AES256, '', bucket.encryption",
        "file:/mnt, '', bucket.kms.key.id=alias/a, bucket.kms.key.id"
    })
    void anEncryptionThatCannotApplyIsRefused(String url, String encryption, String keyId, String blamed) {
        assertThatThrownBy(() -> load("bucket.url=" + url, "bucket.credentials=chain", encryption, keyId))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(blamed);
    }

    @ParameterizedTest
    @CsvSource({
        "'', arn:aws:kms:eu-west-1:123456789012:key/1-2",
        "'', arn:aws-cn:kms:cn-north-1:123456789012:alias/a",
        "https://minio.example:9000, a-key",
        "https://minio.example:9000, ''"
    })
    void aKeyThatDoesNotDependOnTheWritersAccountIsAccepted(String endpoint, String keyId) {
        BrokerConfig config = load(
                "bucket.url=s3://bucket",
                "bucket.credentials=chain",
                "bucket.endpoint=" + endpoint,
                "bucket.encryption=aws:kms",
                "bucket.kms.key.id=" + keyId);
        assertThat(BucketConfig.of(config).orElseThrow().kmsKeyId()).isEqualTo(keyId);
    }

    @Test
    void theChainIsNoDefault() {
        assertThatThrownBy(() -> load("bucket.url=s3://bucket")).hasMessageContaining("bucket.credentials");
    }

    private static BrokerConfig load(String... lines) {
        return BrokerConfigReader.parse(
                Stream.concat(Stream.of("log.dirs=data"), Stream.of(lines)).toList(), "server.properties");
    }
}
