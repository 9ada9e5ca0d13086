package io.kagami.it.support;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A cluster of a few nodes on 127.0.0.1 that says whatever a test wants. By itself it is honest and answers as a real one would
 * ({@link ScriptedAnswers}); a test changes its logs and leaders, puts a {@link Lie} between an honest answer and the wire, or a
 * {@link Wire} between the bytes and the socket. A thread per connection; what the tests change is guarded by this object.
 */
public final class ScriptedSource implements Closeable {
    private static final int REQUEST_MAX = 1 << 20;

    /** What a node says in place of an honest answer. Null = nothing, for ever. */
    public interface Lie {
        ApiMessage answer(int node, ApiKeys api, ApiMessage request, ApiMessage honest);
    }

    /** What goes over the wire in place of a whole answer (length prefix included). Fewer bytes, and the connection is cut. */
    public interface Wire {
        byte[] bytes(int node, ApiKeys api, byte[] frame);
    }

    /** One partition: its batches by base offset, and where it stands. */
    public static final class Log {
        public final NavigableMap<Long, byte[]> batches = new TreeMap<>();
        /** First offset of each leader epoch. */
        public final NavigableMap<Integer, Long> epochs = new TreeMap<>();

        int leader = 1;
        public int leaderEpoch;
        public long start;
        public long end;
        /** What consumers see ends here; -1 = at the end. That of a new leader lags. */
        public long highWatermark = -1;

        long visibleEnd() {
            return highWatermark < 0 ? end : highWatermark;
        }

        /** A new leader begins a new epoch. */
        public void elect(int node, int epoch) {
            leader = node;
            leaderEpoch = epoch;
        }

        /** Appends one batch of that many small records, stamped with the leader epoch. */
        public byte[] append(int records) {
            SimpleRecord[] values = new SimpleRecord[records];
            for (int i = 0; i < records; i++) {
                values[i] = new SimpleRecord(1_600_000_000_000L + end + i, Fill.bytes("k" + i), Fill.bytes("v" + i));
            }
            return append(MemoryRecords.withRecords(
                    (byte) 2,
                    end,
                    Compression.NONE,
                    TimestampType.CREATE_TIME,
                    -1L,
                    (short) -1,
                    -1,
                    leaderEpoch,
                    false,
                    values));
        }

        public byte[] append(MemoryRecords batch) {
            byte[] bytes = bytes(batch);
            put(end, bytes, batch.batches().iterator().next().nextOffset());
            return bytes;
        }

        /** Any bytes as the batch at this offset, which then ends at {@code next}. */
        public void put(long base, byte[] bytes, long next) {
            epochs.putIfAbsent(leaderEpoch, base);
            batches.put(base, bytes);
            end = next;
        }

        /** As an unclean election leaves it: everything at and above the offset is gone. */
        public void cutTo(long offset) {
            batches.tailMap(offset, true).clear();
            epochs.values().removeIf(first -> first >= offset);
            end = offset;
        }
    }

    /** One topic. */
    public static final class Topic {
        public final String name;
        public final Uuid id;
        public final List<Log> logs = new ArrayList<>();

        Topic(String name, Uuid id, int partitions) {
            this.name = name;
            this.id = id;
            for (int p = 0; p < partitions; p++) {
                logs.add(new Log());
            }
        }

        public Log log(int partition) {
            return logs.get(partition);
        }
    }

