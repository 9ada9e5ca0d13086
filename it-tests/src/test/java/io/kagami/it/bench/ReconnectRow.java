package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All clients connect at once with TLS and SCRAM, as after a failover: first to a new broker, and then to the same one after a warm-up. */
record ReconnectRow() implements Row {
    static final String NAME = "login-scram";
    static final String COLD = "cold: all in s";
    static final String WARM = "all in s";

    private static final int WARM_UP_STORMS = 5;
    private static final int MEASURED_STORMS = 3;
    /** Lets the broker apply the new user, or close the previous connections. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        if (lab.needsWarmUp(NAME)) {
            // Only the clients need this, so one system is enough.
            storms(Systems.KAGAMI, 0, lab, WARM_UP_STORMS);
        }
        List<LoginStorm.Result> storms = storms(system, run, lab, WARM_UP_STORMS + MEASURED_STORMS);
        LoginStorm.Result median = storms.stream()
                .skip(WARM_UP_STORMS)
                .sorted(Comparator.comparingDouble(LoginStorm.Result::seconds))
                .toList()
                .get(MEASURED_STORMS / 2);
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put(WARM, median.seconds());
        figures.put("CPU s", median.serverCpuSeconds());
        figures.put(COLD, storms.get(0).seconds());
        figures.put("cold: CPU s", storms.get(0).serverCpuSeconds());
        figures.put("client CPU s", median.clientCpuSeconds());
        figures.put(
                "retries",
                storms.stream().mapToDouble(LoginStorm.Result::retries).sum());
        return figures;
    }

    private static List<LoginStorm.Result> storms(String system, int run, Lab lab, int count) throws Exception {
        SecuredListener tls = new SecuredListener(lab.dir("login-certificates"));
        Map<String, String> config = tls.brokerConfig();
        int clients = lab.options().connections();
        if (!system.equals(Systems.KAFKA)) {
            config.put("listeners", "SASL_SSL://" + tls.listener().address());
            try (KagamiServer server =
                    KagamiServer.start(system, lab.dir(system), lab.options(), NAME + "-" + run, config)) {
                tls.createUser(server.bootstrap());
                return repeat(tls, server.pid(), clients, count);
            }
        }
        // With Kafka's default of 50, most clients would wait for TCP retransmissions.
        config.put("socket.listen.backlog.size", Integer.toString(2 * clients));
        config.put("num.network.threads", Integer.toString(Runtime.getRuntime().availableProcessors() + 1));
        try (ForkedKafka kafka = tls.startKafka(lab.dir("destination"), config)) {
            tls.createUser(kafka.bootstrap());
            return repeat(tls, kafka.process(1).pid(), clients, count);
        } finally {
            Directories.remove(lab.dir("destination"));
        }
    }

    private static List<LoginStorm.Result> repeat(SecuredListener tls, long pid, int clients, int count)
            throws Exception {
        List<LoginStorm.Result> storms = new ArrayList<>();
        LoginExchange.Credentials credentials = tls.credentials();
        while (storms.size() < count) {
            Wait.pass(PAUSE);
            LoginStorm.Result storm = LoginStorm.run(tls.listener().port(), pid, clients, credentials);
            Progress.say(String.format(
                    "  %d clients in %.2f s, with %.2f s of broker CPU and %d retries",
                    storm.loggedIn(), storm.seconds(), storm.serverCpuSeconds(), storm.retries()));
            if (storm.loggedIn() < clients) {
                throw new IllegalStateException("only " + storm.loggedIn() + " of " + clients + " clients logged in");
            }
            storms.add(storm);
        }
        return storms;
    }
}
