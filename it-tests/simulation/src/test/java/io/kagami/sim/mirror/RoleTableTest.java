package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.World;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of a running node, and their dry runs, do what {@link RoleRules} says. */
class RoleTableTest {
    private static final long TIMEOUT_MS = 60_000;
    private static final Set<Command> OF_OPERATOR =
            EnumSet.complementOf(EnumSet.of(Command.EXCLUDE, Command.DELETE_OR_GROW));
    private static final Set<Command> WITHOUT_DRY_RUN =
            EnumSet.of(Command.PAUSE, Command.RESUME, Command.RECOVER, Command.RECOPY, Command.DELETE_MIRROR);

    /** The roles in which a topic rests. */
    enum Resting {
        MIRRORED(),
        PAUSED(Command.PAUSE),
        FORWARDED(Command.FORWARD),
        STOPPED(Command.FAILOVER),
        PUSHED(Command.DRAIN, Command.PUSH),
        PUSH_PAUSED(Command.DRAIN, Command.PUSH, Command.PAUSE);

        @SuppressWarnings("ImmutableEnumChecker") // List.of
        private final List<Command> way;

        Resting(Command... way) {
            this.way = List.of(way);
        }
    }

    private static final class Site extends TargetWorld {
        Site(World simulated, int nodes) {
            super(simulated, nodes);
            source.create(TOPIC, 1).partitions.forEach(source::produce);
            mirror.startMirror();
            mirror.awaitEqual();
            mirror.run(2_000);
        }

        TopicRole role() {
            return mirror.topic(TOPIC).role();
        }

        MirrorResponse send(Command command, boolean dryRun) {
            Operator operator = mirror.operator;
            Permit[] plain = dryRun ? new Permit[] {Permit.DRY_RUN} : new Permit[0];
            Permit[] off = dryRun ? new Permit[] {Permit.OFF, Permit.DRY_RUN} : new Permit[] {Permit.OFF};
            return switch (command) {
                case START -> operator.start(TOPIC, plain);
                case RESTORE -> operator.restore(TOPIC, plain);
                case PAUSE -> operator.pause(TOPIC);
                case RESUME -> operator.resume(TOPIC);
                case RECOVER -> operator.recover(TOPIC);
                case RECOPY -> operator.recover(TOPIC, Permit.RECOPY);
                case FAILOVER -> operator.stop(TOPIC, plain);
                case DRAIN ->
                    dryRun ? operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN) : operator.drain(TOPIC, TIMEOUT_MS);
                case FORWARD -> operator.forward(TOPIC, plain);
                case FORWARD_OFF -> operator.forward(TOPIC, off);
                case PUSH -> operator.push(TOPIC, plain);
                case PUSH_OFF -> operator.push(TOPIC, off);
                case HANDOVER -> operator.handOver(TOPIC, TIMEOUT_MS, plain);
                case DELETE_MIRROR -> operator.delete();
                case EXCLUDE, DELETE_OR_GROW -> throw new IllegalArgumentException(command + " is no mirror request");
            };
        }

        Verdict verdict(Command command) {
            return RoleRules.decide(role(), command, MirrorWorld.MIRROR).withForce(false);
        }

        void check(Command command) {
            TopicRole before = role();
            Verdict verdict = verdict(command);
            for (boolean dryRun : WITHOUT_DRY_RUN.contains(command) ? List.of(false) : List.of(true, false)) {
                MirrorResponse response = send(command, dryRun);
                String what = command + (dryRun ? " as a dry run" : "") + " in " + before + ": " + response;
                assertThat(Operator.errorOf(response) != 0).as(what).isEqualTo(verdict.isRefused());
                if (verdict.isRefused() && !response.topics().isEmpty()) {
                    assertThat(codes(response))
                            .as(what)
                            .contains(StatusCode.valueOf(verdict.cause().code()));
                }
                if (dryRun || !verdict.proceeds()) {
                    assertThat(role()).as(what).isEqualTo(before);
                }
            }
        }
    }

    private static void simulate(Resting role, Consumer<Site> scenario) {
        World.run(1, simulated -> {
            Site site = new Site(simulated, 1);
            role.way.forEach(command -> ok(site.send(command, false)));
            scenario.accept(site);
        });
    }

    @ParameterizedTest
    @EnumSource
    void everyCommandFollowsTheRules(Resting role) {
        Set<Command> changing = EnumSet.noneOf(Command.class);
        simulate(role, site -> {
            for (Command command : OF_OPERATOR) {
                if (site.verdict(command).proceeds()) {
                    changing.add(command);
                } else {
                    site.check(command);
                }
            }
        });
        assertThat(changing).isNotEmpty();
        changing.forEach(command -> simulate(role, site -> site.check(command)));
    }

    @Test
    void aRestoreByPatternSkipsAPushedTopic() {
        simulate(Resting.PUSHED, site -> {
            site.source.create("drilled", 1).partitions.forEach(site.source::produce);
            ok(site.mirror.operator.start("drilled"));
            site.mirror.run(5_000);
            ok(site.mirror.operator.stop("drilled"));
            TopicRole before = site.role();

            for (Permit[] options : List.of(new Permit[] {Permit.DRY_RUN}, new Permit[0])) {
                MirrorResponse response = ok(site.mirror.operator.restore("all", options));
                assertThat(response.topics()).extracting(TopicResult::topic).containsExactly("drilled");
                assertThat(TargetWorld.codes(response.notices())).contains(StatusCode.TOPIC_PUSHED);
            }
            assertThat(site.role()).isEqualTo(before);
            assertThat(site.mirror.topic("drilled").role().isMirrored()).isTrue();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 10, 20, 40, 80})
    void aPauseAndAForwardNeverBothSucceed(int delayMs) {
        simulate(Resting.MIRRORED, site -> {
            site.simulated.node(1).machine().drives().forEach(drive -> drive.slow(100));
            CompletableFuture<MirrorResponse> forward =
                    site.mirror.operator.async(() -> site.send(Command.FORWARD, false));
            site.mirror.run(delayMs);
            boolean paused = Operator.errorOf(site.send(Command.PAUSE, false)) == 0;
            boolean forwarded = Operator.errorOf(forward.join()) == 0;

            assertThat(paused).isNotEqualTo(forwarded);
            assertThat(site.role().isPaused()).isEqualTo(paused);
            assertThat(site.role().isForwarded()).isEqualTo(forwarded);
        });
    }
}
