package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.startRefusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real clusters that mirror the empty topic t0 from each other. */
class MirrorLoopTest {
    private static final int PORT = 20_000;

    /** A cluster of one node, with at most one mirror. */
    private record Site(World world, Node node, String address, Client client) {
        <B extends Body> B send(PrivateApi api, Body request, Class<B> type) {
            return type.cast(client.sendToAny(PrivateMessages.request(api, request), PrivateMessage.class)
                    .body());
        }

        MirrorResponse command(PrivateApi api, Permit... permits) {
            List<String> options = Stream.of(permits).map(Permit::option).toList();
            return send(api, new MirrorTopicsRequest("m", List.of("t0"), List.of(), options), MirrorResponse.class);
        }

        void createMirror(Site source) {
            ok(send(
                    PrivateApi.CREATE_CLUSTER_MIRROR,
                    new CreateClusterMirrorRequest("m", Map.of("bootstrap.servers", source.address)),
                    MirrorResponse.class));
        }

        /** The clusters of a loop have no stored position for each other. */
        MirrorResponse start() {
            return command(PrivateApi.START_MIRROR_TOPICS, Permit.FROM_SCRATCH);
        }

        CheckClusterMirrorResponse check() {
            var request = new MirrorTopicsRequest("m", List.of(), List.of(), List.of(), null, null, 30_000L);
            return send(PrivateApi.CHECK_CLUSTER_MIRROR, request, CheckClusterMirrorResponse.class);
        }

        List<String> findings() {
            return check().findings().stream()
                    .filter(finding -> !finding.notice().is(StatusCode.QUORUM_AT_RISK)) // Each site is a single node.
                    .map(finding -> finding.severity() + " " + finding.notice().code())
                    .toList();
        }

        void stop() {
            ok(command(PrivateApi.STOP_MIRROR_TOPICS));
        }

        List<MirrorTopicDescription> topics() {
            return send(
                            PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                            new DescribeClusterMirrorsRequest(List.of("m")),
                            DescribeClusterMirrorsResponse.class)
                    .mirrors()
                    .get(0)
                    .topics();
        }

        List<String> path() {
            return topics().get(0).originPath();
        }

        MirrorPartitionDescription partition() {
            return topics().get(0).partitions().get(0);
        }

        /** Includes the time for a refresh of the source's mirrors. */
        void startAndAwait() {
            ok(start());
            world.sleep(3000);
            assertThat(partition().state()).isEqualTo(Phase.MIRRORING.name());
        }
    }

    /** The clusters A, B and so on, each of which mirrors the one before. A has created t0, and has an unstarted mirror of the last cluster. */
    private static void chain(int size, Consumer<List<Site>> scenario) {
        MirrorWorld.seeds(1)
                .forEach(seed -> World.run(seed, world -> {
                    List<Site> sites = new ArrayList<>();
                    for (int i = 0; i < size; i++) {
                        Node node = world.startOtherCluster(
                                name(i), PORT + i, Map.of("mirror.metadata.refresh.interval.ms", "2000"));
                        String address = node.address(PORT + i);
                        sites.add(new Site(
                                world,
                                node,
                                address,
                                new Client(world, "operator " + name(i), Duration.ofMinutes(1), List.of(address))));
                    }
                    new Admin(sites.get(0).client).createTopic("t0", 1, 1, Map.of());
                    for (int i = 1; i < size; i++) {
                        sites.get(i).createMirror(sites.get(i - 1));
                        sites.get(i).startAndAwait();
                    }
                    sites.get(0).createMirror(sites.get(size - 1));
                    scenario.accept(sites);
                }));
    }

