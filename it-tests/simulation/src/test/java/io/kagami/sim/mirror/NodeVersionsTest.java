package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.JsonText;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code kagami version --cluster} against whole nodes. */
class NodeVersionsTest extends PartitionScenarios {
    private List<Object> column(int exitCode, String key) {
        Operator.CliResult result = world.operator.cli("version", "--cluster", "--json");
        assertThat(result.exitCode()).as("%s", result).isEqualTo(exitCode);
        return ((List<?>) ((Map<?, ?>) JsonText.read(result.out())).get("nodes"))
                .stream().<Object>map(row -> ((Map<?, ?>) row).get(key)).toList();
    }

    @Test
    void aSingleNodeReportsItself() {
        simulate(() -> assertThat(column(0, "version")).containsExactly(BuildInfo.CURRENT.version()));
    }

    @Test
    void reachesBrokersAndControllersAndNamesANodeThatIsDown() {
        simulate(1, 3, () -> {
            Node controller = world.world.node(3);
            controller.kill();
            controller.settings().put("process.roles", "controller");
            controller.settings().put("listeners", "CONTROLLER://" + controller.address(Node.CONTROLLER_PORT));
            controller.start();
            world.await("the controller", controller::ready);

            assertThat(column(0, "node")).containsExactly(1L, 2L, 3L);
            assertThat(column(0, "commit")).containsOnly(BuildInfo.CURRENT.commit());

            world.world.node(2).kill();
            assertThat(column(1, "state")).containsExactly("REPORTED", "UNREACHABLE", "REPORTED");
            controller.kill();
            assertThat(column(1, "state")).containsExactly("REPORTED", "UNREACHABLE", "UNREACHABLE");
            assertThat(column(1, "formatVersion")).containsOnly(11L);
        });
    }
}
