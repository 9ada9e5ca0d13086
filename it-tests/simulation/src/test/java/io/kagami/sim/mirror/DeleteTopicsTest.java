package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.CommandText;
import io.kagami.sim.mirror.Operator.CliResult;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code kagami topics delete} on a standby. */
class DeleteTopicsTest {
    private static CliResult delete(MirrorWorld world, String options) {
        return world.operator.cli(("topics delete " + options).split(" ", -1));
    }

    @Test
    void aMirroredTopicIsDeletedOnlyAfterItsFailover() {
        MirrorWorld.simulate(1, world -> {
            world.source.create("t0", 1).partitions.get(0).appendBatch(7, 10);
            world.source.groups.commit("billing", "t0", 0, 3, -1);
            world.startMirror();
            world.awaitEqual();
            world.await("the offset", () -> world.committed("billing", "t0", 0) == 3);
            world.applications.admin.createTopic("own", 2, 1, Map.of());

            assertThat(delete(world, "--topic own,t0 --yes").exitCode()).isOne();
            CliResult refusal = delete(world, "--topic t0 --dry-run");
            assertThat(refusal.exitCode()).isOne();
            String[] suggested = refusal.err()
                    .replaceAll("(?s).*: kagami (.*) --bootstrap-server.*", "$1")
                    .split(" ", -1);
            assertThat(suggested).containsExactly("mirrors", "accept", "m", "--topics=t0");
            assertThat(world.operator.cli(suggested).exitCode()).isZero();
            assertThat(delete(world, "--topic own,__consumer_offsets").exitCode())
                    .isOne();
            ok(world.operator.stop("t0"));
            assertThat(delete(world, "--topic own,t0 --dry-run").exitCode()).isZero();
            CliResult preview = delete(world, "--topic own,t0 --dry-run --json");

            assertThat(preview.out().replaceAll("\\s", ""))
                    .isEqualTo(
                            ("[{'topic':'own','partitions':2,'offsets':0,'groups':[],'mirror':null,'deleted':false,'error':null},"
                                            + "{'topic':'t0','partitions':1,'offsets':"
                                            + world.log("t0", 0).end()
                                            + ",'groups':['billing'],'mirror':'m','deleted':false,'error':null}]")
                                    .replace('\'', '"'));
            assertThat(world.auditor.image().topics()).containsKeys("own", "t0");

            assertThat(delete(world, "--topic own,t0 --yes").exitCode()).isZero();
            assertThat(world.auditor.image().topics()).doesNotContainKeys("own", "t0");
            assertThat(delete(world, "--topic own").exitCode()).isOne();
        });
    }

    @Test
    void theSuggestedAcceptSelectsNoOtherTopic() {
        MirrorWorld.simulate(1, world -> {
            world.configs.put("topics.include", ".*");
            world.source.create("all", 1);
            world.startMirror();
            world.awaitEqual();

            assertThat(delete(world, "--topic all --dry-run").err())
                    .contains("--topics=" + CommandText.quoted(CommandText.onlyMatching("all")))
                    .doesNotContain("--topics=all");
        });
    }
}
