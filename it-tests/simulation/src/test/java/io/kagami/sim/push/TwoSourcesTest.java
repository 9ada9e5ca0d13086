package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.GROUP;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.StoredGroupConfigs;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two sources have a topic with the same name, and the destination's is the first one's. */
class TwoSourcesTest {
    private record West(Source source, Operator operator) {
        /** Creates the second source, with records in its own topic of that name, and its mirror. */
        static West start(PushWorld world, String... otherTopics) {
            return start(world, true, otherTopics);
        }

        static West start(PushWorld world, boolean discovers, String... otherTopics) {
            Source source = new Source(world.simulated, 3);
            source.clusterId = "west-cluster";
            source.holes = 0;
            source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            new Target(source);
            source.create(TOPIC, PARTITIONS);
            source.produce(source.log(TOPIC, 0), 8);
            List.of(otherTopics).forEach(name -> source.create(name, 1));
            Operator operator = new Operator(world.simulated, "west", world.mirror.auditor);
            if (discovers) {
                ok(operator.create(Map.of("bootstrap.servers", source.bootstrapServers(), "topics.include", "t.*")));
            } else {
                ok(operator.create(Map.of("bootstrap.servers", source.bootstrapServers())));
                operator.start("all");
            }
            world.mirror.run(3_000);
            return new West(source, operator);
        }

        Uuid topicId() {
            return source.topics.get(TOPIC).id;
        }
    }

    @Test
    void onlyItsNameReplacesTheTopicOfAnotherSource() {
        simulate(world -> {
            world.mirrorTopic();
            West west = West.start(world);
            world.drain();
            Uuid own = west.topicId();

            assertThat(refusal(west.operator.push("all", Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_OTHER_TOPIC);
            assertThat(refusal(west.operator.push("t.*", Permit.DRY_RUN))).containsExactly(StatusCode.PUSH_OTHER_TOPIC);
            assertThat(refusal(west.operator.push(TOPIC))).containsExactly(StatusCode.PUSH_OTHER_TOPIC);
            assertThat(ok(west.operator.push(TOPIC, Permit.RECREATE, Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .anyMatch(notice -> notice.is(StatusCode.PUSH_RECREATES))
                    .anyMatch(notice -> notice.is(StatusCode.PUSH_ORIGIN)
                            && notice.values().get("origin").contains(Source.CLUSTER_ID));

            ok(world.operator.delete());
            assertThat(refusal(west.operator.push("all", Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_OTHER_TOPIC);
            assertThat(west.topicId()).isEqualTo(own);
            ok(west.operator.push(TOPIC, Permit.RECREATE));
            assertThat(west.topicId()).isNotEqualTo(own);
        });
    }

    @Test
    void theFailbackOfAllTopicsLeavesThoseOfAnotherSource() {
        simulate(world -> {
            world.mirrorTopic();
            West west = West.start(world, "t1");
            world.drain();
            ok(west.operator.stop("t1"));
            assertThat(ok(world.operator.push("all")).topics())
                    .extracting(result -> result.topic())
                    .containsExactly(TOPIC);
            assertThat(world.source.topics).doesNotContainKey("t1");
        });
    }

    @Test
    void aPatternCreatesTheTopicButDoesNotContinueAnExpiredOne() {
        simulate(world -> {
            world.mirrorTopic();
            West west = West.start(world);
            world.drain();
            world.writer.write(40);
            SourceLog log = west.source.log(TOPIC, 0);
            log.trim(log.end);
            assertThat(refusal(west.operator.push("all"))).containsExactly(StatusCode.PUSH_OTHER_TOPIC);

            west.source.delete(TOPIC);
            assertThat(codes(ok(west.operator.push("all")))).contains(StatusCode.PUSH_CREATES, StatusCode.PUSH_ORIGIN);
        });
    }

    @Test
    void aPatternReplacesATopicWithALocalOneOnlyIfThatWasCreatedAfterTheFailover() {
        simulate(world -> {
            world.mirrorTopic();
            world.applications.admin.createTopic("before", 1, 1, Map.of());
            world.failOver(() -> world.source.produce(world.log(0)));
            world.applications.admin.createTopic("after", 1, 1, Map.of());
            for (String name : new String[] {"before", "after"}) {
                world.source.create(name, 1);
                world.source.produce(world.source.log(name, 0));
            }
            assertThat(refusal(world.operator.push("bef.*", Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_OTHER_TOPIC);
            assertThat(codes(ok(world.operator.push("aft.*,t.*", Permit.RECREATE, Permit.DRY_RUN))))
                    .filteredOn(StatusCode.PUSH_RECREATES::equals)
                    .hasSize(2);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFailoverNamesTheTopicThatAnotherSourceHasTakenEvenAfterARestart(boolean discovers) {
        simulate(world -> {
            world.mirrorTopic();
            West west = West.start(world, discovers, "t1", "t2");
            west.source.stopAll();
            world.mirror.crash(false);
            world.mirror.run(10_000);
            Predicate<Notice> omitted = notice -> notice.is(StatusCode.SOURCE_TOPIC_NOT_MIRRORED)
                    && notice.values().get("name").equals(TOPIC);

            assertThat(ok(west.operator.stop("t1")).notices()).noneMatch(omitted);
            assertThat(west.operator.stop("all", Permit.DRY_RUN).notices()).anyMatch(omitted);
            assertThat(ok(west.operator.stop("all")).notices()).anyMatch(omitted);
            assertThat(west.operator.receipts())
                    .hasSize(2)
                    .filteredOn(receipt -> receipt.differenceCodes()
                            .contains(new Receipt.Difference(
                                    StatusCode.SOURCE_TOPIC_NOT_MIRRORED.name(), Consequence.LOSES)))
                    .extracting(Receipt::topic)
                    .containsExactly("t2");
        });
    }

    @Test
    void aGroupKeepsTheConfigsOfItsSourceAndDoesNotCarryThemToAnother() {
        simulate(world -> {
            Map<String, String> eastern = Map.of("consumer.session.timeout.ms", "59000");
            world.source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            world.source.groups.configs.put(GROUP, eastern);
            world.mirrorTopic();
            world.drain();
            West west = West.start(world, "t1");
            west.source.groups.commit(GROUP, "t1", 0, 0, -1);

            ok(west.operator.drain("t1", HANDOVER_MS));
            assertThat(world.mirror.committed(GROUP, "t1", 0)).isZero();
            assertThat(StoredGroupConfigs.of(world.mirror.auditor.image(), GROUP)
                            .synced())
                    .isEqualTo(eastern);
            ok(west.operator.push("t1"));
            ok(west.operator.handOver("t1", HANDOVER_MS));
            assertThat(west.source.groups.configs.getOrDefault(GROUP, Map.of())).isEmpty();
        });
    }

    @Test
    void aStartAdvisesNoDeletionAndAChangelogOfAnotherSourceIsNoCopy() {
        simulate(world -> {
            String changelog = "t-store-changelog";
            world.source.create(changelog, 1);
            world.mirrorTopic();
            West west = West.start(world, "t1", changelog);
            west.source.groups.commit("t", "t1", 0, 0, -1);
            world.drain();
            assertThat(refusal(west.operator.start(TOPIC, Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH)))
                    .containsExactly(StatusCode.TOPIC_NAME_TAKEN);

            world.mirror.await("the offset", () -> world.mirror.committed("t", "t1", 0) == 0);
            assertThat(codes(ok(west.operator.stop("t1")).notices())).contains(StatusCode.CHANGELOGS_INCOMPLETE);
        });
    }
}
