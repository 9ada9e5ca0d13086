package io.kagami.cli.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakePartitions;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.ListedRange;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code kagami ledger} with entries that name salvage files. Each file and each range has one record at offset 10. */
class ImportedEntriesTest {
    private static final short OK = 0;
    private static final String ID = "kept-00000000000a-10-11";

    private final FakePartitions cluster = new FakePartitions(1);
    private final ShellRun shell = new ShellRun(cluster);
    private final List<String> ledger = new ArrayList<>();
    private Cause cause = Cause.DISCARDED;
    private short readError = OK;
    private int reads;

    @BeforeEach
    void keepARange() {
        cluster.privateApis = this::respond;
    }

    private Body respond(PrivateApi api, Body request) {
        if (request instanceof ReadKeptRangeRequest) {
            reads++;
            return new ReadKeptRangeResponse(readError, null, batch("kept"), -1);
        }
        return api == PrivateApi.READ_MIRROR_LEDGER
                ? new ReadMirrorLedgerResponse(OK, null, ledger, -1)
                : new DescribeKeptRangesResponse(
                        OK,
                        null,
                        List.of(new ListedRange(
                                "00000000000a", 10, 11, "m", "t", Uuid.ONE_UUID, 0, cause, 1, true, 70, false, 0)));
    }

    private static ByteBuffer batch(String value) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(10)
                .append(1, null, value.getBytes(UTF_8))
                .build();
    }

    /** Returns the file's path. */
    private String save(Kind kind, long offset, String value) throws NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        digest.update(batch(value));
        String path = "/" + value + "/salvage/t-0/" + Uuid.ONE_UUID + "-10-11.batches";
        Salvaged file = new Salvaged(2, path, HexFormat.of().formatHex(digest.digest()), 70);
        ledger.add(LedgerJson.write(new LedgerEntry(
                1, "m", "t", Uuid.ONE_UUID, 0, kind, offset, offset, ledger.size(), 70, "saved", file, null)));
        return path;
    }

    private List<Object> listed(String member) {
        assertThat(shell.run("ledger", "--json")).isZero();
        return ((List<?>) JsonText.read(shell.out()))
                .stream()
                        .<Object>map(entry -> ((Map<?, ?>) ((Map<?, ?>) entry).get("salvaged")).get(member))
                        .toList();
    }

    @Test
    void anImportedFileIsShownAsItsRangeWithoutReadingIt() throws NoSuchAlgorithmException {
        String path = save(Kind.BEYOND_CUT, 10, "kept");

        assertThat(listed("path")).containsExactly(ID);
        assertThat(listed("broker")).containsExactly(-1L);
        assertThat(shell.run("ledger")).isZero();
        assertThat(shell.out()).contains(ID).doesNotContain(path);
        assertThat(reads).isZero();
    }

    @Test
    void theOffsetsOfTheFileCountAndNotThoseOfAGap() throws NoSuchAlgorithmException {
        cause = Cause.BEFORE_GAP;
        save(Kind.RETENTION_GAP, 50, "kept");

        assertThat(listed("path")).containsExactly(ID);
    }

    @Test
    void ofTwoFilesWithTheSameOffsetsOnlyTheOneWithItsBytesIsTheRange() throws NoSuchAlgorithmException {
        String other = save(Kind.BEYOND_CUT, 10, "other");
        save(Kind.BEYOND_CUT, 10, "kept");

        assertThat(listed("path")).containsExactly(other, ID);
    }

    @Test
    void aQuarantinedBatchStaysInItsFile() throws NoSuchAlgorithmException {
        String path = save(Kind.QUARANTINED, 10, "damaged");

        assertThat(listed("path")).containsExactly(path);
    }

    @ParameterizedTest
    @EnumSource(names = {"PURGED", "HANDOVER"})
    void aRangeThatNoEntryCausesIsNotTakenForAFile(Cause other) throws NoSuchAlgorithmException {
        cause = other;
        String path = save(Kind.BEYOND_CUT, 10, "other");

        assertThat(listed("path")).containsExactly(path);
    }

    @Test
    void anUnreadableRangeLeavesTheFilesListedWithAWarning() throws NoSuchAlgorithmException {
        List<String> paths = List.of(save(Kind.BEYOND_CUT, 10, "other"), save(Kind.BEYOND_CUT, 10, "kept"));
        readError = Errors.LEADER_NOT_AVAILABLE.code();

        assertThat(listed("path")).isEqualTo(paths);
        assertThat(shell.err()).isNotEmpty();
    }
}
