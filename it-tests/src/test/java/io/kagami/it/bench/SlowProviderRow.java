package io.kagami.it.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.PluginJar;
import io.kagami.it.support.security.plugin.SlowProviderHandler;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** All clients connect at once to a new broker whose callback handler takes 200 ms for each login. */
record SlowProviderRow() implements Row {
    static final String NAME = "login-provider";
    static final String LOGGED_IN = "logged in";
    static final int CLIENTS = 600;

    private static final String PREFIX = "listener.name.sasl_ssl.plain.";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        String password = UUID.randomUUID().toString();
        SecuredListener tls = new SecuredListener(lab.dir("login-certificates"));
        Map<String, String> config = tls.brokerConfig();
        config.put("listeners", "SASL_SSL://" + tls.listener().address());
        config.merge("sasl.enabled.mechanisms", ",PLAIN", String::concat);
        config.put("sasl.plugin.path", PluginJar.write(lab.dir("plugins")).toString());
        config.put(PREFIX + "sasl.server.callback.handler.class", SlowProviderHandler.class.getName());
        config.put(PREFIX + "sasl.jaas.config", Jaas.of(Jaas.PLAIN, Map.of("password", password, "delayMs", "200")));
        try (KagamiServer server =
                KagamiServer.start(system, lab.dir(system), lab.options(), NAME + "-" + run, config)) {
            LoginStorm.Result storm = LoginStorm.run(
                    tls.listener().port(),
                    server.pid(),
                    CLIENTS,
                    new LoginExchange.Credentials("PLAIN", "bench", UTF_8.encode(password)));
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put(LOGGED_IN, (double) storm.loggedIn());
            figures.put("elapsed s", storm.seconds());
            figures.put("CPU s", storm.serverCpuSeconds());
            figures.put("retries", (double) storm.retries());
            return figures;
        }
    }
}
