package io.kagami.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.bench.SlowDisk.Cgroup;
import io.kagami.it.bench.SlowDisk.Reads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of both cgroup versions, in an ordinary directory. {@link StoredRowsIT} uses the machine's own. */
class SlowDiskTest {
    @TempDir
    Path root;

    @Test
    void version1IsLimitedBelowTheOwnCgroup() throws IOException {
        Path own = Files.createDirectories(root.resolve("blkio/job"));
        Cgroup cgroup = Cgroup.parent(root, List.of("4:memory:/other", "7:blkio:/job", "0::/"))
                .orElseThrow();
        assertThat(cgroup).isEqualTo(new Cgroup(own, false));

        cgroup.limit("8:0");
        assertThat(own.resolve("blkio.throttle.read_bps_device")).hasContent("8:0 125000000");
        Files.writeString(
                own.resolve("blkio.throttle.io_service_bytes"),
                "8:0 Read 4096\n8:0 Write 7\n18:0 Read 9\nTotal 4112\n");
        Files.writeString(own.resolve("blkio.throttle.io_serviced"), "8:0 Read 2\n8:0 Write 1\nTotal 3\n");
        assertThat(cgroup.reads("8:0")).isEqualTo(new Reads(4096, 2));
    }

    @Test
    void version2IsLimitedWhereTheControllerIsEnabled() throws IOException {
        Path slice = root.resolve("user.slice");
        Files.writeString(
                Files.createDirectories(slice.resolve("shell.scope")).resolve("cgroup.subtree_control"), "\n");
        List<String> membership = List.of("0::/user.slice/shell.scope");
        Files.writeString(slice.resolve("cgroup.subtree_control"), "memory pids\n");
        assertThat(Cgroup.parent(root, membership)).isEmpty();

        Files.writeString(slice.resolve("cgroup.subtree_control"), "io memory pids\n");
        Cgroup cgroup = Cgroup.parent(root, membership).orElseThrow();
        assertThat(cgroup).isEqualTo(new Cgroup(slice, true));

        cgroup.limit("8:0");
        assertThat(slice.resolve("io.max")).hasContent("8:0 rbps=125000000 wbps=125000000");
        Files.writeString(
                slice.resolve("io.stat"),
                "8:16 rbytes=1 wbytes=2 rios=3 wios=4\n8:0 rbytes=4096 wbytes=7 rios=2 wios=1 dbytes=0 dios=0\n");
        assertThat(cgroup.reads("8:0")).isEqualTo(new Reads(4096, 2));
        assertThat(cgroup.reads("8:32")).isEqualTo(new Reads(0, 0));
    }

    @Test
    void aRowCannotRunWithoutItsCgroupOrWithoutADisk() {
        assertThatThrownBy(() -> SlowDisk.below(new Cgroup(root.resolve("missing"), true), "8:0"))
                .isInstanceOf(SlowDisk.Unavailable.class);
        assertThatThrownBy(() -> SlowDisk.of(Path.of("/proc"))).isInstanceOf(SlowDisk.Unavailable.class);
    }
}
