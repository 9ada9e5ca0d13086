package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plan and verify for a source with tiered storage. */
class TieredSourceTest {
    /** The topic has the offsets from 100 to 500. */
    @ParameterizedTest
    @CsvSource({
        "9, 400, 2000000, 8000000, SIZE_ESTIMATED",
        "9, 500, 0, null, SIZE_UNKNOWN",
        "9, 499, 70, null, SIZE_UNKNOWN",
        "9, -1, 2000000, null, SIZE_UNKNOWN",
        "9, 100, 70, 70,",
        "7, 400, 70, 70,"
    })
    @Tag("full")
    void aPlanEstimatesTheRemoteBytesOrCallsThemUnknown(
            int listOffsetsVersion, long localStart, long localBytes, String planned, String code) {
        simulate(world -> {
            world.source.create("t0", 1);
            world.source.configs.put("t0", Map.of("remote.storage.enable", "true"));
            world.source.versionsMax.putAll(
                    Map.of(ApiKeys.DESCRIBE_LOG_DIRS, 4, ApiKeys.LIST_OFFSETS, listOffsetsVersion));
            Map<Long, Long> offsets = Map.of(-2L, 100L, -4L, localStart, -1L, 500L);
            world.source.intercept = (request, response) -> {
                if (response instanceof DescribeLogDirsResponseData directories) {
                    var topic = new DescribeLogDirsTopic()
                            .setName("t0")
                            .setPartitions(List.of(new DescribeLogDirsPartition().setPartitionSize(localBytes)));
                    directories.results().add(new DescribeLogDirsResult().setTopics(List.of(topic)));
                } else if (request instanceof ListOffsetsRequestData list) {
                    long offset =
                            offsets.get(list.topics().get(0).partitions().get(0).timestamp());
                    ((ListOffsetsResponseData) response)
                            .topics()
                            .get(0)
                            .partitions()
                            .get(0)
                            .setOffset(offset);
                }
                return response;
            };
            Map<?, ?> plan = world.operator
                    .cli("mirrors", "plan", "m", "--source", world.source.bootstrapServers(), "--json")
                    .json();
            assertThat(String.valueOf(plan.get("bytes"))).isEqualTo(planned);
            assertThat((List<?>) plan.get("findings"))
                    .map(finding -> (String) ((Map<?, ?>) finding).get("code"))
                    .filteredOn(found -> found.startsWith("SIZE_"))
                    .isEqualTo(code == null ? List.of() : List.of(code));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "remote.storage.enable, true, WARNING",
        "vendor.tier.enable, true, WARNING",
        "compression.type, brotli, ERROR"
    })
    void aConfigThatCannotApplyIsNoDifferenceButARefusedValueIs(String key, String value, Severity severity) {
        simulate(world -> {
            SourceLog log = world.source.create("t0", 1).partitions.get(0);
            world.source.configs.put("t0", Map.of(key, value));
            world.source.produce(log, 3);
            world.startMirror();
            world.awaitEqual();
            assertThat(world.operator.verify("t0").findings())
                    .filteredOn(finding -> finding.kind().equals("CONFIG"))
                    .singleElement()
                    .matches(finding ->
                            finding.severity() == severity && finding.notice().is(StatusCode.CONFIG_REFUSED));
        });
    }
}
