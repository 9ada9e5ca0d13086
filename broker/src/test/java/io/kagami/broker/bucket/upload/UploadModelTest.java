package io.kagami.broker.bucket.upload;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.log.LogView;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes a log at random before, between and after the steps of rounds. Whenever a head is reported as reached, it must be the marked log. */
@Tag("sampled")
class UploadModelTest {
    private static final int SEEDS = Integer.getInteger("seeds", Boolean.getBoolean("test.full") ? 4 : 1);
    private static final int ROUNDS = 60;

    @TempDir
    Path root;

    private Random random;
    private UploadSite site;
    private TestLog log;
    private boolean compacts;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReachedHeadHasTheMarkedLog(boolean compacted) throws Exception {
        compacts = compacted;
        for (int seed = 0; seed < SEEDS; seed++) {
            random = new Random(seed);
            try (UploadSite opened = new UploadSite(root.resolve("seed" + seed), 60_000)) {
                site = opened;
                log = site.newLog("t");
                int reached = 0;
                for (int round = 0; round < ROUNDS; round++) {
                    reached += round("seed " + seed + ", round " + round) ? 1 : 0;
                }
                assertThat(reached).isGreaterThan(ROUNDS / 3);
                site.onPut = bytes -> {};
                site.catchUp();
                site.chunkTails();
                assertCopy("seed " + seed, log.view().startOffset(), log.end(), log.batches());
            }
        }
    }

    private boolean round(String name) throws Exception {
        for (int left = random.nextInt(5); left > 0; left--) {
            change();
        }
        AtomicInteger untilFailure = new AtomicInteger(random.nextInt(40));
        site.onPut = bytes -> {
            if (untilFailure.getAndDecrement() == 0) {
                throw new BucketException(BucketException.Kind.THROTTLED, "", "slow down");
            }
        };
        site.markStarts();
        write(random.nextInt(4));
        site.markEnds(true);
        site.markEnds(false);
        long start = log.view().startOffset();
        long end = log.end();
        List<ByteBuffer> marked = log.batches();
        for (int left = random.nextInt(3); left > 0; left--) {
            change();
        }
        UploadCalls.Uploaded result = site.upload();
        if (random.nextInt(8) == 0) {
            if (random.nextBoolean()) {
                site.missRound();
                site.collect();
            }
            return false;
        }
        site.commit(result);
        site.collect();
        if (result.reached().isEmpty()) {
            assertThat(result.behind()).as(name).singleElement().matches(cause -> !cause.code()
                    .equals(StatusCode.BACKUP_UPLOAD_SLOW.name()));
            site.copy(log);
            return false;
        }
        assertCopy(name, start, end, marked);
        return true;
    }

    private void assertCopy(String name, long start, long end, List<ByteBuffer> batches) throws IOException {
        assertThat(site.head(log))
                .as(name)
                .returns(start, BucketHead::startOffset)
                .returns(end, BucketHead::endOffset);
        if (compacts) {
            assertThat(UploadSite.table(site.copy(log), start)).as(name).isEqualTo(UploadSite.table(batches, start));
        } else {
            assertThat(site.copy(log)).as(name).isEqualTo(batches);
        }
    }

    private void write(int batches) {
        for (int i = 0; i < batches; i++) {
            log.put(
                    "k" + random.nextInt(150),
                    Long.toString(random.nextLong()).repeat(10),
                    "k" + random.nextInt(150),
                    null);
        }
    }

    private void change() throws Exception {
        LogView view = log.view();
        long offset = random.nextLong(view.startOffset(), view.endOffset() + 1);
        long late = view.endIfTruncated(Math.max(offset, Math.max(view.replacedTo(), view.endOffset() - 80)));
        switch (random.nextInt(20)) {
            case 0 -> site.truncate(log, late);
            case 1 -> {
                log.log.truncateTo(late);
                log.beginTerm();
                log.epoch = log.leaderEpoch() + 1;
            }
            case 2 -> log.beginTerm();
            case 3 -> log.log.advanceStart(offset);
            case 4 -> site.nowMs.addAndGet(random.nextBoolean() ? UploadSite.TAIL_MS : LogCopy.SURPLUS_MS);
            case 5 ->
                site.uploader.uploadAgain(log.id(), site.head(log).generation(), offset, offset + random.nextInt(90));
            case 6, 7, 8, 9 -> {
                if (compacts) {
                    log.compact(
                            site.nowMs.incrementAndGet(),
                            random.nextBoolean()
                                    ? Long.MAX_VALUE
                                    : site.head(log).chunkedEnd());
                }
            }
            case 10 -> write(100);
            default -> write(random.nextInt(12));
        }
    }
}
