package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class StatusCodesTest {
    private static final Notice LATER = new Notice("LATER", Map.of("a", "b"));
    private final ShellRun shell = new ShellRun();

    private void run(String command, MirrorDescription mirror) {
        shell.cluster.answers.put(
                PrivateApi.CREATE_CLUSTER_MIRROR, new MirrorResponse((short) 0, null, List.of(), List.of()));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(mirror), List.of(), List.of()));
        assertThat(shell.run(command.split(" "))).isZero();
    }

    private static MirrorSync configs(SyncNotes notes) {
        return new MirrorSync("configs", "CONFIG_HELD", null, 0, notes.texts(), notes);
    }

    @Test
    void jsonHasCodesBesideTheText() {
        Notice denied = StatusCode.READ_DENIED.of("topic", "t");
        MirrorPartitionDescription failed = new MirrorPartitionDescription(
                0, "FAILED", 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, denied.text(), null, denied, List.of(LATER));
        MirrorTopicDescription topic =
                new MirrorTopicDescription("t", Uuid.ZERO_UUID, "MIRRORING", List.of(), List.of(failed));
        MirrorHealth health =
                new MirrorHealth(StatusCode.CONNECTED.of(), List.of(StatusCode.SOURCE_QUOTA.of()), List.of());
        MirrorSync sync = configs(new SyncNotes(List.of(), List.of(LATER), List.of()));

        run("mirrors --describe --json", Described.mirror("m", health, List.of(topic), List.of(sync)));

        assertThat(JsonText.write(JsonText.read(shell.out())).replace('"', '\''))
                .contains(
                        "'sourceStatus':'" + health.text() + "'",
                        "'sourceState':{'code':'CONNECTED','values':{},'remedy':null}",
                        "'notes':[{'code':'SOURCE_QUOTA','values':{},'remedy':null}]",
                        "'errorMessage':'" + denied.text() + "'",
                        "'error':{'code':'READ_DENIED','values':{'topic':'t'},'remedy':'ALLOW_READ'}",
                        "'notes':[{'code':'LATER','values':{'a':'b'},'remedy':null}]",
                        "'info':[],'differences':[{'code':'LATER','values':{'a':'b'},'remedy':null}],'warnings':[]");
    }

    @Test
    void describeShowsEachDifferenceAndWarningOnceAndNoInfo() {
        Notice held = StatusCode.CONFIG_HELD.of("mirror", "m", "topic", "t", "change", "retention.ms");
        Notice warning = StatusCode.SUPER_USERS.of("principals", "User:a");
        MirrorHealth health = new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of(held));
        MirrorSync sync = configs(new SyncNotes(
                List.of(StatusCode.SYNC_NOTE.of("reason", "synced ACLs: 1")), List.of(held, LATER), List.of(warning)));

        assertThat(MirrorRows.remarks(
                        Described.mirror("m", health, List.of(), List.of(sync)), CommandContext.NONE, false))
                .containsExactly(
                        "connected; differs: " + held.text(),
                        "sync of configs: differs: later (a=b)",
                        "sync of configs: warning: " + warning.text());
    }
}
