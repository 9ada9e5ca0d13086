package io.kagami.protocol.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Builds {@code sasl.jaas.config} from librdkafka's SASL keys. */
final class LibrdkafkaSasl {
    private static final String KAFKA = "org.apache.kafka.common.security.";
    private static final String JAAS = "sasl.jaas.config";
    private static final String MECHANISM = "sasl.mechanism";
    private static final String USERNAME = "sasl.username";
    private static final String PASSWORD = "sasl.password";
    private static final String KEYTAB = "sasl.kerberos.keytab";
    private static final String PRINCIPAL = "sasl.kerberos.principal";
    private static final String SERVICE = "sasl.kerberos.service.name";
    private static final String OAUTH = "sasl.oauthbearer.";
    private static final String JWT_BEARER = "urn:ietf:params:oauth:grant-type:jwt-bearer";

    private final Translation config;
    private final Map<String, String> options = new LinkedHashMap<>();

    /** The written keys that the entry is made of. */
    private final List<String> sources = new ArrayList<>();

    LibrdkafkaSasl(Translation config) {
        this.config = config;
    }

    void translate() {
        config.rename("sasl.mechanisms", MECHANISM);
        String mechanism = config.has(MECHANISM) ? config.values.get(MECHANISM) : impliedMechanism();
        switch (mechanism.toUpperCase(Locale.ROOT)) {
            case "GSSAPI" -> kerberos();
            case "OAUTHBEARER" -> oauth();
            case "PLAIN" -> password("plain.PlainLoginModule");
            default -> password("scram.ScramLoginModule");
        }
        config.ignore("sasl.kerberos.kinit.cmd", "no program is run to log in");
        for (String key : List.copyOf(config.values.keySet())) {
            if (ClientKeys.LIBRDKAFKA.contains(key)) {
                config.ignore(key, "the SASL mechanism does not use it");
            }
        }
    }

    /** An alter of a mirror may leave the mechanism out. The SCRAM module also serves PLAIN. */
    private String impliedMechanism() {
        if (config.has(USERNAME) || config.has(PASSWORD)) {
            return "SCRAM";
        }
        return config.has(OAUTH + "client.id") || config.has(OAUTH + "client.secret") ? "OAUTHBEARER" : "GSSAPI";
    }

    private void password(String module) {
        option("username", USERNAME);
        option("password", PASSWORD);
        if (sources.size() == 1) {
            config.errors.add(sources.get(0) + " needs " + (sources.contains(USERNAME) ? PASSWORD : USERNAME));
        } else if (!sources.isEmpty()) {
            login(KAFKA + module);
        }
    }

    private void kerberos() {
        boolean chosen = config.has(MECHANISM) || config.has(SERVICE);
        if (!config.has(KEYTAB) && !config.has(PRINCIPAL) && (config.has(JAAS) || !chosen)) {
            return;
        }
        option("keyTab", KEYTAB);
        option("principal", PRINCIPAL);
        if (options.containsKey("keyTab")) {
            options.putIfAbsent("principal", "kafkaclient");
            options.put("useKeyTab", "true");
        } else {
            options.put("useTicketCache", "true");
        }
        options.put("doNotPrompt", "true");
        config.values.putIfAbsent(SERVICE, "kafka");
        login("com.sun.security.auth.module.Krb5LoginModule");
    }

    private void oauth() {
        config.rename(OAUTH + "client.id", OAUTH + "client.credentials.client.id");
        config.rename(OAUTH + "client.secret", OAUTH + "client.credentials.client.secret");
        config.rename(OAUTH + "assertion.jwt.template.file", OAUTH + "assertion.template.file");
        config.choice(OAUTH + "method", "default", "oidc");
        if (config.choice(OAUTH + "grant.type", "client_credentials", JWT_BEARER)
                .equals(JWT_BEARER)) {
            config.put(
                    OAUTH + "jwt.retriever.class",
                    KAFKA + "oauthbearer.JwtBearerJwtRetriever",
                    List.of(OAUTH + "grant.type"));
        }
        refuseOtherTokenSources();
        extensions();
        tokenServerTrust();
        if (config.has(OAUTH + "token.endpoint.url")) {
            if (!sources.isEmpty() || !config.has(JAAS)) {
                login(KAFKA + "oauthbearer.OAuthBearerLoginModule");
            }
        } else if (!sources.isEmpty() || (config.has(MECHANISM) && !config.has(JAAS))) {
            // Without the URL, the Java client would make up an unsigned token.
            config.errors.add(MECHANISM + " OAUTHBEARER needs " + OAUTH + "token.endpoint.url, the token server or a"
                    + " file: URL of a token");
        }
    }

    private void refuseOtherTokenSources() {
        String unsigned = "for an unsigned token, set the unsecuredLogin options of OAuthBearerLoginModule in " + JAAS;
        if (config.flag("enable." + OAUTH + "unsecure.jwt", false)) {
            config.errors.add("enable." + OAUTH + "unsecure.jwt is not supported; " + unsigned);
        }
        config.refuse(OAUTH + "config", "remove it; " + unsigned);
        config.refuse(OAUTH + "assertion.private.key.pem", "name the key in " + OAUTH + "assertion.private.key.file");
        config.values.remove(OAUTH + "metadata.authentication.type", "none");
        config.refuse(
                OAUTH + "metadata.authentication.type",
                "use the provider's Java plug-in in sasl.login.callback.handler.class");
    }

    private void extensions() {
        String key = OAUTH + "extensions";
        String list = config.take(key);
        if (list == null) {
            return;
        }
        sources.add(key);
        for (String extension : list.split(",")) {
            String[] pair = extension.strip().split("=", 2);
            if (pair.length < 2 || !pair[0].matches("[A-Za-z]+")) {
                config.errors.add(key + " must be a comma-separated list of NAME=VALUE, with names of letters only");
                return;
            }
            options.put("extension_" + pair[0], pair[1]);
        }
    }

    /** The Java client takes the CA of the token server from the options of the login. */
    private void tokenServerTrust() {
        String location = "https.ca.location";
        String certificates = "ssl.truststore.certificates";
        if ("probe".equals(config.values.get(location))) {
            config.ignore(location, "the JVM's trust store takes the place of the system's");
        } else if (config.has(location)) {
            LibrdkafkaTls.certificates(config, location)
                    .ifPresent(pem -> config.put("https.ca.pem", pem, List.of(location)));
        }
        option(certificates, "https.ca.pem");
        if (options.containsKey(certificates)) {
            options.put("ssl.truststore.type", "PEM");
        }
    }

    private void option(String name, String key) {
        String value = config.take(key);
        if (value != null) {
            options.put(name, value);
            sources.addAll(config.sources.getOrDefault(key, List.of(key)));
        }
    }

    private void login(String module) {
        List<String> from = sources.isEmpty() ? config.sources.getOrDefault(MECHANISM, List.of(MECHANISM)) : sources;
        config.put(JAAS, JaasText.entry(module, options), from);
    }
}
