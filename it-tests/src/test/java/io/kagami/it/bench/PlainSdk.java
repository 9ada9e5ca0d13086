package io.kagami.it.bench;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Copies files to a bucket and back with the plain AWS SDK: four threads, objects of 16 MiB, reused buffers and no optional checksum. */
record PlainSdk(S3Client client, String bucket, List<Part> parts) {
    private static final int THREADS = 4;
    private static final int OBJECT_BYTES = 16 << 20;
    private static final int RANGE_BYTES = 4 << 20;
    private static final int WRITE_BYTES = 1 << 20;
    private static final int WARM_UP_OBJECTS = 32;

    record Part(String key, Path file, long position, int size) {}

    private interface Transfer {
        void run(Part part, byte[] buffer) throws IOException;
    }

    static PlainSdk of(S3Client client, String bucket, List<Path> files) throws IOException {
        List<Part> parts = new ArrayList<>();
        for (Path file : files) {
            long size = Files.size(file);
            for (long at = 0; at < size; at += OBJECT_BYTES) {
                parts.add(new Part("part-" + parts.size(), file, at, (int) Math.min(OBJECT_BYTES, size - at)));
            }
        }
        return new PlainSdk(client, bucket, parts);
    }

    /** The large objects in the bucket, in ranges of 4 MiB. */
    static PlainSdk ofRanges(S3Client client, String bucket) {
        List<Part> parts = new ArrayList<>();
        client.listObjectsV2Paginator(list -> list.bucket(bucket)).contents().forEach(object -> {
            for (long at = 0; at + RANGE_BYTES / 2 < object.size(); at += RANGE_BYTES) {
                parts.add(new Part(object.key(), null, at, (int) Math.min(RANGE_BYTES, object.size() - at)));
            }
        });
        return new PlainSdk(client, bucket, parts);
    }

    /** Returns the bytes that it has read into its buffers. */
    long readRanges() throws InterruptedException, ExecutionException {
        AtomicLong bytes = new AtomicLong();
        forEachPart((part, buffer) -> {
            String range = "bytes=" + part.position + "-" + (part.position + part.size - 1);
            try (InputStream in =
                    client.getObject(get -> get.bucket(bucket).key(part.key).range(range))) {
                bytes.addAndGet(in.readNBytes(buffer, 0, buffer.length));
            }
        });
        return bytes.get();
    }

    /** The first objects, for another bucket. */
    PlainSdk sample(String otherBucket) {
        return new PlainSdk(client, otherBucket, parts.subList(0, Math.min(WARM_UP_OBJECTS, parts.size())));
    }

    void upload() throws InterruptedException, ExecutionException {
        forEachPart((part, buffer) -> {
            try (FileChannel file = FileChannel.open(part.file)) {
                if (file.read(ByteBuffer.wrap(buffer, 0, part.size), part.position) != part.size) {
                    throw new IOException(part + " was read only in part");
                }
            }
            client.putObject(
                    put -> put.bucket(bucket).key(part.key),
                    RequestBody.fromContentProvider(
                            () -> new ByteArrayInputStream(buffer, 0, part.size),
                            part.size,
                            "application/octet-stream"));
        });
    }

    /** Writes one file per object, and does not flush it. */
    void download(Path dir) throws InterruptedException, ExecutionException {
        forEachPart((part, buffer) -> {
            try (InputStream in = client.getObject(get -> get.bucket(bucket).key(part.key));
                    OutputStream out = Files.newOutputStream(dir.resolve(part.key))) {
                for (int read; (read = in.readNBytes(buffer, 0, WRITE_BYTES)) > 0; ) {
                    out.write(buffer, 0, read);
                }
            }
        });
    }

    private void forEachPart(Transfer transfer) throws InterruptedException, ExecutionException {
        Queue<Part> queue = new ConcurrentLinkedQueue<>(parts);
        Callable<Void> worker = () -> {
            byte[] buffer = new byte[OBJECT_BYTES];
            for (Part part = queue.poll(); part != null; part = queue.poll()) {
                transfer.run(part, buffer);
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            for (Future<Void> result : threads.invokeAll(Collections.nCopies(THREADS, worker))) {
                result.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
