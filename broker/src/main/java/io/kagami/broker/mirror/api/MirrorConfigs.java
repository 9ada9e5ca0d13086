package io.kagami.broker.mirror.api;

import io.kagami.broker.config.ConfigResults;
import io.kagami.broker.metadata.Cluster;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** The configuration of a mirror as a resource of DescribeConfigs ({@link MirrorResource}). Secrets are reported as sensitive, without a value. */
public final class MirrorConfigs {

    private final Cluster cluster;

    public MirrorConfigs(Cluster cluster) {
        this.cluster = cluster;
    }

    /** @param wanted keys, or null for all */
    public DescribeConfigsResult describe(String name, Set<String> wanted, boolean synonyms, boolean docs) {
        MirrorSpec mirror = cluster.image().mirrors().get(name);
        if (mirror == null) {
            return new DescribeConfigsResult()
                    .setErrorCode(MirrorError.UNKNOWN_CLUSTER_MIRROR.code())
                    .setErrorMessage("There is no mirror '" + name + "'.");
        }
        Map<String, String> set = new HashMap<>(mirror.configs());
        if (mirror.sourceClusterId() != null) {
            set.put(MirrorKey.SOURCE_CLUSTER_ID.key(), mirror.sourceClusterId());
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        List<Definition> keys = new ArrayList<>();
        for (MirrorKey key : MirrorKey.values()) {
            keys.add(new Definition(key.key(), key.fallback(), key.type(), key.doc()));
        }
        SecurityKeys.definitions()
                .forEach((key, kafka) -> keys.add(new Definition(
                        key,
                        ConfigDef.convertToString(kafka.defaultValue, kafka.type),
                        kafka.type,
                        kafka.documentation)));
        for (Definition key : keys) {
            if (wanted == null || wanted.contains(key.key())) {
                result.configs().add(describe(key, set.get(key.key()), synonyms, docs));
            }
        }
        return result;
    }

    private record Definition(String key, String fallback, ConfigDef.Type type, String doc) {}

    private static DescribeConfigsResourceResult describe(Definition key, String set, boolean synonyms, boolean docs) {
        boolean secret = key.type() == ConfigDef.Type.PASSWORD || MirrorCredentials.isEncrypted(key.key(), set);
        String shown = secret ? null : set;
        DescribeConfigsResourceResult result = new DescribeConfigsResourceResult()
                .setName(key.key())
                .setValue(set == null ? key.fallback() : shown)
                .setIsSensitive(secret)
                .setConfigSource(set == null ? ConfigSource.DEFAULT_CONFIG.id() : MirrorResource.SOURCE)
                .setConfigType(ConfigResults.typeOf(key.type()).id())
                .setDocumentation(docs ? key.doc() : null);
        if (synonyms) {
            DescribeConfigsSynonym usual = new DescribeConfigsSynonym()
                    .setName(key.key())
                    .setValue(key.fallback())
                    .setSource(ConfigSource.DEFAULT_CONFIG.id());
            result.setSynonyms(
                    set == null
                            ? List.of(usual)
                            : List.of(
                                    new DescribeConfigsSynonym()
                                            .setName(key.key())
                                            .setValue(shown)
                                            .setSource(MirrorResource.SOURCE),
                                    usual));
        }
        return result;
    }
}
