package io.kagami.cli.mirrors.manage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Described;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeleteActionTest {
    private final ShellRun shell = new ShellRun();

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the desired state, the state of the second partition, pushed, may be deleted
        STOPPED,   STOPPED,  false, true
        STOPPED,   STOPPED,  true,  false
        STOPPED,   STOPPING, false, false
        STOPPED,   UNKNOWN,  false, false
        MIRRORING, STOPPED,  false, false
        PAUSED,    PAUSED,   false, false
        """)
    void thePreviewPassesOnlyIfEveryPartitionHasStoppedAndNoneIsPushed(
            String desired, String state, boolean pushed, boolean passes) {
        List<MirrorTopicDescription> topics = List.of(new MirrorTopicDescription(
                "t", Uuid.ONE_UUID, desired, List.of(), List.of(partition(0, "STOPPED"), partition(1, state))));
        MirrorDescription mirror = new MirrorDescription(
                "m",
                (short) 0,
                null,
                "id",
                "k:9092",
                null,
                topics,
                List.of(),
                0,
                List.of(),
                null,
                null,
                pushed ? topics : List.of(),
                List.of());
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirror), List.of(), List.of()));
        shell.cluster.answers.put(
                PrivateApi.DELETE_CLUSTER_MIRROR, new MirrorResponse((short) 0, null, List.of(), List.of()));
        shell.keyboard = prompt -> "y";

        assertThat(shell.run("mirrors", "delete", "m", "--dry-run")).isEqualTo(passes ? 0 : 1);
        assertThat(shell.cluster.asked).doesNotContain(new DeleteClusterMirrorRequest("m"));
        assertThat(shell.run("mirrors", "delete", "m")).isEqualTo(passes ? 0 : 1);
        assertThat(shell.cluster.asked.contains(new DeleteClusterMirrorRequest("m")))
                .isEqualTo(passes);
    }

    private static MirrorPartitionDescription partition(int number, String state) {
        return Described.partition(number, state, 0, 5, 0, 5, 0, 0, 0, 0, 0, 0, null);
    }
}
