package io.kagami.it.bucket;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends StoreContract {
    @TempDir
    Path dir;

    @Override
    Map<String, String> newBucket(String name) {
        return Map.of("bucket.url", "file:" + dir);
    }
}
