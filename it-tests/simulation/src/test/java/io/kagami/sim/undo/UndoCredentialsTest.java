package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.undo.UndoWorld.GROUP;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static io.kagami.sim.undo.UndoWorld.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An undo on a source where the mirror may only read. */
class UndoCredentialsTest {
    private static final String SECRET = "ssl.key.password";
    private static final Map<String, String> ADMIN = Map.of("security.protocol", "PLAINTEXT");

    private static List<Map<String, String>> storedCredentials(UndoWorld world) {
        return world.mirror.auditor.image().operations().of(MirrorWorld.MIRROR).stream()
                .map(StoredOperation::request)
                .filter(Objects::nonNull)
                .map(request -> request.credentials())
                .filter(credentials -> !credentials.isEmpty())
                .toList();
    }

    @Test
    void thePreviewNamesAllMissingRights() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of("cleanup.policy", "compact"));
            world.deleteOnSource();
            world.denyWrites();

            MirrorResponse preview = world.undo(null, Permit.DRY_RUN);

            assertThat(value(preview, StatusCode.UNDO_DENIED, "onTopic"))
                    .isEqualTo("WRITE, DELETE, ALTER_CONFIGS, CREATE");
            assertThat(value(preview, StatusCode.UNDO_DENIED, "groups")).isEqualTo(GROUP);
            assertThat(value(preview, StatusCode.UNDO_DENIED, "onCluster")).contains("ALTER", "DESCRIBE_CONFIGS");
        });
    }

    /** Only a single node creates the key for a secret by itself. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void itsOwnCredentialsSurviveACrashAndEndWithIt(int nodes) {
        UndoWorld.simulate(nodes, world -> {
            world.denyWrites();
            world.mirrorTopic(Map.of());
            world.log(0).trim(2);
            world.mirror.run(SYNCS_MS);
            Snapshot before = world.snapshot();
            world.deleteOnSource();
            world.useSourceConfig(nodes > 1 ? ADMIN : Map.of("security.protocol", "PLAINTEXT", SECRET, "hunter2"));
            ok(world.undo(null, Permit.DRY_RUN));

            ok(world.undoDespite(null, () -> world.mirror.topic(TOPIC).role().isPushed(), () -> {
                assertThat(storedCredentials(world))
                        .singleElement()
                        .satisfies(stored -> assertThat(stored.values())
                                .hasSize(nodes > 1 ? 1 : 2)
                                .noneMatch(value -> value.contains("hunter2")));
                world.mirror.crash(true);
            }));

            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(storedCredentials(world)).isEmpty();
            world.requireStandby();
        });
    }

    @Test
    void noOtherPushGetsThem() {
        UndoWorld.simulate(1, world -> {
            world.source.create("t1", 1);
            world.mirrorTopic(Map.of());
            ok(world.mirror.operator.stop("t1"));
            world.deleteOnSource();
            world.denyWrites();
            world.useSourceConfig(ADMIN);

            ok(world.undoDespite(
                    null,
                    () -> !world.mirror.topic(TOPIC).mirrored(),
                    () -> assertThat(refusal(world.mirror.operator.push("t1"))).contains(StatusCode.PUSH_DENIED)));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"sasl.mechanism", "security.protocol"})
    void anInvalidFileIsRefused(String key) {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            world.deleteOnSource();
            world.useSourceConfig(Map.of(key, "PLAIN"));

            assertThat(world.undo().errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
        });
    }
}
