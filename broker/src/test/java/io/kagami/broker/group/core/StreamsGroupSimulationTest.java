package io.kagami.broker.group.core;

import static io.kagami.broker.group.core.StreamsRequests.beat;
import static io.kagami.broker.group.core.StreamsRequests.changelog;
import static io.kagami.broker.group.core.StreamsRequests.join;
import static io.kagami.broker.group.core.StreamsRequests.reading;
import static io.kagami.broker.group.core.StreamsRequests.send;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.GroupKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Members come, go, revoke slowly and lose responses, while the coordinator restarts and fails to write. */
class StreamsGroupSimulationTest {
    private static final int TASKS = 5;
    private static final Subtopology STATEFUL = reading("0", "t").setStateChangelogTopics(changelog("log"));

    /** A stream thread. It runs the tasks that it last applied. */
    private static final class Client {
        final String id;
        final String process;
        int epoch;
        List<Integer> active = List.of();
        List<Integer> standby = List.of();
        StreamsGroupHeartbeatResponseData pending;

        Client(String id, String process) {
            this.id = id;
            this.process = process;
        }

        void apply() {
            if (pending != null) {
                active = StreamsRequests.partitions(pending.activeTasks());
                standby = StreamsRequests.partitions(pending.standbyTasks());
                pending = null;
            }
        }

        void heartbeat(ShardDriver driver, boolean responseIsLost) {
            StreamsGroupHeartbeatResponseData response = send(
                            driver,
                            epoch == 0 ? join(id, STATEFUL).setProcessId(process) : beat(id, epoch, active, standby))
                    .response();
            Errors error = Errors.forCode(response.errorCode());
            assertThat(error).isIn(Errors.NONE, Errors.COORDINATOR_NOT_AVAILABLE, Errors.FENCED_MEMBER_EPOCH);
            if (error == Errors.FENCED_MEMBER_EPOCH) {
                epoch = 0;
                active = List.of();
                standby = List.of();
                pending = null;
            } else if (error == Errors.NONE && !responseIsLost) {
                epoch = response.memberEpoch();
                pending = response.activeTasks() == null ? null : response;
            }
        }
    }

    @Property(tries = 20, seed = "1")
    void noTaskRunsTwiceAndTheGroupSettles(@ForAll long seed) {
        Random random = new Random(seed);
        ShardDriver driver = StreamsRequests.driver();
        driver.createTopic("t", TASKS);
        driver.createTopic("log", TASKS);
        StreamsRequests.configure(driver, GroupKey.STREAMS_STANDBYS, 1);
        List<Client> clients = new ArrayList<>(List.of(new Client("first", "p0")));
        for (int step = 0; step < 150; step++) {
            Client client = clients.get(random.nextInt(clients.size()));
            switch (random.nextInt(16)) {
                case 0, 1 -> clients.add(new Client("m" + step, "p" + random.nextInt(3)));
                case 2 -> {
                    if (clients.size() > 1) {
                        clients.remove(client);
                        send(driver, beat(client.id, -1));
                    }
                }
                case 3 -> {
                    long bytes = driver.shard.bytes();
                    driver.restart();
                    assertThat(driver.shard.bytes()).isEqualTo(bytes);
                }
                case 4 -> {
                    driver.refuseAppends = Errors.NOT_ENOUGH_REPLICAS;
                    client.heartbeat(driver, false);
                    driver.refuseAppends = Errors.NONE;
                }
                case 5, 6, 7, 8 -> client.apply();
                default -> {
                    client.apply();
                    client.heartbeat(driver, random.nextInt(5) == 0);
                }
            }
            assertExclusive(clients);
        }
        for (int round = 0; round < 6; round++) {
            for (Client client : clients) {
                client.apply();
                client.heartbeat(driver, false);
                assertExclusive(clients);
            }
        }
        assertThat(driver.shard.describeStreamsGroup("g").groupState()).isEqualTo("Stable");
        assertThat(clients).flatMap(client -> client.active).hasSize(TASKS);
        assertThat(clients)
                .flatMap(client -> client.standby)
                .hasSize(
                        clients.stream()
                                                .map(client -> client.process)
                                                .distinct()
                                                .count()
                                        > 1
                                ? TASKS
                                : 0);
    }

    @Property(tries = 100, seed = "1")
    @Tag("full")
    void moreSeedsPass(@ForAll long seed) {
        noTaskRunsTwiceAndTheGroupSettles(seed);
    }

    private static void assertExclusive(List<Client> clients) {
        assertThat(clients).flatMap(client -> client.active).doesNotHaveDuplicates();
        assertThat(clients.stream().flatMap(client -> Stream.concat(client.active.stream(), client.standby.stream())
                        .map(task -> client.process + " " + task)))
                .doesNotHaveDuplicates();
    }
}
