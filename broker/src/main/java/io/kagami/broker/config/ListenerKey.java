package io.kagami.broker.config;

import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.SecurityKeys;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;

/** The definition of a TLS or SASL config. Each can be set for all listeners, or with a prefix for one listener or one of its mechanisms. */
public record ListenerKey(String key, String defaultValue, ValueRule rule, String doc) {
    public static final String INTER_BROKER_MECHANISM = "sasl.mechanism.inter.broker.protocol";
    public static final String CONTROLLER_MECHANISM = "sasl.mechanism.controller.protocol";
    static final String LOGIN_HANDLER = "sasl.login.callback.handler.class";
    static final String HOST_NAME_CHECK = "ssl.endpoint.identification.algorithm";

    private static final ValueRule TEXT = ValueRule.any(ConfigDef.Type.STRING);
    private static final ValueRule SECRET = ValueRule.any(ConfigDef.Type.PASSWORD);
    private static final ValueRule LIST = ValueRule.any(ConfigDef.Type.LIST);

    static final List<ListenerKey> ALL = List.of(
            new ListenerKey(
                    "ssl.keystore.location",
                    "",
                    TEXT,
                    "File with the private key and certificate chain. Reloaded when it changes."),
            new ListenerKey(
                    "ssl.keystore.type", "JKS", TEXT, "JKS, PKCS12 or PEM. The format is detected from the content."),
            new ListenerKey("ssl.keystore.password", "", SECRET, "Password of a JKS or PKCS12 key store."),
            new ListenerKey("ssl.key.password", "", SECRET, "Password of the private key, if it has its own."),
            new ListenerKey(
                    "ssl.keystore.key",
                    "",
                    SECRET,
                    "Private key as PEM text, instead of a file. PEM text from a config provider is reloaded when it changes."),
            new ListenerKey(
                    "ssl.keystore.certificate.chain",
                    "",
                    SECRET,
                    "Certificate chain as PEM text, for ssl.keystore.key."),
            new ListenerKey(
                    "ssl.truststore.location",
                    "",
                    TEXT,
                    "File with the CAs of client and peer node certificates. Reloaded when it changes."),
            new ListenerKey(
                    "ssl.truststore.type", "JKS", TEXT, "JKS, PKCS12 or PEM. The format is detected from the content."),
            new ListenerKey("ssl.truststore.password", "", SECRET, "Password of a JKS or PKCS12 trust store."),
            new ListenerKey(
                    "ssl.truststore.certificates",
                    "",
                    SECRET,
                    "CAs of client certificates as PEM text, instead of a file."),
            new ListenerKey(
                    "ssl.client.auth",
                    "none",
                    TEXT,
                    "none, requested or required. As in Kafka, a SASL_SSL listener reads only the prefixed key."),
            new ListenerKey(
                    "ssl.principal.mapping.rules",
                    "DEFAULT",
                    TEXT,
                    "Rules that map the subject of a client certificate to a user name."),
            new ListenerKey(
                    HOST_NAME_CHECK,
                    "https",
                    TEXT,
                    "Checks that a peer node's certificate has its advertised host name. An empty value skips the check."),
            new ListenerKey(
                    "sasl.kerberos.service.name",
                    "kafka",
                    TEXT,
                    "Service name in the Kerberos principals of peer nodes."),
            new ListenerKey(
                    "sasl.oauthbearer.token.endpoint.url",
                    "",
                    TEXT,
                    "Where this node gets the token for its peers: an https, http or file URL."),
            new ListenerKey("sasl.oauthbearer.client.credentials.client.id", "", TEXT, "OAuth client ID of this node."),
            new ListenerKey(
                    "sasl.oauthbearer.client.credentials.client.secret",
                    "",
                    SECRET,
                    "OAuth client secret of this node."),
            new ListenerKey("sasl.oauthbearer.scope", "", TEXT, "Scope that this node requests for its token."),
            new ListenerKey("ssl.protocol", "TLSv1.3", TEXT, "Highest TLS version."),
            new ListenerKey(
                    "ssl.enabled.protocols",
                    "TLSv1.2,TLSv1.3",
                    LIST,
                    "Accepted TLS versions. Versions before 1.2 are never accepted."),
            new ListenerKey(
                    "ssl.cipher.suites",
                    "",
                    LIST,
                    "Accepted cipher suites. Defaults to those with forward secrecy and AES-GCM or ChaCha20. A list selects the slower JDK implementation."),
            new ListenerKey("ssl.provider", "", TEXT, "JSSE provider to use instead of BoringSSL."),
            new ListenerKey("ssl.keymanager.algorithm", "SunX509", TEXT, "Algorithm of the key manager."),
            new ListenerKey("ssl.trustmanager.algorithm", "PKIX", TEXT, "Algorithm of the trust manager."),
            new ListenerKey(
                    "sasl.enabled.mechanisms",
                    "GSSAPI",
                    LIST,
                    "Any of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI."),
            new ListenerKey(
                    "sasl.jaas.config",
                    "",
                    SECRET,
                    "The users for PLAIN, or the keytab and principal for GSSAPI. Also the credentials of this node towards its peers."),
            new ListenerKey(
                    LoginPlugins.HANDLER,
                    "",
                    TEXT,
                    "Plug-in that verifies PLAIN, SCRAM or OAUTHBEARER logins. It needs the prefix of a listener and a mechanism."),
            new ListenerKey(
                    LOGIN_HANDLER,
                    "",
                    TEXT,
                    "Plug-in that gets this node's credentials for peers that verify them with a plug-in."),
            new ListenerKey(
                    LoginPlugins.BUILDER,
                    "",
                    TEXT,
                    "Plug-in that determines the principal of a connection, instead of the mapping rules."),
            new ListenerKey(
                    INTER_BROKER_MECHANISM,
                    "",
                    TEXT,
                    "Mechanism with which brokers log in to each other. Defaults to the first enabled one."),
            new ListenerKey(
                    CONTROLLER_MECHANISM,
                    "",
                    TEXT,
                    "Mechanism on the controller listener: PLAIN, OAUTHBEARER or GSSAPI. Defaults to the first enabled one."),
            new ListenerKey(
                    "sasl.server.max.receive.size",
                    "65536",
                    ValueRule.ints(1024, 1 << 20),
                    "Largest frame before authentication."),
            new ListenerKey(
                    "connections.max.reauth.ms",
                    "0",
                    ValueRule.longs(0),
                    "Time after which a SASL client must re-authenticate. With 0, only an expiring token ends a session."),
            new ListenerKey(
                    "sasl.kerberos.principal.to.local.rules",
                    "DEFAULT",
                    LIST,
                    "Rules that map a Kerberos principal to a user name."),
            new ListenerKey(
                    "sasl.oauthbearer.jwks.endpoint.url",
                    "",
                    TEXT,
                    "Location of the keys that sign tokens: an https, http or file URL."),
            new ListenerKey(
                    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
                    "3600000",
                    ValueRule.longs(1),
                    "Interval between downloads of the keys."),
            new ListenerKey(
                    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
                    "100",
                    ValueRule.longs(0),
                    "First delay after a failed download."),
            new ListenerKey(
                    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
                    "10000",
                    ValueRule.longs(0),
                    "Longest time to retry a download."),
            new ListenerKey(
                    "sasl.oauthbearer.expected.audience", "", LIST, "A token must name one of these audiences."),
            new ListenerKey("sasl.oauthbearer.expected.issuer", "", TEXT, "A token must name this issuer."),
            new ListenerKey(
                    "sasl.oauthbearer.allow.unverified.audience",
                    "false",
                    ValueRule.bool(),
                    "Allows the expected audience to be unset."),
            new ListenerKey(
                    "sasl.oauthbearer.allow.unverified.issuer",
                    "false",
                    ValueRule.bool(),
                    "Allows the expected issuer to be unset."),
            new ListenerKey(
                    "sasl.oauthbearer.clock.skew.seconds",
                    "30",
                    ValueRule.ints(0),
                    "Tolerated difference from the issuer's clock."),
            new ListenerKey("sasl.oauthbearer.sub.claim.name", "sub", TEXT, "Claim that holds the user name."),
            new ListenerKey("sasl.oauthbearer.scope.claim.name", "scope", TEXT, "Claim that holds the scope."));

