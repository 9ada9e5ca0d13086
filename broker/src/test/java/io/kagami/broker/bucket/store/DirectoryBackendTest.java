package io.kagami.broker.bucket.store;

import static io.kagami.broker.bucket.store.StoreChecks.assertFails;
import static io.kagami.broker.bucket.store.StoreChecks.everyCall;
import static io.kagami.broker.bucket.store.StoreChecks.keys;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.bucket.store.BucketException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class DirectoryBackendTest {
    private static final Duration PATIENT = Duration.ofMinutes(5);

    @TempDir
    Path dir;

    private Path root;
    private ObjectStore store;

    @BeforeEach
    void open() throws IOException {
        root = Files.createDirectory(dir.resolve("root"));
        store = new BoundedStore(new DirectoryBackend(root, 3), PATIENT);
        store.put("c/1", List.of(UTF_8.encode("one")));
    }

    @Test
    void aWriteClosesTheOlderObjectsOfItsClusterToOtherUsersButNotTheRoot() throws IOException {
        Path older = Files.createDirectory(root.resolve("older"));
        Files.setPosixFilePermissions(older, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));

        store.put("older/points/1", List.of(UTF_8.encode("one")));

        assertThat(Files.getPosixFilePermissions(older)).isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
        assertThat(Files.getPosixFilePermissions(root)).isEqualTo(PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void aVanishedRootIsAnOutageAndIsNotCreated() throws IOException {
        Path away = Files.move(root, dir.resolve("away"));
        everyCall(store).forEach(call -> assertFails(Kind.UNAVAILABLE, call));
        assertThat(root).doesNotExist();

        Files.move(away, root);
        assertThat(store.get("c/1")).isEqualTo(UTF_8.encode("one"));
    }

    @Test
    void anUnfinishedUploadIsInvisibleAndLeavesNothing() throws IOException {
        InputStream breaks = new InputStream() {
            private int count;

            @Override
            public int read() throws IOException {
                return read(new byte[1], 0, 1);
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                assertThat(keys(store, "")).containsExactly("c/1");
                assertThat(store.directories()).containsExactly("c");
                if (count++ > 0) {
                    throw new IOException("broken");
                }
                return length;
            }
        };
        assertThatThrownBy(() -> new DirectoryBackend(root).put(new Call(PATIENT), "c/2", () -> breaks, 1 << 20))
                .isInstanceOf(IOException.class);
        assertFails(Kind.MISSING, () -> store.get("c/2"));
        assertThat(root.resolve(DirectoryBackend.UPLOADS)).isEmptyDirectory();
    }

    @Test
    void anUploadThatACrashLeftIsDeletedLater() throws IOException {
        Path uploads = root.resolve(DirectoryBackend.UPLOADS);
        Path old = Files.setLastModifiedTime(Files.createFile(uploads.resolve("old")), FileTime.fromMillis(0));
        Path recent = Files.createFile(uploads.resolve("recent"));
        store.put("c/2", List.of());
        assertThat(old).doesNotExist();
        assertThat(recent).exists();
    }

    @Test
    void aListingWithRoomForFewNamesIsCompleteAndSorted() throws IOException {
        TreeSet<String> all = new TreeSet<>(List.of("c/1"));
        List<String> names = List.of("a/", "a-/", "a.b/", "a0/", "a", "");
        Random random = new Random(1);
        while (all.size() < 120) {
            String key = "c/" + names.get(random.nextInt(6)) + names.get(random.nextInt(6)) + "-" + random.nextInt(9);
            Files.createDirectories(root.resolve(key).getParent());
            Files.writeString(root.resolve(key), "");
            all.add(key);
        }
        for (String after : List.of("", "c/a", "c/a/", "c/a-/a/-4", "c/a/-3", all.last(), "d")) {
            assertThat(keys(store, after)).as(after).containsExactlyElementsOf(all.tailSet(after, false));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../outside", "c/../../outside", "c//1", "c/\0", ""})
    void aKeyCannotLeaveTheRoot(String key) throws IOException {
        Path outside = Files.writeString(dir.resolve("outside"), "kept");
        for (String invalid : List.of(key, outside.toString())) {
            assertFails(Kind.MISCONFIGURED, () -> store.put(invalid, List.of()));
            assertFails(Kind.MISCONFIGURED, () -> store.get(invalid));
            assertFails(Kind.MISCONFIGURED, () -> store.list(invalid + "/", "", entry -> true));
            assertFails(Kind.MISCONFIGURED, () -> store.delete(List.of(invalid)));
        }
        assertThat(outside).hasContent("kept");
    }

    /** Opening a pipe blocks as a hung mount does, and ignores interrupts. */
    @Test
    void aHungFileFailsOnlyItsOwnCall() throws Exception {
        Path pipe = root.resolve("c/pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        try (ObjectStore hasty = new BoundedStore(new DirectoryBackend(root), Duration.ofMillis(300))) {
            assertFails(Kind.UNAVAILABLE, () -> hasty.get("c/pipe"));
            await().ignoreExceptions().until(() -> hasty.get("c/1").equals(UTF_8.encode("one")));
        } finally {
            new RandomAccessFile(pipe.toFile(), "rw").close();
        }
    }

    @Test
    void aThreadThatWakesUpLateCannotUseTheCallersBuffers() {
        Call call = new Call(PATIENT);
        ByteBuffer buffer = ByteBuffer.allocate(1);
        InputStream upload = call.stream(List.of(buffer));
        call.end();
        assertThatThrownBy(upload::read).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> call.copy(new ByteArrayInputStream(new byte[] {1}), buffer))
                .isInstanceOf(IOException.class);
        assertThat(buffer.get(0)).isZero();
    }
}
