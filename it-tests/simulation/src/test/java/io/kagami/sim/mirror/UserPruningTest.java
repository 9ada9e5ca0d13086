package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.users.UsersFile;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which users {@code kagami users import} deletes. */
class UserPruningTest {
    private static final Map<String, String> LOGIN =
            Map.of("SCRAM-SHA-256", ScramCredentials.fromKeys(new byte[4], new byte[32], new byte[32], 4096));

    @TempDir
    Path dir;

    private int position;

    private void importUsers(MirrorWorld world, String source, Extent extent, String options, String... names) {
        List<SourceUsers.User> users =
                Stream.of(names).map(name -> new SourceUsers.User(name, LOGIN)).toList();
        position++;
        Path file = dir.resolve("users.json");
        UsersFile.write(new SourceUsers(source, position, position, extent, users), file);
        Operator.CliResult result = world.operator.cli(("users import --file " + file + " " + options).split(" "));
        assertThat(result.exitCode()).as(result::toString).isZero();
    }

    private static Set<String> users(MirrorWorld world) {
        return world.world.image().security().credentials().keySet();
    }

    @ParameterizedTest
    @CsvSource({
        "prod, ALL, '', true",
        "prod, ALL, --source prod, true",
        "prod, ALL, --no-prune, false",
        "prod, ALL, --dry-run, false",
        "prod, ALL, --force, false",
        "prod, SELECTED, '', false",
        "prod, SELECTED, --prune, true",
        "prod, UNKNOWN, '', false",
        "twin, ALL, --source prod, false"
    })
    void onlyAWholeClusterRevokesByDefault(String source, Extent extent, String options, boolean pruned) {
        MirrorWorld.simulate(world -> {
            importUsers(world, "prod", Extent.ALL, "", "app", "revoked");
            importUsers(world, "other", Extent.ALL, "", "foreign");

            importUsers(world, source, extent, options, "app");

            assertThat(users(world)).contains("app", "foreign");
            assertThat(users(world).contains("revoked")).isEqualTo(!pruned);
        });
    }

    @Test
    void applicationsThatHaveMovedKeepTheirLogins() {
        MirrorWorld.simulate(world -> {
            importUsers(world, "prod", Extent.ALL, "", "app", "moved");
            assertThat(world.operator
                            .cli("topics", "create", "--topic", "orders", "--partitions", "1")
                            .exitCode())
                    .isZero();

            importUsers(world, "prod", Extent.ALL, "", "app");
            assertThat(users(world)).containsOnly("app", "moved");

            importUsers(world, "prod", Extent.ALL, "--prune", "app");
            assertThat(users(world)).containsOnly("app");
        });
    }
}
