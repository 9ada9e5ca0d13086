package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Shell;
import io.kagami.cli.ShellRun;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SalvageCommandTest {
    private final ShellRun shell = new ShellRun();

    @TempDir
    Path dir;

    private Path file;

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    @BeforeEach
    void writeAFile() throws IOException {
        ByteBuffer records = new BatchBuilder(Codec.NONE)
                .baseOffset(7)
                .append(1_000, utf8("k"), utf8("a\tb"), List.of(new RecordHeader("h", utf8("x"))))
                .append(1_001, null, utf8("c"), List.of())
                .build();
        ByteBuffer marker = BatchBuilder.endTxnMarker(9, 1_002, 0, 5, (short) 0, true, 0);
        byte[] all = new byte[records.remaining() + marker.remaining()];
        ByteBuffer.wrap(all).put(records).put(marker);
        file = dir.resolve("salvage/my-topic-3/AAAAAAAAAAEAAAAAAAAAAg-7-10.batches");
        Files.createDirectories(file.getParent());
        Files.write(file, all);
    }

    @Test
    void listShowsWhatEachFileHolds() {
        assertThat(shell.run("salvage", "list", "--dir", dir.toString())).isZero();
        assertThat(shell.out().lines().toList().get(1).split(" +"))
                .startsWith("my-topic", "3", "7", "9", "2")
                .as("a path that read takes")
                .contains("yes", file.toString());
    }

    @Test
    void readPrintsRecordsWithoutMarkersAndEscapesWhatATerminalWouldObey() {
        assertThat(shell.run("salvage", "read", file.toString())).isZero();
        assertThat(shell.out()).isEqualTo("7\t1000\tk\ta\\u0009b\th=x\n8\t1001\tnull\tc\n");
        assertThat(shell.run("salvage", "read", file.toString(), "--base64")).isZero();
        assertThat(shell.out()).startsWith("7\t1000\taw==\tYQli\th=eA==\n");
        assertThat(shell.run("salvage", "read", file.toString(), "--json")).isZero();
        assertThat(shell.out()).contains("\"offset\": 7", "\"key\": null");
    }

    @Test
    void readPrintsOnlyTheSelectedOffsets() {
        assertThat(shell.run("salvage", "read", file.toString(), "--to-offset", "8"))
                .isZero();
        assertThat(shell.out().lines()).singleElement().asString().startsWith("7\t");
        assertThat(shell.run("salvage", "read", file.toString(), "--from-offset", "8"))
                .isZero();
        assertThat(shell.out().lines()).singleElement().asString().startsWith("8\t");
        assertThat(shell.run("salvage", "read", file.toString(), "--to-offset", "0"))
                .isEqualTo(2);
    }

    @Test
    void aTornOrDamagedFileIsToldAndEndsWithOne() throws IOException {
        byte[] all = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(all, all.length - 1));
        assertThat(shell.run("salvage", "list", "--dir", dir.toString())).isEqualTo(1);
        assertThat(shell.out()).contains("NO");
        assertThat(shell.err()).contains("is incomplete");
        all[65] ^= 1;
        Files.write(file, all);
        assertThat(shell.run("salvage", "read", file.toString())).isEqualTo(1);
        assertThat(shell.out()).isEmpty();
        assertThat(shell.err()).contains("checksum");
    }

    @Test
    void listPrintsJson() throws IOException {
        assertThat(shell.run("salvage", "list", "--dir", dir.toString(), "--json"))
                .isZero();
        assertThat(shell.out())
                .startsWith("[")
                .contains("\"topic\": \"my-topic\"", "\"partition\": 3", "\"lastOffset\": 9", "\"whole\": true");
        Files.delete(file);
        assertThat(shell.run("salvage", "list", "--dir", dir.toString(), "--json"))
                .isZero();
        assertThat(shell.out()).isEqualTo("[]\n");
    }

    @Test
    void missingFilesAreNamed() {
        assertThat(shell.run("salvage", "read", "/nowhere/x")).isEqualTo(1);
        assertThat(shell.err()).contains("/nowhere/x", "no such file");
        assertThat(shell.run("salvage", "list", "--dir", "/nowhere")).isEqualTo(1);
        assertThat(shell.err()).contains("/nowhere", "no such file");
        assertThat(shell.run("salvage")).isEqualTo(2);
    }

    @Test
    void readEscapesBackslashesAndWhatWouldReorderOrBreakALine() throws IOException {
        write(new BatchBuilder(Codec.NONE).append(1, utf8("\\u0009"), utf8("a\u202eb\u2028ü😀"), List.of()));

        assertThat(shell.run("salvage", "read", file.toString())).isZero();

        assertThat(shell.out()).isEqualTo("0\t1\t\\\\u0009\ta\\u202eb\\u2028ü😀\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--base64", "--json"})
    void readFlushesOnceForAllRecords(String format) throws IOException {
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        IntStream.range(0, 100).forEach(i -> batch.append(i, null, utf8("v"), List.of()));
        write(batch);
        List<String> flushed = new ArrayList<>();
        PrintWriter out = new PrintWriter(
                new StringWriter() {
                    @Override
                    public void flush() {
                        flushed.add(toString());
                    }
                },
                true);

        assertThat(Shell.commandLine(Screen.plain(out, out), options -> shell.cluster)
                        .execute("salvage", "read", file.toString(), format))
                .isZero();

        assertThat(shell.run("salvage", "read", file.toString(), format)).isZero();
        assertThat(flushed).containsExactly(shell.out());
    }

    private void write(BatchBuilder batch) throws IOException {
        ByteBuffer records = batch.build();
        byte[] bytes = new byte[records.remaining()];
        records.get(bytes);
        Files.write(file, bytes);
    }
}
