package io.kagami.broker.server;

import io.kagami.broker.config.Addresses;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.network.api.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The addresses that the listeners are bound to, and those that they advertise. It changes only before clients are served. */
public final class BoundAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(BoundAddresses.class);

    private final BrokerConfig config;
    private final Map<String, InetSocketAddress> bound = new LinkedHashMap<>();
    private InetSocketAddress metrics;

    public BoundAddresses(BrokerConfig config) {
        this.config = config;
    }

    public void addListener(String name, InetSocketAddress address) {
        bound.put(name, address);
    }

    public Map<String, InetSocketAddress> listeners() {
        return Map.copyOf(bound);
    }

    public void metrics(InetSocketAddress address) {
        metrics = address;
    }

    /** Null if there is no metrics listener. */
    public InetSocketAddress metrics() {
        return metrics;
    }

    public Map<String, Registration.Endpoint> endpoints() {
        Map<String, Registration.Endpoint> endpoints = new HashMap<>();
        for (Listener listener : config.listeners()) {
            HostPort address = advertised(listener.name());
            endpoints.put(listener.name(), new Registration.Endpoint(address.host(), address.port()));
        }
        return endpoints;
    }

    /** What clients of a listener are told; a free port is known by now. */
    HostPort advertised(String listener) {
        BrokerConfig.HostPort told = config.advertised().get(listener);
        InetSocketAddress address = bound.get(listener);
        if (told == null) {
            return new HostPort(hostOf(listener), address.getPort());
        }
        return new HostPort(told.host(), told.port() == 0 ? address.getPort() : told.port());
    }

    private String hostOf(String listener) {
        return config.listeners().stream()
                .filter(each -> each.name().equals(listener))
                .findFirst()
                .orElseThrow()
                .address()
                .host();
    }

    public void writePorts() {
        List<String> lines = new ArrayList<>();
        bound.forEach((name, address) -> lines.add(name + "=" + text(address)));
        if (metrics != null) {
            lines.add("METRICS=" + text(metrics));
        }
        for (Path directory : config.logDirs()) {
            Path fresh = directory.resolve(Addresses.PORTS_FILE + ".tmp");
            try {
                Files.write(fresh, lines, StandardCharsets.UTF_8);
                Files.move(
                        fresh,
                        directory.resolve(Addresses.PORTS_FILE),
                        StandardCopyOption.ATOMIC_MOVE,
                        StandardCopyOption.REPLACE_EXISTING);
                return;
            } catch (IOException e) {
                LOG.warn("{} cannot be written in {}: {}", Addresses.PORTS_FILE, directory, e.toString());
            }
        }
    }

    private static String text(InetSocketAddress address) {
        return new BrokerConfig.HostPort(address.getAddress().getHostAddress(), address.getPort()).toString();
    }

    @Override
    public String toString() {
        List<String> listeners = new ArrayList<>();
        bound.forEach((name, address) -> listeners.add(name + "://" + text(address)));
        return "listeners " + (listeners.isEmpty() ? "none for clients" : String.join(",", listeners))
                + (metrics == null ? "" : ", metrics http://" + text(metrics));
    }
}
