package io.kagami.broker.bucket.upload;

import static io.kagami.broker.bucket.upload.UploadSite.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.log.StorageFault;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadBackTest {
    private UploadSite site;
    private TestLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        site = new UploadSite(root, 60_000);
        log = site.newLog("t");
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void backUp() {
        log.append(400, "x");
        site.catchUp();
        site.chunkTails();
        assertThat(site.head(log).offloadedEnd()).isZero();
    }

    /** The copy must be right in the first head that is offloaded whole. */
    private void assertOffloads() throws IOException {
        log.offloads = true;
        until(() -> {
            site.round();
            return site.head(log).offloadedEnd() == log.end();
        });
        assertThat(site.copy(log)).isEqualTo(log.batches());
    }

    @Test
    void anIntactBackupIsOffloadedWithoutAnotherUpload() throws IOException {
        backUp();
        List<ChunkRef> chunks = site.layout(log).runs();
        assertOffloads();
        assertThat(site.layout(log).runs()).isEqualTo(chunks);

        log.beginTerm();
        int requests = site.requests.get();
        assertThat(site.round().updates()).isEmpty();
        assertThat(site.requests).hasValue(requests);
    }

    @Test
    void lostChunksOfTheBackupAreReplacedFirst() throws IOException {
        backUp();
        List<ChunkRef> chunks = site.layout(log).runs();
        site.stored.objects.remove(chunks.get(1).object().key().path());
        site.stored.objects.get(chunks.get(4).object().key().path())[100]++;
        assertOffloads();
    }

    @Test
    void aLostIndexPageIsReplacedFirst() throws IOException {
        backUp();
        site.head(log).chunks().pages().get(0).copies().forEach(copy -> site.stored.objects.remove(copy.path()));
        assertOffloads();
    }

    @Test
    void aChunkOfAnotherLogIsReplacedAlthoughTheLastBatchesAgree() throws IOException {
        backUp();
        log.leads = false;
        log = site.newReplica("next", log.id());
        log.append(100, "x");
        log.append(1, "y");
        log.append(299, "x");
        log.beginTerm();
        assertOffloads();
    }

    @Test
    void aChunkThatTheBucketSpoilsIsUploadedAgain() throws IOException {
        AtomicBoolean spoiled = new AtomicBoolean();
        site.afterPut = key -> {
            if (spoiled.compareAndSet(false, true)) {
                site.stored.objects.get(key)[100]++;
            }
        };
        log.append(100, "x");
        assertOffloads();
        assertThat(spoiled).isTrue();
    }

    @Test
    void anUnflushedLogIsNotOffloaded() throws IOException {
        log.offloads = true;
        log.flushed = CompletableFuture.failedFuture(new StorageFault("the disk fails", null));
        log.append(100, "x");
        assertThat(site.round().updates()).isEmpty();
        log.flushed = CompletableFuture.completedFuture(null);
        assertOffloads();
    }
}
