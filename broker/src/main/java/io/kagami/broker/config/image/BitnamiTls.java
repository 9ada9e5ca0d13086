package io.kagami.broker.config.image;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerKey;
import io.kagami.broker.config.image.ImageVariables.Variable;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.security.ServerTls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Turns Bitnami's TLS variables and certificate directories into configs. A config that is given takes precedence. */
final class BitnamiTls {
    static final Pattern VARIABLES = Pattern.compile("KAFKA_(CERTIFICATE_PASSWORD|TLS_.*)");

    private static final String TYPE = "KAFKA_TLS_TYPE";
    private static final String CLIENT_AUTH = "KAFKA_TLS_CLIENT_AUTH";
    private static final Pattern LISTENER_AUTH = Pattern.compile("KAFKA_TLS_(\\w+)_CLIENT_AUTH");

    private final ImageDraft draft;
    private final ImageVariables variables;
    private final List<Path> directories;
    private final boolean pem;

    /** @param directories Bitnami's configuration directories, the preferred one first */
    BitnamiTls(ImageDraft draft, ImageVariables variables, List<Path> directories) {
        this.draft = draft;
        this.variables = variables;
        this.directories =
                directories.stream().map(each -> each.resolve("certs")).toList();
        String type = variables.get(TYPE).map(Variable::value).orElse("JKS").toUpperCase(Locale.ROOT);
        if (!List.of("JKS", "PEM").contains(type)) {
            throw new ConfigFault(TYPE + " must be JKS or PEM; JKS also reads PKCS12");
        }
        pem = type.equals("PEM");
    }

    /** @param imageFile whether Bitnami's default of required client certificates applies */
    void apply(boolean imageFile) {
        variables.get(CLIENT_AUTH).ifPresent(variable -> clientAuth(ServerTls.CLIENT_AUTH, variable));
        if (imageFile) {
            draft.setIfAbsent(ServerTls.CLIENT_AUTH, "required", "the default of " + CLIENT_AUTH);
        }
        for (String name : variables.matching(LISTENER_AUTH)) {
            String listener = LISTENER_AUTH.matcher(name).replaceFirst("$1");
            String key = new ListenerKey.Name(listener, null, ServerTls.CLIENT_AUTH).toString();
            clientAuth(
                    ImageVariables.withListenerName(key, draft.names(BrokerKey.LISTENERS)),
                    variables.get(name).orElseThrow());
        }
        keyStore();
        trustStore();
        variables
                .get("KAFKA_CERTIFICATE_PASSWORD")
                .ifPresent(password -> Stream.of("ssl.key.password", "ssl.keystore.password", "ssl.truststore.password")
                        .limit(pem ? 1 : 3)
                        .forEach(key -> draft.setIfAbsent(key, password.value(), password.name())));
    }

    private void clientAuth(String key, Variable variable) {
        if (!variable.value().matches("(?i)none|requested|required")) {
            throw new ConfigFault(variable + " must be none, requested or required");
        }
        if (draft.has(key) && !draft.value(key).equalsIgnoreCase(variable.value())) {
            throw new ConfigFault(variable + " differs from " + ConfigText.key(key) + "; set only one");
        }
        draft.setIfAbsent(key, variable.value(), variable.name());
    }

    private void keyStore() {
        if (draft.has("ssl.keystore.location") || draft.has("ssl.keystore.key")) {
            return;
        }
        List<String> names = pem ? List.of("kafka.keystore.key", "kafka.keystore.pem") : List.of("kafka.keystore.jks");
        List<Path> files = names.stream().flatMap(name -> find(name).stream()).toList();
        if (files.size() < names.size()) {
            if (!draft.hasForAnyListener("ssl.keystore.location") && !draft.hasForAnyListener("ssl.keystore.key")) {
                throw new ConfigFault(TYPE + " is " + (pem ? "PEM" : "JKS") + ", so a TLS listener needs "
                        + String.join(" and ", names) + "; mount the certificates in one of "
                        + ConfigText.escape(directories.toString()));
            }
        } else if (pem) {
            setContent("ssl.keystore.key", files.get(0));
            setContent("ssl.keystore.certificate.chain", files.get(1));
        } else {
            draft.set("ssl.keystore.location", files.get(0).toString(), origin(files.get(0)));
        }
    }

    private void trustStore() {
        if (draft.has("ssl.truststore.certificates")) {
            return;
        }
        variables
                .get("KAFKA_TLS_TRUSTSTORE_FILE")
                .ifPresent(file -> draft.setIfAbsent("ssl.truststore.location", file.value(), file.name()));
        find(pem ? "kafka.truststore.pem" : "kafka.truststore.jks")
                .ifPresent(file -> draft.setIfAbsent("ssl.truststore.location", file.toString(), origin(file)));
    }

    private void setContent(String key, Path file) {
        draft.setIfAbsent(key, ImageVariables.read(origin(file), file), origin(file));
    }

    private static String origin(Path file) {
        return TYPE + " (" + file + ")";
    }

    private Optional<Path> find(String name) {
        return directories.stream()
                .map(directory -> directory.resolve(name))
                .filter(Files::exists)
                .findFirst();
    }
}