    /** A config name split at its prefix. The listener and the mechanism are in lower case, or null if absent. */
    public record Name(String listener, String mechanism, String key) {
        private static final Pattern PREFIXED = Pattern.compile(
                "listener\\.name\\.([^.]+)\\.(?:(plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\\.)?(.+)");

        public static Name parse(String name) {
            Matcher match = PREFIXED.matcher(name.toLowerCase(Locale.ROOT));
            return match.matches()
                    ? new Name(match.group(1), match.group(2), match.group(3))
                    : new Name(null, null, name);
        }

        public Optional<ListenerKey> definition() {
            if (listener == null && key.startsWith(LoginPluginConfig.OWN_PREFIX)) {
                return Optional.of(new ListenerKey(key, "", SECRET, "A config of a login plug-in."));
            }
            return mechanism != null && !isPerMechanism()
                    ? Optional.empty()
                    : ALL.stream().filter(each -> each.key().equals(key)).findFirst();
        }

        private boolean isPerMechanism() {
            return key.matches(
                    "sasl\\.(jaas|oauthbearer|kerberos|(server|login)\\.callback)\\..*|connections\\.max\\.reauth\\.ms");
        }

        boolean isTlsOrSasl() {
            return key.startsWith("ssl.")
                    || key.startsWith("sasl.")
                    || definition().isPresent();
        }

        @Override
        public String toString() {
            return ((listener == null ? "" : "listener.name." + listener + ".")
                            + (mechanism == null ? "" : mechanism + ".")
                            + key)
                    .toLowerCase(Locale.ROOT);
        }
    }

    public BrokerSetting setting(String value, Supplier<String> reference) {
        return new BrokerSetting(
                value,
                null,
                SecurityKeys.isSecret(key, value) ? ConfigDef.Type.PASSWORD : rule.type(),
                doc,
                true,
                reference);
    }
}
