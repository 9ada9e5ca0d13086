package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A mirror without {@code topics.include}, of a source that has the topics a1 and b1 and gets more. */
class LaterTopicsTest {
    private static final long ROUNDS_MS = 6_000;

    private MirrorWorld world;

    private void simulate(int nodes, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of("mirror.state.topic.num.partitions", "1"), started -> {
            world = started;
            world.configs.remove("topics.include");
            world.startMirror();
            create("a1", "b1");
            scenario.run();
        });
    }

    private void create(String... topics) {
        Stream.of(topics)
                .forEach(name -> world.source.produce(
                        world.source.create(name, 1).partitions.get(0)));
        world.run(ROUNDS_MS);
    }

    private List<String> onDestination() {
        return world.source.topics.keySet().stream()
                .filter(name -> world.topic(name) != null)
                .toList();
    }

    private String stored() {
        return world.auditor.image().mirrors().get(MirrorWorld.MIRROR).configs().get(StartedTopics.CONFIG);
    }

    private List<String> checkErrors() {
        return world.operator.check("all").findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(finding -> finding.notice().code())
                .toList();
    }

    private void apply() {
        var request =
                new ApplyClusterMirrorsRequest(List.of(new MirrorDefinition(MirrorWorld.MIRROR, world.configs)), false);
        assertThat(world.operator
                        .send(PrivateApi.APPLY_CLUSTER_MIRRORS, request, ApplyClusterMirrorsResponse.class)
                        .errorCode())
                .isZero();
    }

    @Test
    void aPatternSelectsLaterTopicsAfterARestartAndAnApply() {
        simulate(3, () -> {
            assertThat(world.operator
                            .cli("mirrors", "start", "m", "--topics", "all", "--exclude", "b.*")
                            .exitCode())
                    .isZero();
            apply();
            world.crash(true);
            create("a2", "b2");

            world.awaitEqual("b1", "b2");
            assertThat(onDestination()).containsExactly("a1", "a2");
            assertThat(stored()).isEqualTo("all,!b.*");
            ok(world.operator.start("b2"));

            world.configs.put("topics.include", "a.*");
            apply();
            assertThat(stored()).isNull();
        });
    }

    @Test
    void concurrentStartsKeepBothPatterns() {
        simulate(1, () -> {
            var first = world.operator.async(() -> world.operator.start("a.*"));
            var second = world.operator.async(() -> world.operator.start("b.*"));
            world.await("both starts", () -> first.isDone() && second.isDone());
            ok(first.join());
            ok(second.join());
            create("a2", "b2", "c2");

            assertThat(onDestination()).containsExactly("a1", "a2", "b1", "b2");
        });
    }

    @Test
    void aDryRunANameAndARefusedPatternSelectNothingLater() {
        simulate(1, () -> {
            ok(world.operator.start("all", Permit.DRY_RUN));
            assertThat(Operator.errorOf(world.operator.start("c.*"))).isNotZero();
            assertThat(stored()).isNull();
            create("a.2");
            assertThat(Operator.errorOf(world.operator.start("a1,a\\.2,c.*"))).isNotZero();
            create("c2");

            assertThat(onDestination()).containsExactly("a.2", "a1");
            assertThat(stored()).isEmpty();
            assertThat(checkErrors()).isEmpty();
        });
    }

    @Test
    void aTopicThatWasPausedFailedOverOrDeletedStaysThatWay() {
        simulate(1, () -> {
            create("c1");
            ok(world.operator.start("all"));
            world.awaitEqual();
            ok(world.operator.pause("a1"));
            ok(world.operator.stop("b1,c1"));
            world.applications.admin.deleteTopic("c1");
            create("d1");

            assertThat(onDestination()).containsExactly("a1", "b1", "d1");
            assertThat(world.phase("a1")).isEqualTo(Phase.PAUSED);
            assertThat(world.writable("b1", 0)).isTrue();

            ok(world.operator.start("c1"));
            assertThat(stored()).isEqualTo("all");
        });
    }

    @Test
    void nothingIsStartedWhileAllTopicsAreFailedOver() {
        simulate(1, () -> {
            ok(world.operator.start("all"));
            world.awaitEqual();
            ok(world.operator.stop("all"));
            create("c1");
            assertThat(onDestination()).containsExactly("a1", "b1");
            ok(world.operator.drain("all", 10_000));

            ok(world.operator.restore("all"));
            world.awaitEqual();
        });
    }

    @Test
    void theCheckFailsUntilTheOperatorOfAnEarlierMirrorHasChosen() {
        simulate(1, () -> {
            ok(world.operator.start("a1"));
            ok(world.operator.alter(StartedTopics.CONFIG, null));
            ok(world.operator.start("b1"));
            world.awaitEqual();
            assertThat(checkErrors()).containsExactly(StatusCode.LATER_TOPICS_UNDECIDED.name());

            for (Map.Entry<String, String> choice :
                    List.of(Map.entry(StartedTopics.CONFIG, ""), Map.entry("topics.include", "a.*"))) {
                ok(world.operator.alter(choice.getKey(), choice.getValue()));
                assertThat(checkErrors()).isEmpty();
                ok(world.operator.alter(choice.getKey(), null));
            }
            ok(world.operator.start("all"));
            assertThat(checkErrors()).isEmpty();
        });
    }

    private Notice undecided() {
        return world.operator.check("all").findings().stream()
                .map(MirrorFinding::notice)
                .filter(notice -> notice.is(StatusCode.LATER_TOPICS_UNDECIDED))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theAdvisedStartOfAnEarlierMirrorSelectsOnlyLaterTopics() {
        simulate(1, () -> {
            create("b.2", "c1");
            ok(world.operator.start("a1"));
            ok(world.operator.alter(StartedTopics.CONFIG, null));
            ok(world.operator.alter("topics.exclude", "c1"));
            Notice advice = undecided();
            assertThat(advice.values()).containsEntry("others", "b\\.2,b1");

            String command = advice.text(CommandContext.NONE.withMirror(MirrorWorld.MIRROR))
                    .split("`", -1)[1]
                    .replace("'", "");
            Operator.CliResult started =
                    world.operator.cli(command.substring("kagami ".length()).split(" "));
            assertThat(started.exitCode()).as(started.err()).isZero();
            create("b32");
            assertThat(onDestination()).containsExactlyInAnyOrder("a1", "b32");
            assertThat(checkErrors()).doesNotContain(StatusCode.LATER_TOPICS_UNDECIDED.name());

            ok(world.operator.alter(StartedTopics.CONFIG, null));
            world.source.stopAll();
            world.crash(true);
            world.run(ROUNDS_MS);
            assertThat(undecided().values()).isEmpty();
        });
    }

    @Test
    void aFailoverWithoutTheSourceNamesWhatIsNeitherMirroredNorExcluded() {
        simulate(1, () -> {
            ok(world.operator.alter("topics.exclude", "b.*"));
            ok(world.operator.start("a1"));
            create("c1");
            world.source.stopAll();
            world.crash(true);
            var omitted = StatusCode.SOURCE_TOPIC_NOT_MIRRORED.of("name", "c1", "reason", "it was not started");

            for (MirrorResponse response :
                    List.of(world.operator.stop("all", Permit.DRY_RUN), world.operator.stop("all"))) {
                assertThat(ok(response).notices())
                        .filteredOn(notice -> notice.is(StatusCode.SOURCE_TOPIC_NOT_MIRRORED))
                        .containsExactly(omitted);
            }
            assertThat(Stops.receipt(world, "a1").differences()).contains(omitted.text());
        });
    }
}
