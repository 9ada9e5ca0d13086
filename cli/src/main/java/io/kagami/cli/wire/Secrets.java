package io.kagami.cli.wire;

import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.security.SecurityKeys;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Finds passwords, password hashes and private keys in configs and in the requests of the CLI. A certificate is no secret. */
public final class Secrets {
    /** Stands for the value that the broker has. */
    public static final String STORED = "${stored}";

    private static final Pattern SECRET_KEY =
            Pattern.compile("(password|passphrase|secret|keystore\\.key|key\\.pem|user\\.info)$");
    private static final Pattern SECRET_OPTION = Pattern.compile(
            "(?i)(?:password|passphrase|secret\\w{0,20}|token)[\"']?\\s*+=\\s*+(?:\"([^\"]*+)|'([^']*+)|([^\\s;]*+))");

    private Secrets() {}

    public static boolean areIn(ApiMessage request) {
        Object body = request instanceof PrivateMessage message ? message.body() : request;
        if (body instanceof CreateClusterMirrorRequest create) {
            return areIn(create.configs());
        } else if (body instanceof PlanClusterMirrorRequest plan) {
            return areIn(plan.configs());
        } else if (body instanceof AlterClusterMirrorRequest alter) {
            return areIn(alter.changes());
        } else if (body instanceof ApplyClusterMirrorsRequest apply) {
            return apply.mirrors().stream().anyMatch(mirror -> areIn(mirror.configs()));
        } else if (body instanceof IncrementalAlterConfigsRequestData alter) {
            return alter.resources().stream()
                    .flatMap(resource -> resource.configs().stream())
                    .anyMatch(config -> areIn(config.name(), config.value()));
        } else if (body instanceof AlterUserScramCredentialsRequestData scram) {
            return !scram.upsertions().isEmpty();
        }
        return body instanceof ImportUsersRequest users
                && !users.input().users().isEmpty();
    }

    private static boolean areIn(Map<String, String> configs) {
        return configs.entrySet().stream().anyMatch(config -> areIn(config.getKey(), config.getValue()));
    }

    private static boolean areIn(String key, String value) {
        return value != null && !value.equals(STORED) && partsOf(key, value).anyMatch(part -> !part.isEmpty());
    }

    /** The secret parts of a config's value. */
    public static Stream<String> partsOf(String key, String value) {
        if (key.endsWith(SaslConfigs.SASL_JAAS_CONFIG)) {
            return SECRET_OPTION
                    .matcher(value)
                    .results()
                    .flatMap(option -> Stream.of(option.group(1), option.group(2), option.group(3)))
                    .filter(Objects::nonNull);
        }
        if (key.equals(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG) && value.startsWith(SecurityKeys.EMBEDDED)) {
            return Stream.of(value.substring(SecurityKeys.EMBEDDED.length()));
        }
        return SECRET_KEY.matcher(key).find() || value.contains("PRIVATE KEY-----") ? Stream.of(value) : Stream.empty();
    }
}
