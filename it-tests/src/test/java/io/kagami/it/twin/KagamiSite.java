package io.kagami.it.twin;

import io.kagami.it.support.KagamiCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/** Kagami, without an authorizer. */
final class KagamiSite implements Site {
    private final KagamiCluster nodes;

    KagamiSite(String name, int brokers) {
        Map<String, String> config = new HashMap<>(EAGER);
        config.put("default.replication.factor", Integer.toString(brokers));
        config.put("mirror.metadata.refresh.interval.ms", "2000");
        nodes = KagamiCluster.start("twin-" + name, brokers, config);
        nodes.awaitBrokers();
    }

    @Override
    public String bootstrap() {
        return nodes.bootstrap();
    }

    @Override
    public Admin admin() {
        return nodes.admin();
    }

    @Override
    public int brokers() {
        return nodes.ids().size();
    }

    @Override
    public Set<Ability> abilities() {
        return Set.of(Ability.SHARE_GROUPS, Ability.TWO_TIMESTAMP_LIMITS);
    }

    @Override
    public Path data(int node) {
        return nodes.node(node).data();
    }

    @Override
    public void stop(int node) {
        nodes.node(node).sigterm();
    }

    @Override
    public void wipe(int node) {
        nodes.wipe(node);
    }

    @Override
    public void start(int node) {
        nodes.node(node).start();
    }

    @Override
    public void close() {
        nodes.close();
    }
}