    public static byte[] bytes(MemoryRecords records) {
        ByteBuffer buffer = records.buffer().duplicate();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    private final List<ServerSocket> servers = new ArrayList<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final Map<ApiKeys, Integer> asked = new EnumMap<>(ApiKeys.class);
    private int askedToCreate;
    /** Newest versions, where they are not those of the newest Kafka. */
    public final Map<ApiKeys, Short> speaks = new EnumMap<>(ApiKeys.class);

    public final Map<String, Topic> topics = new LinkedHashMap<>();
    private final ScriptedAnswers answers = new ScriptedAnswers(this);
    public String clusterId = Uuid.randomUuid().toString();
    private Lie lie = (node, api, request, honest) -> honest;
    private Wire wire = (node, api, frame) -> frame;
    private volatile long awayMs;
    private volatile boolean closed;

    private ScriptedSource() {}

    public static ScriptedSource start(int nodes) {
        ScriptedSource source = new ScriptedSource();
        try {
            for (int i = 0; i < nodes; i++) {
                source.servers.add(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
            }
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
        for (int i = 1; i <= nodes; i++) {
            int node = i;
            source.daemon("scripted-source-" + node, () -> source.accept(node));
        }
        return source;
    }

    public String bootstrap() {
        return "127.0.0.1:" + port(1);
    }

    int nodes() {
        return servers.size();
    }

    public int port(int node) {
        return servers.get(node - 1).getLocalPort();
    }

    public synchronized Topic create(String name, int partitions) {
        Topic topic = new Topic(name, Uuid.randomUuid(), partitions);
        topics.put(name, topic);
        return topic;
    }

    /** Changes logs, leaders or topics as one step that no answer sees half of. */
    public synchronized void change(Runnable step) {
        step.run();
        notifyAll();
    }

    public synchronized void lie(Lie next) {
        lie = next;
        notifyAll();
    }

    public synchronized void wire(Wire next) {
        wire = next;
    }

    public synchronized void honest() {
        lie = (node, api, request, truth) -> truth;
        wire = (node, api, frame) -> frame;
        notifyAll();
    }

    /** Every api that anybody asked for so far. */
    synchronized Set<ApiKeys> asked() {
        return Set.copyOf(asked.keySet());
    }

    /** How often. */
    public synchronized int asked(ApiKeys api) {
        return asked.getOrDefault(api, 0);
    }

    /** Questions after topics that a broker of Kafka would have answered by creating them. */
    synchronized int askedToCreate() {
        return askedToCreate;
    }

    /** Every answer takes this much longer, as over a long way. */
    public void away(long ms) {
        awayMs = ms;
    }

    /** Ends all connections, and tells how many that were; new ones are accepted. */
    public int cutConnections() {
        synchronized (sockets) {
            int open = 0;
            for (Socket socket : sockets) {
                open += socket.isClosed() ? 0 : 1;
                close(socket);
            }
            sockets.clear();
            return open;
        }
    }

    private void daemon(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    private void accept(int node) {
        while (!closed) {
            try {
                Socket socket = servers.get(node - 1).accept();
                synchronized (sockets) {
                    sockets.add(socket);
                }
                daemon("scripted-source-" + node + "-" + socket.getPort(), () -> serve(node, socket));
            } catch (IOException e) {
                if (!closed) {
                    throw new IllegalStateException("node " + node + " cannot accept", e);
                }
            }
        }
    }

    private void serve(int node, Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            while (!closed) {
                int size = in.readInt();
                if (size < 0 || size > REQUEST_MAX) {
                    throw new IOException("a request of " + size + " bytes");
                }
                byte[] frame = new byte[size];
                in.readFully(frame);
                if (!answer(node, ByteBuffer.wrap(frame), socket)) {
                    return;
                }
            }
        } catch (IOException gone) {
            // the mirror ended the connection, or we did
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** False when the connection is to be cut. */
    private boolean answer(int node, ByteBuffer frame, Socket socket) throws IOException, InterruptedException {
        ApiKeys api = ApiKeys.forId(frame.getShort(0));
        short version = frame.getShort(Short.BYTES);
        ByteBufferAccessor in = new ByteBufferAccessor(frame);
        RequestHeaderData header = new RequestHeaderData(in, api.requestHeaderVersion(version));
        ApiMessage request = api.messageType.newRequest();
        request.read(in, version);
        ApiMessage honest = answers.to(node, api, request);
        ApiMessage said;
        Wire onTheWire;
        synchronized (this) {
            asked.merge(api, 1, Integer::sum);
            askedToCreate += request instanceof MetadataRequestData metadata && creates(metadata, version) ? 1 : 0;
            said = lie.answer(node, api, request, honest);
            onTheWire = wire;
        }
        if (said == null) {
            return true;
        }
        long until = System.nanoTime() + awayMs * 1_000_000;
        while (System.nanoTime() < until) {
            LockSupport.parkNanos(until - System.nanoTime());
        }
        byte[] whole = encode(api, version, header.correlationId(), said);
        byte[] bytes = onTheWire.bytes(node, api, whole);
        socket.getOutputStream().write(bytes);
        return bytes.length >= whole.length;
    }

    private static boolean creates(MetadataRequestData request, short version) {
        boolean names = request.topics() != null && !request.topics().isEmpty();
        return names && (version < 4 || request.allowAutoTopicCreation());
    }

    private static byte[] encode(ApiKeys api, short version, int correlationId, ApiMessage body) {
        ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(correlationId);
        short headerVersion = api.responseHeaderVersion(version);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, version);
        ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + size.totalSize());
        out.putInt(size.totalSize());
        ByteBufferAccessor writable = new ByteBufferAccessor(out);
        header.write(writable, cache, headerVersion);
        body.write(writable, cache, version);
        return out.array();
    }

    private static void close(Closeable closeable) {
        try {
            closeable.close();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        closed = true;
        servers.forEach(ScriptedSource::close);
        synchronized (this) {
            notifyAll();
        }
        cutConnections();
    }
}
