package io.kagami.broker.security.auth;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.security.core.LoginOffer;
import io.kagami.protocol.security.Certificates.Validity;
import io.kagami.protocol.security.LoginMethod;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Lists how clients can log in to this broker. Thread-safe. */
public record ListenerOffers(BrokerConfig config, BrokerSecurity security, InstantSource clock) {
    public List<LoginOffer> list() {
        Map<String, String> configs = new HashMap<>();
        config.shown()
                .forEach((key, setting) ->
                        configs.put(key, setting.inFile() == null ? setting.fallback() : setting.inFile()));
        configs.values().removeIf(Objects::isNull);
        List<LoginMethod> methods = LoginMethod.of(config.nodeId(), configs);
        return config.security().listeners().stream()
                .flatMap(listener -> methods.stream()
                        .filter(method -> method.listener().equalsIgnoreCase(listener.name()))
                        .map(method -> new LoginOffer(method, users(listener, method), validity(listener))))
                .toList();
    }

    private Set<String> users(ListenerSecurityConfig listener, LoginMethod method) {
        if (method.hasHandler()) {
            return null;
        } else if (method.isScram()) {
            return security.scramUsers().entrySet().stream()
                    .filter(user -> user.getValue().containsKey(method.mechanism()))
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
        }
        return method.mechanism().equals("PLAIN")
                ? LoginMethod.plainUsers(listener.sasl("PLAIN").get("sasl.jaas.config"))
                : null;
    }

    private Validity validity(ListenerSecurityConfig listener) {
        return security.tls(listener.name())
                .map(tls -> tls.certificates().validity(clock.instant()))
                .orElse(Validity.VALID);
    }
}
