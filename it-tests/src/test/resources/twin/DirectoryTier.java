import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Tiered storage in a directory that all brokers share. */
public class DirectoryTier implements RemoteStorageManager {
    private static final String RECORDS = "records";

    private Path root;

    @Override
    public void configure(Map<String, ?> configs) {
        root = Path.of((String) configs.get("dir"));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data)
            throws RemoteStorageException {
        try {
            Path dir = Files.createDirectories(directory(segment));
            Files.copy(data.logSegment(), dir.resolve(RECORDS));
            Files.copy(data.offsetIndex(), dir.resolve(IndexType.OFFSET.name()));
            Files.copy(data.timeIndex(), dir.resolve(IndexType.TIMESTAMP.name()));
            Files.copy(data.producerSnapshotIndex(), dir.resolve(IndexType.PRODUCER_SNAPSHOT.name()));
            Files.write(dir.resolve(IndexType.LEADER_EPOCH.name()), Utils.toArray(data.leaderEpochIndex()));
            if (data.transactionIndex().isPresent()) {
                Files.copy(data.transactionIndex().get(), dir.resolve(IndexType.TRANSACTION.name()));
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from) throws RemoteStorageException {
        return fetchLogSegment(segment, from, segment.segmentSizeInBytes() - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from, int last) throws RemoteStorageException {
        return new ByteArrayInputStream(read(segment, RECORDS), from, last - from + 1);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        return new ByteArrayInputStream(read(segment, type.name()));
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        try {
            Utils.delete(directory(segment).toFile());
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    private byte[] read(RemoteLogSegmentMetadata segment, String name) throws RemoteStorageException {
        try {
            return Files.readAllBytes(directory(segment).resolve(name));
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException(e);
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    private Path directory(RemoteLogSegmentMetadata segment) {
        return root.resolve(segment.remoteLogSegmentId().id().toString());
    }

    @Override
    public void close() {}
}
