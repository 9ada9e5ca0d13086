package io.kagami.broker.config;

import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.security.SecurityPolicy;
import java.nio.file.Path;
import java.util.List;

/**
 * What the operator allows mirror configurations to use on this broker. It cannot be changed dynamically.
 *
 * @param keyFile holds the key that encrypts mirror credentials; it may not exist yet
 * @param allowedPaths files and directories that a mirror configuration may name
 * @param allowedUrls OAuth token endpoints
 * @param allowedClasses login modules and callback handlers beyond Kafka's for PLAIN, SCRAM and OAUTHBEARER
 * @param allowedJaasOptions JAAS options of plug-in login modules
 * @param pluginPath jars, or directories of jars
 */
public record MirrorSecurityConfig(
        Path keyFile,
        List<Path> allowedPaths,
        List<String> allowedUrls,
        List<String> allowedClasses,
        List<String> allowedJaasOptions,
        List<Path> pluginPath) {

    public static MirrorSecurityConfig from(StaticConfig config) {
        String keyFile = BrokerKey.MIRROR_KEY_FILE.valueIn(config);
        return new MirrorSecurityConfig(
                keyFile.isEmpty()
                        ? config.metadataDir().resolve("mirror-secrets.key")
                        : Platform.current().path(keyFile),
                list(config, BrokerKey.MIRROR_PATHS).stream().map(Path::of).toList(),
                list(config, BrokerKey.MIRROR_URLS),
                list(config, BrokerKey.MIRROR_CLASSES),
                list(config, BrokerKey.MIRROR_JAAS_OPTIONS),
                list(config, BrokerKey.MIRROR_PLUGINS).stream().map(Path::of).toList());
    }

    private static List<String> list(StaticConfig config, BrokerKey key) {
        return List.copyOf(ValueRule.split(key.valueIn(config)));
    }

    public MirrorCredentials credentials(MirrorCredentials.Membership membership) {
        return new MirrorCredentials(
                new SecurityPolicy.AllowList(allowedPaths, keyFile, allowedUrls, allowedClasses, allowedJaasOptions),
                pluginPath,
                membership);
    }
}