    private static String name(int site) {
        return Character.toString('A' + site);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    @Tag("full")
    void everyClusterOfALoopThatIsStartedAtOnceFails(int size) {
        chain(size, sites -> {
            sites.subList(1, size).forEach(Site::stop);
            // Every cluster checks its source before any of them has stored its start.
            sites.forEach(site -> site.node.metadata().slow(1000));
            var starts = sites.stream()
                    .map(site -> site.client.process().start("start", site::start))
                    .toList();
            starts.forEach(start -> ok(start.join()));
            sites.forEach(site -> site.node.metadata().slow(0));
            sites.get(0).world.sleep(20_000);
            for (int i = 0; i < size; i++) {
                MirrorPartitionDescription partition = sites.get(i).partition();
                assertThat(partition.state()).isEqualTo(Phase.FAILED.name());
                assertThat(partition.retryAttempt()).isEqualTo(-1);
                assertThat(partition.error().code()).isEqualTo(size == 2 ? "REVERSE_MIRROR" : "MIRROR_LOOP");
                assertThat(partition.error().values().get("path"))
                        .contains(name((i + size - 1) % size) + " -> " + name(i));
                assertThat(sites.get(i).path()).hasSize(size - 1);
            }
        });
    }

    @Test
    void theEndOfAChainIsNoSourceForItsBeginningUntilTheChainIsBroken() {
        chain(3, sites -> {
            Site a = sites.get(0);
            Site b = sites.get(1);
            Site c = sites.get(2);
            assertThat(b.path()).containsExactly("A");
            assertThat(c.path()).containsExactly("A", "B");
            assertThat(startRefusal(a.start())).contains("path A -> B -> C -> A");
            assertThat(a.topics()).isEmpty();

            b.stop();
            a.world.sleep(5000);
            assertThat(b.path()).isEmpty();
            assertThat(c.path()).containsExactly("B");
            assertThat(c.partition().state()).isEqualTo(Phase.MIRRORING.name());
            a.startAndAwait();
            assertThat(a.path()).containsExactly("B", "C");
        });
    }

    @Test
    void whatAReverseMirrorWritesToADrainedSourceIsNotReported() {
        chain(2, sites -> {
            Site old = sites.get(0);
            Site current = sites.get(1);
            ok(current.command(PrivateApi.STOP_MIRROR_TOPICS, Permit.DRAIN));
            old.startAndAwait();
            old.world.sleep(20_000);
            assertThat(old.partition().destinationOffset())
                    .as("the stop's marker")
                    .isPositive();
            assertThat(current.node.mirrorGauge("source.records.after.drain")).isZero();

            old.stop();
            old.world.sleep(20_000);
            assertThat(current.node.mirrorGauge("source.records.after.drain")).isZero();
        });
    }

    @Test
    void aReverseMirrorStartsOnlyAfterTheForwardOneHasStopped() {
        chain(2, sites -> {
            assertThat(startRefusal(sites.get(0).start())).contains("the reverse mirror is not stopped", "A -> B -> A");
            sites.get(1).stop();
            sites.get(0).startAndAwait();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "denied, TOPIC_AUTHORIZATION_FAILED: no ACL",
        "silent, the request for the source's mirrors failed",
        "replaced, another-cluster"
    })
    void aStartIsRefusedWhileTheSourcesMirrorsAreUnknown(String source, String reason) {
        simulate(world -> {
            world.source.create("t0", 1);
            world.source.mirrors = request -> source.equals("denied")
                    ? new DescribeClusterMirrorsResponse(
                            Errors.TOPIC_AUTHORIZATION_FAILED.code(), "no ACL", null, List.of(), List.of(), List.of())
                    : new DescribeClusterMirrorsResponse(
                            (short) 0, null, "another-cluster", List.of(), List.of(), List.of());
            world.source.intercept = (request, response) -> {
                if (source.equals("silent") && request instanceof PrivateMessage) {
                    world.source.disconnectAll();
                    return null;
                }
                return response;
            };
            world.configs.remove("topics.include");
            world.startMirror();
            MirrorResponse refused = world.operator.start("t0");
            assertThat(errorOf(refused)).isNotZero();
            assertThat(refused.toString()).contains(reason);
            assertThat(world.topic("t0")).isNull();
        });
    }

    @Test
    void theFarEndOfAChainReportsTheUpstreamMirror() {
        chain(4, sites -> {
            Site third = sites.get(2);
            assertThat(sites.get(1).findings()).isEmpty();
            assertThat(third.findings()).containsExactly("WARNING UPSTREAM_MIRROR");
            assertThat(third.check().findings().get(0).notice().values()).containsEntry("lag", "0");

            ok(sites.get(1).command(PrivateApi.PAUSE_MIRROR_TOPICS));
            third.world.sleep(1000);

            assertThat(third.findings()).containsExactly("ERROR UPSTREAM_BEHIND");
            assertThat(third.check().lagMs()).isEqualTo(-1);
            assertThat(sites.get(3).findings()).contains("WARNING UPSTREAM_CHAIN");
            assertThat(ok(third.command(PrivateApi.STOP_MIRROR_TOPICS, Permit.DRAIN))
                            .notices())
                    .singleElement()
                    .matches(notice(StatusCode.UPSTREAM_BEHIND, "state", Phase.PAUSED));
            third.world.sleep(3000);
            assertThat(sites.get(3).findings()).isEmpty();
        });
    }

    @Test
    void twoSitesSkipTheCopiesOfTheirOwnTopics() {
        chain(2, sites -> {
            Site first = sites.get(0);
            new Admin(sites.get(1).client).createTopic("t1", 1, 1, Map.of());
            var everything = new AlterClusterMirrorRequest(
                    "m", Map.of("topics.include", ".*", "kept.retention.ms", "604800000"));
            sites.forEach(site -> ok(site.send(PrivateApi.ALTER_CLUSTER_MIRROR, everything, MirrorResponse.class)));
            first.world.sleep(6000);
            var all = new MirrorTopicsRequest("m", List.of("all"), List.of(), List.of());

            sites.forEach(site -> assertThat(site.findings()).isEmpty());
            assertThat(first.send(
                                    PrivateApi.PLAN_CLUSTER_MIRROR,
                                    new PlanClusterMirrorRequest(all, Map.of()),
                                    PlanClusterMirrorResponse.class)
                            .findings())
                    .isEmpty();
            assertThat(ok(first.send(PrivateApi.START_MIRROR_TOPICS, all, MirrorResponse.class))
                            .notices())
                    .singleElement()
                    .matches(notice(StatusCode.OWN_COPIES, Notice.SUBJECTS, "t0"));

            sites.get(1).stop();
            assertThat(first.findings()).containsExactly("ERROR COPY_FAILED_OVER");

            first.startAndAwait();
            assertThat(sites.get(1).findings()).as("after t0 has moved").containsExactly("ERROR NO_ACTIVE_TOPIC");
        });
    }
}
