package io.kagami.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FormatFixtures;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.log.OffsetTable;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.awaitility.Awaitility;

/** The stopped nodes of this release, on fresh copies of an earlier release's data directories. */
final class UpgradedNodes implements AutoCloseable {
    private final List<KagamiProcess> nodes;
    private final Runnable closing;

    /** @param fixtures one for each node, separated by spaces */
    UpgradedNodes(int version, String fixtures, String purpose) throws IOException {
        String name = "format-" + version + "-" + purpose;
        List<String> archives = List.of(fixtures.split(" "));
        if (archives.size() == 1) {
            nodes = List.of(FormatFixtures.emptyNode(name));
            nodes.getFirst()
                    .configure("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
            nodes.getFirst().configure("super.users", "User:ANONYMOUS");
            closing = nodes.getFirst()::close;
        } else {
            KagamiCluster cluster = KagamiCluster.stopped(name, archives.size(), Map.of());
            nodes = cluster.ids().stream().map(cluster::node).toList();
            closing = cluster::close;
        }
        for (int i = 0; i < nodes.size(); i++) {
            FormatFixtures.unzip(version, archives.get(i), nodes.get(i));
        }
        if (version == 9) {
            FormatFixtures.attachBucket(version, nodes.getFirst());
        }
    }

    void start() {
        nodes.forEach(KagamiProcess::spawn);
        nodes.forEach(KagamiProcess::awaitReady);
    }

    void startAndExpect(Map<String, Object> content) {
        start();
        Eventually.succeeds(KagamiCluster.SOON, () -> assertThat(content()).isEqualTo(content));
    }

    void kill() {
        nodes.forEach(KagamiProcess::kill9);
    }

    /** A node removes the mark of its clean shutdown when it has registered, and before it writes to its logs. */
    void killDuringStart() {
        nodes.forEach(KagamiProcess::spawn);
        Awaitility.await()
                .atMost(KagamiCluster.SOON)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> nodes.stream()
                        .anyMatch(node -> Files.notExists(node.data().resolve(OffsetTable.CLEAN_MARK))));
        kill();
    }

    /** As if the earlier release had been killed. */
    void forgetCleanShutdown() throws IOException {
        for (KagamiProcess node : nodes) {
            Files.delete(node.data().resolve(OffsetTable.CLEAN_MARK));
            Files.deleteIfExists(node.data().resolve("cluster_metadata/clean-shutdown-epoch"));
        }
    }

    /** What clients can read, without the empty parts. */
    Map<String, Object> content() {
        KagamiProcess node = nodes.getLast();
        Map<String, Object> content = new TreeMap<>();
        try (Admin admin = Fill.admin(node.bootstrap());
                Operator operator = new Operator(node)) {
            for (String topic : Fill.get(admin.listTopics().names())) {
                ConfigResource configs = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                content.put(
                        "configs of " + topic,
                        Set.copyOf(
                                Fill.get(admin.describeConfigs(List.of(configs)).all())
                                        .get(configs)
                                        .entries()));
                content.put("committed in " + topic, Reading.values(node, topic, "read_committed"));
                content.put("records of " + topic, Reading.values(node, topic, "read_uncommitted"));
                content.put("receipts of " + topic, operator.receipts(topic));
            }
            for (GroupListing group : Fill.get(admin.listGroups().all())) {
                content.put(
                        "offsets of " + group.groupId(),
                        Fill.get(admin.listConsumerGroupOffsets(group.groupId()).partitionsToOffsetAndMetadata()));
            }
            content.put("users", Fill.get(admin.describeUserScramCredentials().all()));
            content.put(
                    "quotas",
                    Fill.get(admin.describeClientQuotas(ClientQuotaFilter.all()).entities()));
            if (nodes.size() == 1) {
                content.put(
                        "ACLs",
                        Set.copyOf(Fill.get(
                                admin.describeAcls(AclBindingFilter.ANY).values())));
            }
        }
        content.values().removeAll(List.of(List.of(), Set.of(), Map.of()));
        return content;
    }

    @Override
    public void close() {
        closing.run();
    }
}
